package embed

import (
	"testing"

	"github.com/stretchr/testify/require"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch08-client/v3rpc/rpctypes"
)

// However high --max-txn-ops is, a put is either executed and gets a response that the client can decode, or is
// refused before it is proposed.
func TestTheDeepestTransaction(t *testing.T) {
	t.Parallel()
	cfg := config(t.TempDir())
	cfg.MaxTxnOps = 10_000
	c := dial(t, running(t, cfg))
	c.put(t, "a", "old")
	putInside := func(levels int) error {
		put := &pb.PutRequest{Key: []byte("a"), Value: []byte("new"), PrevKv: true}
		op := &pb.RequestOp{Request: &pb.RequestOp_RequestPut{RequestPut: put}}
		for range levels {
			txn := &pb.TxnRequest{Success: []*pb.RequestOp{op}}
			op = &pb.RequestOp{Request: &pb.RequestOp_RequestTxn{RequestTxn: txn}}
		}
		_, err := c.Txn(within(t), op.GetRequestTxn())
		return err
	}

	require.ErrorIs(t, putInside(5000), rpctypes.ErrGRPCTooManyOps)
	require.Equal(t, "old", c.get(t, "a"))
	require.NoError(t, putInside(4999))
	require.Equal(t, "new", c.get(t, "a"))
}
