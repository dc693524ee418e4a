package etcdserverpb

import (
	"bytes"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"
)

func largePut(t testing.TB) []byte {
	put := &PutRequest{Key: []byte("k"), Value: bytes.Repeat([]byte("v"), largeValueBytes), Lease: 7, PrevKv: true}
	data, err := (&InternalRaftRequest{ID: 1, Put: put, Header: &RequestHeader{ID: 2}}).MarshalVTStrict()
	require.NoError(t, err)
	return data
}

// The decoded value must share memory with the input. The value is a long run of the letter v, so the test
// compares its address with that of the first v in the input.
func TestALargeValueIsNotCopied(t *testing.T) {
	data := largePut(t)
	r, _, err := DecodeRaftEntry(data)
	require.NoError(t, err)
	require.Same(t, &data[bytes.IndexByte(data, 'v')], &r.Put.Value[0])
}

// FuzzSharingAValueChangesNothing checks that the decoder that avoids copying a large value gives the
// same result as the generated decoder, and does not modify its input.
func FuzzSharingAValueChangesNothing(f *testing.F) {
	data := largePut(f)
	short := []byte{0x22, 3, 0x12, 1, 'w'} // a put of "w"
	for _, seed := range [][]byte{data, data[:len(data)-1], slices.Concat(data, short), slices.Concat(short, data)} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, data []byte) {
		var want, got InternalRaftRequest
		before := string(data)
		wantErr, err := want.UnmarshalVT(data), got.unmarshalSharingValue(data)
		require.Equal(t, wantErr == nil, err == nil, "%v, but %v", wantErr, err)
		require.True(t, err != nil || want.EqualVT(&got))
		require.True(t, before == string(data), "the entry was changed")
	})
}
