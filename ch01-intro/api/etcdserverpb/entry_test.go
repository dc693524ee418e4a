package etcdserverpb

import (
	"testing"

	"github.com/stretchr/testify/require"
	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/emptypb"
	"pgregory.net/rapid"
)

// writeRequest3_4 encodes a v2 request the way etcd 3.4 does. It always writes fields 1 to 16, even if
// they are zero, except that the optional fields prevExist (8) and refresh (17) are written only if they
// are set. It deliberately uses no code from this package.
func writeRequest3_4(id uint64, method, path, val string, dir bool, prevExist, refresh *bool) []byte {
	var b []byte
	number := func(num protowire.Number, v uint64) {
		b = protowire.AppendVarint(protowire.AppendTag(b, num, protowire.VarintType), v)
	}
	text := func(num protowire.Number, s string) {
		b = protowire.AppendString(protowire.AppendTag(b, num, protowire.BytesType), s)
	}
	number(1, id)
	text(2, method)
	text(3, path)
	text(4, val)
	number(5, protowire.EncodeBool(dir))
	text(6, "") // prevValue
	number(7, 0)
	if prevExist != nil {
		number(8, protowire.EncodeBool(*prevExist))
	}
	number(9, 0)
	for num := protowire.Number(10); num <= 16; num++ {
		number(num, 0)
	}
	if refresh != nil {
		number(17, protowire.EncodeBool(*refresh))
	}
	return b
}

// A bare Request is a v2 request that is stored in a log entry by itself, without an InternalRaftRequest around
// it. Each one must be decoded as a v2 request, and must encode to the same bytes again. The arguments of
// writeRequest3_4 are the ID, method, path and value, and the flags dir, prevExist and refresh.
func TestBareRequestIsNotDecodedAsInternalRaftRequest(t *testing.T) {
	yes := true
	const attributes = `{"name":"m1","clientURLs":["http://127.0.0.1:2379"]}`
	for _, c := range []struct {
		name string
		data []byte
	}{
		{"publish", writeRequest3_4(7, "PUT", "/0/members/8e9e05c52164694d/attributes", attributes, false, nil, nil)},
		{"cluster version", writeRequest3_4(7, "PUT", "/0/version", "3.4.0", false, nil, nil)},
		{"sync, whose empty path and value look like valid embedded messages",
			writeRequest3_4(7, "SYNC", "", "", false, nil, nil)},
		{"delete", writeRequest3_4(7, "DELETE", "/1/k", "", false, nil, nil)},
		{"directory", writeRequest3_4(7, "PUT", "/1/d", "", true, &yes, &yes)},
		{"no method at all", writeRequest3_4(0, "", "", "", false, nil, nil)},
	} {
		t.Run(c.name, func(t *testing.T) {
			require.Error(t, new(InternalRaftRequest).UnmarshalVT(c.data))
			require.True(t, MayBeV2(c.data))
			raftReq, v2, err := DecodeRaftEntry(c.data)
			require.NoError(t, err)
			require.Nil(t, raftReq)
			again, err := v2.Marshal()
			require.NoError(t, err)
			require.Equal(t, c.data, again)
		})
	}
}

func TestAnyBareRequestIsDecodedAsARequest(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		optional := rapid.SampledFrom([]*bool{nil, new(bool)})
		data := writeRequest3_4(rapid.Uint64().Draw(t, "ID"), rapid.String().Draw(t, "Method"),
			rapid.String().Draw(t, "Path"), rapid.String().Draw(t, "Val"), rapid.Bool().Draw(t, "Dir"),
			optional.Draw(t, "PrevExist"), optional.Draw(t, "Refresh"))
		raftReq, v2, err := DecodeRaftEntry(data)
		if err != nil || raftReq != nil || v2 == nil {
			t.Fatalf("a bare Request %x decoded as (%v, %v, %v), want only a v2 request", data, raftReq, v2, err)
		}
	})
}

func TestInternalRaftRequestIsDecodedAsItself(t *testing.T) {
	want := &InternalRaftRequest{
		Header: &RequestHeader{ID: 9, Username: "root", AuthRevision: 3},
		Put:    &PutRequest{Key: []byte("k"), Value: []byte("v")},
	}
	data, err := want.MarshalVTStrict()
	require.NoError(t, err)
	require.False(t, MayBeV2(data))
	raftReq, v2, err := DecodeRaftEntry(data)
	require.NoError(t, err)
	require.Nil(t, v2)
	require.True(t, want.EqualVT(raftReq))
}

// An InternalRaftRequest can carry an encoded v2 request in its field V2. DecodeRaftEntry must then return both.
// Here the inner request has the ID 7, and puts the value v at /1/k.
func TestEmbeddedV2RequestIsDecodedToo(t *testing.T) {
	inner := writeRequest3_4(7, "PUT", "/1/k", "v", false, nil, nil)
	data, err := (&InternalRaftRequest{ID: 7, V2: inner}).MarshalVTStrict()
	require.NoError(t, err)
	raftReq, v2, err := DecodeRaftEntry(data)
	require.NoError(t, err)
	require.Equal(t, uint64(7), raftReq.ID)
	require.Equal(t, "/1/k", v2.Path)
}

// DecodeRaftEntry must not take an entry for an InternalRaftRequest if its V2 field is not a valid Request, even
// though the generated decoder accepts any bytes there. It must read the whole entry as a bare v2 Request
// instead. Both messages use field number 2, so the V2 field becomes the Request's method.
func TestEmbeddedV2RequestIsDecodedStrictly(t *testing.T) {
	data, err := (&InternalRaftRequest{ID: 7, V2: []byte("PUT")}).MarshalVTStrict()
	require.NoError(t, err)
	require.NoError(t, new(InternalRaftRequest).UnmarshalVT(data))
	raftReq, v2, err := DecodeRaftEntry(data)
	require.NoError(t, err, `the same bytes are a Request with the method "PUT" and nothing else`)
	require.Nil(t, raftReq)
	require.Equal(t, "PUT", v2.Method)
}

// None of the inputs is a valid encoding of either kind of request. For example, the third announces 5 bytes and
// has only one. The error must say why each of the two attempts to decode failed.
func TestUnknownEntryDataIsRefusedWithBothReasons(t *testing.T) {
	for _, data := range [][]byte{[]byte("garbage"), {0xff}, {0x0a, 0x05, 'x'}, {0x2d, 1, 2, 3, 4}} {
		_, _, err := DecodeRaftEntry(data)
		require.ErrorContains(t, err, "neither an InternalRaftRequest", "%q", data)
		require.ErrorContains(t, err, "nor a Request", "%q", data)
	}
}

// DecodeRaftEntry must return either a request or an error, but never both. If well-formed data decodes
// without a v2 request, MayBeV2 must report false.
func FuzzDecodeRaftEntry(f *testing.F) {
	f.Add([]byte{})
	f.Add(writeRequest3_4(7, "SYNC", "", "", false, nil, nil))
	f.Add([]byte{0x22, 0x05, 0x0a, 0x03, 'f', 'o', 'o', 0xa2, 0x06, 0x02, 0x08, 0x07})
	// This group ends with a different field number than it began with. The generated decoder skips it.
	f.Add([]byte{0x83, 0x9e, 0xe1, 0x30, 0x24})
	f.Fuzz(func(t *testing.T, data []byte) {
		raftReq, v2, err := DecodeRaftEntry(data)
		if err == nil && raftReq == nil && v2 == nil {
			t.Fatalf("%x decoded without error into nothing", data)
		}
		if err != nil && (raftReq != nil || v2 != nil) {
			t.Fatalf("%x returned an error (%v) and a request", data, err)
		}
		// If the data is damaged, MayBeV2 leaves the decision to DecodeRaftEntry.
		damaged := proto.Unmarshal(data, new(emptypb.Empty)) != nil
		if err == nil && v2 == nil && !damaged && MayBeV2(data) {
			t.Fatalf("%x has a field 2 and no v2 request", data)
		}
	})
}

// With a high --max-txn-ops, a committed entry can be nested more deeply than protobuf decoders allow by default.
// Its other fields must be decoded as in any entry. In particular, a user's name does not have to be valid UTF-8.
func TestAnEntryIsDecodedHoweverDeeplyItIsNested(t *testing.T) {
	for _, levels := range []int{4999, 5000, 5001, 100_000} {
		op := &RequestOp{Request: &RequestOp_RequestPut{RequestPut: &PutRequest{Key: []byte("a")}}}
		for range levels {
			op = &RequestOp{Request: &RequestOp_RequestTxn{RequestTxn: &TxnRequest{Success: []*RequestOp{op}}}}
		}
		for _, user := range []string{"joe", "jos\xe9"} {
			want := &InternalRaftRequest{ID: 1, Txn: op.GetRequestTxn(), Header: &RequestHeader{ID: 2, Username: user}}
			data, err := want.MarshalVTStrict()
			require.NoError(t, err)

			got, _, err := DecodeRaftEntry(data)
			require.NoError(t, err)
			require.True(t, want.EqualVT(got), "%d levels, user %q", levels, user)

			_, _, err = DecodeRaftEntry(data[:len(data)-1])
			require.Error(t, err, "the header is truncated")
		}
	}
}
