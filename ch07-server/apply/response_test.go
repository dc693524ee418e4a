package apply

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch01-intro/api/mvccpb"
)

// The pieces of a response must add up to what the generated code would encode. Each response is recycled,
// so a later one may be written into the same memory. That must not change a message that Proto returned.
func TestPiecesMatchTheGeneratedEncoding(t *testing.T) {
	m := newMember(t)
	for i := range 40 {
		m.put(fmt.Sprintf("k%02d", (i*7)%40), strings.Repeat(fmt.Sprint(i%10), 1000))
	}

	sent := map[*pb.RangeResponse][]byte{}
	for _, r := range []*pb.RangeRequest{
		{},
		{Limit: 30},
		{Limit: 2},
		{KeysOnly: true},
		{SortOrder: pb.RangeRequest_DESCEND},
		{SortTarget: pb.RangeRequest_VALUE, KeysOnly: true},
		{MinModRevision: 20},
		{CountOnly: true},
	} {
		r.Key, r.RangeEnd = []byte("k"), []byte("l")
		resp, err := Range(m.kv, r)
		require.NoError(t, err)
		message, err := resp.Proto()
		require.NoError(t, err)
		sent[message] = slices.Concat(resp.Pieces())
		resp.Recycle()
	}

	for message, got := range sent {
		want, err := message.MarshalVTStrict()
		require.NoError(t, err)
		require.Equal(t, want, got)
	}
}

func TestADamagedStoredValueIsAnErrorNotAPanic(t *testing.T) {
	// The stored bytes begin a protobuf field (0x0a), and end in the middle of its length (0xff).
	_, err := (&RangeResponse{kvs: encodeKvs([]mvccpb.RawKeyValue{{0x0a, 0xff}})}).Proto()
	require.Error(t, err)
}
