package apply

import (
	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch06-storage/lease"
	"insideetcd/ch06-storage/mvcc"
)

// PreparedTxn is a transaction whose reads at old revisions are done before it is proposed. A
// member of etcd 3.4 at which no client waits for the response skips the reads of a transaction, but
// not those of nested ones, and executes the rest even if a read would have failed. So after an
// entry that reads a compacted revision the data of the members differ (regression S10). But the
// value of a key at a revision never changes, so it can be read before the proposal. The entry has
//
//   - the branch that would be taken now, without these reads;
//   - the other branch unchanged or, if that reads old revisions, empty: if it is taken after all,
//     nothing is changed, and the request starts again.
type PreparedTxn struct {
	Proposal    *pb.TxnRequest
	succeeds    bool                   // the branch that would be taken now
	past        map[int]*RangeResponse // results of the reads, by position in that branch
	length      int                    // number of operations of that branch, with the reads in past
	otherBranch bool                   // the other branch is in the proposal
	unchanged   bool                   // the proposal is the original transaction
}

// PrepareTxn does the reads of r at old revisions, or returns the error with which r would fail
// now.
func PrepareTxn(kv mvcc.KV, le lease.Lessor, r *pb.TxnRequest) (*PreparedTxn, error) {
	a := &applierV3backend{kv: kv, lessor: le}
	txn := kv.Read()
	defer txn.End()
	chosen := compareToPath(txn, r)
	if err := a.check(txn, chosen); err != nil {
		return nil, err
	}
	other := r.Failure
	if !chosen.succeeded {
		other = r.Success
	}
	s := &PreparedTxn{
		succeeds:    chosen.succeeded,
		past:        map[int]*RangeResponse{},
		length:      len(chosen.ops),
		otherBranch: !readsAtRevision(other),
	}

	reads := &boundedReads{TxnWrite: readOnlyTxn{txn}}
	var now []*pb.RequestOp
	for i, op := range chosen.ops {
		if op.GetRequestRange().GetRevision() <= 0 {
			now = append(now, atCurrentRevision(op))
			continue
		}
		resp, err := Range(reads, op.GetRequestRange())
		if err != nil {
			return nil, err
		}
		s.past[i] = resp
	}
	if reads.isExceeded {
		return nil, ErrTxnReadsTooMuch
	}
	if !s.otherBranch {
		other = nil
	}
	s.unchanged = !readsAtRevision(chosen.ops) && s.otherBranch
	if s.unchanged {
		s.Proposal = r
		return s, nil
	}
	s.Proposal = &pb.TxnRequest{Compare: r.Compare, Success: now, Failure: other}
	if !s.succeeds {
		s.Proposal.Success, s.Proposal.Failure = other, now
	}
	return s, nil
}

// atCurrentRevision returns op without a negative revision, which means the current one while nothing
// is compacted. That was checked, but a compaction may come before the entry.
func atCurrentRevision(op *pb.RequestOp) *pb.RequestOp {
	if op.GetRequestRange().GetRevision() < 0 {
		op = op.CloneVT()
		op.GetRequestRange().Revision = 0
	}
	return op
}

// readsAtRevision reports whether one of ops, not counting nested ones, reads at a given revision.
func readsAtRevision(ops []*pb.RequestOp) bool {
	for _, op := range ops {
		if op.GetRequestRange().GetRevision() != 0 {
			return true
		}
	}
	return false
}

// Complete turns the response to the proposal into one to the original transaction. It returns
// false if the other branch was taken and did nothing.
func (s *PreparedTxn) Complete(resp *TxnResponse) bool {
	if resp.Succeeded != s.succeeds {
		return s.otherBranch
	}
	if s.unchanged {
		return true
	}
	// The header of a read has the revision before the first change, or after it.
	revision := resp.Header.Revision
	if anyWrote(resp.Responses) {
		revision--
	}
	all := make([]ResponseOp, s.length)
	rest := resp.Responses
	for i := range all {
		if past := s.past[i]; past != nil {
			past.Header.Revision = revision
			all[i].Range = past
			continue
		}
		all[i], rest = rest[0], rest[1:]
		if wrote(&all[i]) {
			revision = resp.Header.Revision
		}
	}
	resp.Responses = all
	return true
}

func wrote(op *ResponseOp) bool {
	switch {
	case op.Put != nil:
		return true
	case op.DeleteRange != nil:
		return op.DeleteRange.Deleted > 0
	case op.Txn != nil:
		return anyWrote(op.Txn.Responses)
	}
	return false
}

func anyWrote(ops []ResponseOp) bool {
	for i := range ops {
		if wrote(&ops[i]) {
			return true
		}
	}
	return false
}
