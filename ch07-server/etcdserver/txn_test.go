package etcdserver

import (
	"testing"
	"testing/synctest"

	"github.com/stretchr/testify/require"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch03-etcdraft/raftpb"
	"insideetcd/ch06-storage/mvcc"
)

// Regression S10: a compaction between the proposal of a transaction and its application must not leave the
// transaction partly executed.
//
// In etcd 3.4, a transaction that reads a compacted revision fails on the member that serves the client, while the
// other members execute its writes. This server therefore reads old revisions before it proposes the transaction,
// and leaves those reads out of the entry.
func TestRegression_S10_ChangesBeforeApplyDoNoHarm(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := newManualServer(t, quietConfig(t))
		m.commit(m.join())
		// These puts create revisions 2, 3 and 4.
		m.commit(entryPut(t, 0, "k", "old"), entryPut(t, 0, "k", "new"), entryPut(t, 0, "k", "last"))
		node := &silentNode{Node: m.r.Node, asked: make(chan []byte, 100), proposed: make(chan []byte, 100)}
		m.r.Node = node
		m.r.lead.Store(uint64(m.ID()))
		m.goAttach(m.readers.linearizableReadLoop)
		commit := func(entries ...raftpb.Entry) { m.apply(m.save(entries...)...) }
		past := &pb.RequestOp{
			Request: &pb.RequestOp_RequestRange{RequestRange: &pb.RangeRequest{Key: []byte("k"), Revision: 2}},
		}
		write := func(key string) *pb.RequestOp {
			return &pb.RequestOp{Request: &pb.RequestOp_RequestPut{RequestPut: &pb.PutRequest{Key: []byte(key)}}}
		}
		unchanged := &pb.Compare{
			Key: []byte("k"), Target: pb.Compare_VERSION, TargetUnion: &pb.Compare_Version{Version: 3},
		}
		txn := &pb.TxnRequest{
			Compare: []*pb.Compare{unchanged},
			Success: []*pb.RequestOp{past, write("one"), past},
			Failure: []*pb.RequestOp{write("other"), past},
		}
		var resp *pb.TxnResponse
		call := func() runningCall {
			done := startCall(func() (err error) { resp, err = m.Txn(t.Context(), txn); return err })
			confirm(m.EtcdServer, <-node.asked, m.AppliedIndex())
			return done
		}
		compact := func() {
			commit(entryV3(t, &pb.InternalRaftRequest{Compaction: &pb.CompactionRequest{Revision: m.KV().Rev()}}))
		}

		// First, revision 2 is compacted after the transaction has been proposed. The transaction must succeed.
		done := call()
		entry := raftpb.Entry{Data: <-node.proposed}
		proposed, _, err := pb.DecodeRaftEntry(entry.Data)
		require.NoError(t, err)
		require.Len(t, proposed.Txn.Success, 1, "S10: reads at old revisions are not in the entry")
		require.Empty(t, proposed.Txn.Failure, "S10: a branch with reads at old revisions is not executed partly")
		commit(entryPut(t, 0, "k2", "v")) // revision 5
		compact()
		commit(entry)
		require.NoError(t, done.returned(t, "its entry is applied"), "S10: the revision was read before the proposal")
		require.Equal(t, "old", string(resp.Responses[0].GetResponseRange().Kvs[0].Value))

		// The read before the put reports revision 5. The transaction and the read after the put report 6.
		revisions := []int64{
			resp.Responses[0].GetResponseRange().Header.Revision,
			resp.Header.Revision,
			resp.Responses[2].GetResponseRange().Header.Revision,
		}
		require.EqualValues(t, []int64{5, 6, 6}, revisions)
		require.NotNil(t, resp.Responses[1].GetResponsePut())

		// Second, k also changes, so the failure branch is selected. That branch was proposed empty, so the
		// request starts over, and finds that the revision has been compacted.
		past.GetRequestRange().Revision = m.KV().Rev()
		done = call()
		entry = raftpb.Entry{Data: <-node.proposed}
		commit(entryPut(t, 0, "k", "changed"))
		compact()
		commit(entry)
		confirm(m.EtcdServer, <-node.asked, m.AppliedIndex())
		require.ErrorIs(t, done.returned(t, "the other branch cannot be read"), mvcc.ErrCompacted)
		require.Equal(t, "<none>", valueOf(t, m.EtcdServer, "other"),
			"S10: a branch whose reads fail must not be executed in part")
	})
}

// A transaction that fails because of the revision that it reads is not proposed, because members
// of etcd 3.4 could execute it partly (regression S10).
func TestRegression_S10_ACompactedRevisionIsRefusedBeforeTheProposal(t *testing.T) {
	s := started(t, config(t.TempDir()))
	for range 5 {
		put(t, s, "k", "v")
	}
	_, err := s.Compact(t.Context(), &pb.CompactionRequest{Revision: 4})
	require.NoError(t, err)
	readAt := func(rev int64) *pb.RequestOp {
		return &pb.RequestOp{
			Request: &pb.RequestOp_RequestRange{RequestRange: &pb.RangeRequest{Key: []byte("k"), Revision: rev}},
		}
	}
	write := &pb.RequestOp{Request: &pb.RequestOp_RequestPut{RequestPut: &pb.PutRequest{Key: []byte("torn")}}}
	nested := func(ops ...*pb.RequestOp) *pb.RequestOp {
		return &pb.RequestOp{Request: &pb.RequestOp_RequestTxn{RequestTxn: &pb.TxnRequest{Success: ops}}}
	}
	before := s.CommittedIndex()
	for _, c := range []struct {
		txn  *pb.TxnRequest
		want error
	}{
		{&pb.TxnRequest{Success: []*pb.RequestOp{write, readAt(2)}}, mvcc.ErrCompacted},
		{&pb.TxnRequest{Success: []*pb.RequestOp{readAt(99), write}}, mvcc.ErrFutureRev},
		{&pb.TxnRequest{Success: []*pb.RequestOp{nested(readAt(2)), write}}, mvcc.ErrCompacted},
	} {
		_, err := s.Txn(t.Context(), c.txn)
		require.ErrorIs(t, err, c.want)
		require.Equal(t, before, s.CommittedIndex(), "the transaction must not be proposed")
	}
	for _, txn := range []*pb.TxnRequest{
		{Success: []*pb.RequestOp{write, readAt(5)}},
		{Success: []*pb.RequestOp{write}, Failure: []*pb.RequestOp{readAt(2)}}, // the other branch is not taken
	} {
		_, err := s.Txn(t.Context(), txn)
		require.NoError(t, err)
	}
	require.Equal(t, before+2, s.CommittedIndex())

	// If both a put and a range would fail, the put's error takes precedence, as it does on all members.
	keeps := &pb.RequestOp{
		Request: &pb.RequestOp_RequestPut{RequestPut: &pb.PutRequest{Key: []byte("none"), IgnoreValue: true}},
	}
	_, err = s.Txn(t.Context(), &pb.TxnRequest{Success: []*pb.RequestOp{readAt(99), keeps}})
	require.ErrorIs(t, err, ErrKeyNotFound)
}
