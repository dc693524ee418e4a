package v3rpc

import (
	"bytes"
	"math/rand/v2"
	"testing"

	"github.com/stretchr/testify/require"
	"google.golang.org/grpc/mem"
	"google.golang.org/protobuf/encoding/protowire"
	"pgregory.net/rapid"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch08-client/v3rpc/codec"
	"insideetcd/ch08-client/v3rpc/rpctypes"
)

// nested returns the encoding of a transaction that is nested levels deep, with an empty one innermost.
// It starts with the innermost one, and fills the buffer from back to front.
func nested(levels int) []byte {
	buf := make([]byte, 10*levels)
	start := len(buf)
	wrap := func(field protowire.Number) {
		head := protowire.AppendTag(nil, field, protowire.BytesType)
		head = protowire.AppendVarint(head, uint64(len(buf)-start))
		start -= copy(buf[start-len(head):], head)
	}
	for range levels - 1 {
		wrap(fieldRequestTxn)
		wrap(fieldTxnSuccess)
	}
	return buf[start:]
}

// levels returns the depth of a decoded transaction.
func levels(r *pb.TxnRequest) int {
	deepest := 0
	for _, op := range append(append([]*pb.RequestOp{}, r.Success...), r.Failure...) {
		if inner := op.GetRequestTxn(); inner != nil {
			deepest = max(deepest, levels(inner))
		}
	}
	return deepest + 1
}

// deeperThan reports whether measureTxn rejects b when at most the given number of levels is allowed.
func deeperThan(b []byte, levels int) bool {
	return measureTxn(b, levels-1) != nil
}

// measureTxn must find the exact depth of a transaction without decoding it. For random transactions, it must
// also reject nothing that checkTxnShape would accept after decoding.
func TestTheDepthOfATransactionIsMeasuredOnItsEncoding(t *testing.T) {
	require.False(t, deeperThan(nested(1), 1))
	for _, n := range []int{2, 3, 128, 129, 4999} {
		require.False(t, deeperThan(nested(n), n), n)
		require.True(t, deeperThan(nested(n), n-1), n)
	}
	rapid.Check(t, func(t *rapid.T) {
		r := &pb.TxnRequest{Success: drawOps(t, 4), Failure: drawOps(t, 4)}
		encoded, err := r.MarshalVT()
		require.NoError(t, err)
		for maxOps := range 16 {
			if err := measureTxn(encoded, maxOps); err != nil {
				require.Error(t, checkTxnShape(r, maxOps), "only what would be refused anyway is refused")
			}
		}
	})
}

// A malformed encoding must not trick measureTxn into accepting a transaction that the decoder would
// read as too deep.
func TestInvalidEncodingsCannotHideTheirDepth(t *testing.T) {
	whole := nested(40)
	const overflowingField = "\x20\xff\xff\xff\xff\xff\xff\xff\xff\xff\x7f" // the decoder skips it
	require.True(t, deeperThan(append([]byte(overflowingField), whole...), 3))
	// A truncated encoding must not cause a panic. The result does not matter.
	for cut := range whole {
		deeperThan(whole[:cut], 100)
	}
	const seed = 1
	rnd := rand.New(rand.NewPCG(seed, 0))
	for range 20_000 {
		b := append([]byte(nil), whole[:rnd.IntN(len(whole))]...)
		for range rnd.IntN(4) {
			if len(b) > 0 {
				b[rnd.IntN(len(b))] = byte(rnd.Uint32())
			}
		}
		var r pb.TxnRequest
		if deep := deeperThan(b, 3); r.UnmarshalVT(b) == nil && levels(&r) > 3 {
			require.True(t, deep, "seed %d: %x", seed, b)
		}
	}
}

// A transaction that is too deep or too wide must be refused without being decoded, even if it takes up two
// megabytes. A transaction that is exactly at a limit must be accepted and decoded.
func TestTooManyOperationsAreRefusedBeforeDecoding(t *testing.T) {
	deep := nested(260_000)
	require.Greater(t, len(deep), 2_000_000)
	for _, c := range []struct {
		name      string
		maxTxnOps int
		request   []byte
		want      error
	}{
		// The innermost transaction is empty, so 129 levels contain 128 operations.
		{"as deep as the limit of operations", 128, nested(129), nil},
		{"one level more", 128, nested(130), rpctypes.ErrGRPCTooManyOps},
		{"very deep", 128, deep, rpctypes.ErrGRPCTooManyOps},
		// The two bytes encode one empty comparison.
		{"very wide", 128, bytes.Repeat([]byte{0x0a, 0}, 1_000_000), rpctypes.ErrGRPCTooManyOps},
		// No client could decode a response with a put in more than 4999 levels (txnDepthLimit).
		{"as deep as the limit for responses", 1_000_000, nested(4999), nil},
		{"one level more than that", 1_000_000, nested(5000), rpctypes.ErrGRPCTooManyOps},
		{"very deep, many operations allowed", 1_000_000, deep, rpctypes.ErrGRPCTooManyOps},
	} {
		t.Run(c.name, func(t *testing.T) {
			var got pb.TxnRequest
			dec := func(req any) error {
				return codec.Codec{}.Unmarshal(mem.BufferSlice{mem.SliceBuffer(c.request)}, req)
			}
			require.Equal(t, c.want, decodeTxn(dec, &got, c.maxTxnOps), "a transaction with too many operations is not decoded")
			require.Equal(t, c.want == nil, got.SizeVT() > 0)
			require.NoError(t, checkTxnRequest(&got, c.maxTxnOps))
		})
	}
}

func BenchmarkTxnDepth(b *testing.B) {
	encoded, err := (&pb.TxnRequest{Success: puts(100, "key")}).MarshalVT()
	require.NoError(b, err)
	b.ReportAllocs()
	b.SetBytes(int64(len(encoded)))
	for b.Loop() {
		deeperThan(encoded, 129)
	}
}
