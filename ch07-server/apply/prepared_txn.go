package apply

import (
	"slices"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch06-storage/lease"
	"insideetcd/ch06-storage/mvcc"
)

// A PreparedTxn is a transaction whose reads of old revisions have been done before it is proposed.
//
// This works around a bug in etcd 3.4. Every member other than the one that the client is waiting on
// skips the top-level reads of a transaction, and so executes the writes even if a read would have
// failed. An entry that reads a compacted revision thus makes the members' data diverge
// (regression S10). Fortunately, the value of a key at a given revision never changes, so the value
// can be read in advance. The proposal then contains:
//
//   - the expected branch (the one that would be taken now), minus its reads of old revisions;
//   - the other branch. If that branch also reads old revisions, an empty branch takes its place. If
//     the empty branch is taken after all, nothing changes and the request starts over.
type PreparedTxn struct {
	// Proposal is the transaction to propose instead of the original.
	Proposal *pb.TxnRequest

	succeeds    bool                   // whether the expected branch is the success branch
	past        map[int]*pb.ResponseOp // results of the reads, by their position in the expected branch
	length      int                    // original number of operations in the expected branch
	otherBranch bool                   // whether the proposal includes the other branch
	unchanged   bool                   // whether the proposal is the original transaction
}

// PrepareTxn performs the reads of old revisions in r, and builds the transaction to propose. If r
// would fail when executed now, PrepareTxn returns that error instead.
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
		past:        map[int]*pb.ResponseOp{},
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
		resp, err := applyRange(reads, op.GetRequestRange())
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

// atCurrentRevision replaces a negative revision in a read with 0, without modifying op. Both values
// mean the current revision, but a negative value is valid only as long as nothing has been
// compacted, and a compaction could be applied between PrepareTxn and the transaction's entry.
func atCurrentRevision(op *pb.RequestOp) *pb.RequestOp {
	if op.GetRequestRange().GetRevision() < 0 {
		op = op.CloneVT()
		op.GetRequestRange().Revision = 0
	}
	return op
}

// readsAtRevision reports whether any of ops reads at a specific revision. It ignores nested
// transactions.
func readsAtRevision(ops []*pb.RequestOp) bool {
	for _, op := range ops {
		if op.GetRequestRange().GetRevision() != 0 {
			return true
		}
	}
	return false
}

// Complete turns resp, the response to the proposal, into the response to the original transaction by
// inserting the results of the reads. It returns false if the transaction took the branch that was
// left empty, in which case the transaction has to be prepared and proposed again.
func (s *PreparedTxn) Complete(resp *pb.TxnResponse) bool {
	if resp.Succeeded != s.succeeds {
		return s.otherBranch
	}
	if s.unchanged {
		return true
	}

	// A read reports the old revision in its header if it comes before the transaction's first
	// change, and the new revision if it comes after.
	revision := resp.Header.Revision
	if slices.ContainsFunc(resp.Responses, wrote) {
		revision--
	}

	all := make([]*pb.ResponseOp, s.length)
	rest := resp.Responses
	for i := range all {
		if past := s.past[i]; past != nil {
			past.GetResponseRange().Header.Revision = revision
			all[i] = past
			continue
		}
		all[i], rest = rest[0], rest[1:]
		if wrote(all[i]) {
			revision = resp.Header.Revision
		}
	}
	resp.Responses = all
	return true
}

// wrote reports whether the operation that op responds to has changed anything.
func wrote(op *pb.ResponseOp) bool {
	return op.GetResponsePut() != nil || op.GetResponseDeleteRange().GetDeleted() > 0 ||
		slices.ContainsFunc(op.GetResponseTxn().GetResponses(), wrote)
}
