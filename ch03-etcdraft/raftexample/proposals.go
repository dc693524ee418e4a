package raftexample

import (
	"errors"
	"maps"
	"slices"

	"insideetcd/ch01-intro/hop"
)

// Errors returned for requests. Each one says whether the request may have been executed, because that
// determines whether the client can safely retry it.
var (
	ErrNotTaken = errors.New("raftexample: the request was not accepted, so nothing was done; try again soon")
	ErrTimeout  = errors.New("raftexample: the request timed out; a write may still happen, or may have happened")
	ErrStopped  = errors.New("raftexample: this member stopped; a write may have happened")
	ErrRemoved  = errors.New("raftexample: this member was removed from the cluster; ask another one")
)

// A proposal represents a caller that is waiting for its entry to be applied.
type proposal struct {
	answer func(Result, error)
	until  int // the tick at which the request times out
}

// propose proposes c, and calls answer once the entry has been committed and applied on this member. A
// proposal can vanish without an error, for example if a message is lost or the leader is deposed. If the
// entry is not applied in time, answer is therefore called with ErrTimeout.
func (n *raftNode) propose(c kv, answer func(Result, error)) {
	c.ID = n.addProposal(answer)
	n.finishProposal(c.ID, n.node.Propose(c.encode()))
}

// addProposal registers a waiting caller, and returns a new request ID for it.
func (n *raftNode) addProposal(answer func(Result, error)) uint64 {
	id := n.newID()
	n.proposals[id] = proposal{answer: answer, until: n.now + n.requestTicks}
	n.hop.At(hop.Proposed, hop.IDs{Request: id})
	return id
}

// finishProposal handles the error that raft returned when request id was proposed. If err is not nil, raft
// dropped the proposal, so the request fails with ErrNotTaken.
func (n *raftNode) finishProposal(id uint64, err error) {
	if err != nil {
		n.answer(id, Result{}, ErrNotTaken)
	}
}

// answer delivers a result to the caller that is waiting for request id. It does nothing if no caller is
// waiting, as when the request was made on another member or before the last restart.
func (n *raftNode) answer(id uint64, r Result, err error) {
	if p, ok := n.proposals[id]; ok {
		delete(n.proposals, id)
		if err == nil {
			n.hop.At(hop.Answered, hop.IDs{Request: id})
		}
		p.answer(r, err)
	}
}

// expireProposals fails the requests that have timed out. It does so in order of ID, so that test runs are
// repeatable.
func (n *raftNode) expireProposals() {
	for _, id := range slices.Sorted(maps.Keys(n.proposals)) {
		if n.proposals[id].until <= n.now {
			n.answer(id, Result{}, ErrTimeout)
		}
	}
}
