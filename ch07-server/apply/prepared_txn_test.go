package apply

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
)

// PrepareTxn does the reads at old revisions (opRev) in advance and leaves them out of the proposal, and Complete
// inserts their results into the response. The response must be the same as without PrepareTxn, including the
// revisions in its headers.
func TestAPreparedTransactionHasTheSameResponse(t *testing.T) {
	prepared, plain := newMember(t), newMember(t)
	for _, m := range []*member{prepared, plain} {
		m.put("k", "1") // revision 2
		m.put("k", "2") // revision 3
	}
	gone := opDelete("nothing")
	for _, ops := range [][]*pb.RequestOp{
		{opRev("k", 2)},
		{opRev("k", 2), opPut(kvPut("a", "1")), opRev("k", 3)},
		{gone, opRev("k", 3),
			opTxn(&pb.TxnRequest{Success: []*pb.RequestOp{opPut(kvPut("b", "1"))}}), opRev("k", 2), gone},
		{opTxn(&pb.TxnRequest{Success: []*pb.RequestOp{opRev("k", 2), opPut(kvPut("c", "1"))}}),
			opDelete("c"), opRev("k", 2)},
		{opPut(kvPut("d", "1")), opRev("d", -1), opRev("k", 2)}, // a negative revision means the current one
		{opPut(kvPut("d", "2")), opRev("d", -1)},
	} {
		// The failure branch never runs, so its read of a future revision must not cause an error.
		r := &pb.TxnRequest{Success: ops, Failure: []*pb.RequestOp{opRev("k", 1000)}}
		original := r.CloneVT()
		s, err := PrepareTxn(prepared.kv, prepared.lessor, r)
		require.NoError(t, err)
		require.True(t, original.EqualVT(r), "the caller's request must not change")
		for _, op := range slices.Concat(s.Proposal.Success, s.Proposal.Failure) {
			require.Zero(t, op.GetRequestRange().GetRevision(), "a compaction must not be able to fail the proposal")
		}

		got := prepared.txn(s.Proposal)
		require.NoError(t, got.Err)
		require.True(t, s.Complete(got.Resp.(*pb.TxnResponse)))
		want := plain.txn(r)
		require.NoError(t, want.Err)
		require.True(t, want.Resp.(*pb.TxnResponse).EqualVT(got.Resp.(*pb.TxnResponse)),
			"preparing a transaction changed its response from %v to %v", want.Resp, got.Resp)
	}
}
