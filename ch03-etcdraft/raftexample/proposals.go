package raftexample

import (
	"errors"
	"maps"
	"slices"

	"insideetcd/ch01-intro/hop"
)

// Errors of requests. They say whether the request may have been executed, because the client's
// next step depends on it.
var (
	ErrNotTaken = errors.New("raftexample: there is no leader, nothing was done; try again soon")
	ErrTimeout  = errors.New("raftexample: the request timed out; a write may still happen, or may have happened")
	ErrStopped  = errors.New("raftexample: this member stopped; a write may have happened")
	ErrRemoved  = errors.New("raftexample: this member was removed from the cluster; ask another one")
)

// proposal is a caller that waits until its entry is applied.
type proposal struct {
	answer func(Result, error)
	until  int // the tick at which it gives up
}

// propose proposes c, and calls answer when it is applied here, which is after a majority has it on
// disk. A proposal may get lost without an error, with a message or with its leader, so there is a
// timeout.
func (n *raftNode) propose(c kv, answer func(Result, error)) {
	c.ID = n.addProposal(answer)
	n.finishProposal(c.ID, n.node.Propose(c.encode()))
}

// addProposal adds a waiting caller, and returns the ID of its proposal.
func (n *raftNode) addProposal(answer func(Result, error)) uint64 {
	id := n.newID()
	n.proposals[id] = proposal{answer: answer, until: n.now + n.requestTicks}
	n.hop.At(hop.Proposed, hop.IDs{Request: id})
	return id
}

// finishProposal answers a proposal that raft has not accepted.
func (n *raftNode) finishProposal(id uint64, err error) {
	if err != nil {
		n.answer(id, Result{}, ErrNotTaken)
	}
}

// answer answers the caller that waits for id. For most IDs there is none: the request was sent to
// another member, or before the last restart.
func (n *raftNode) answer(id uint64, r Result, err error) {
	if p, ok := n.proposals[id]; ok {
		delete(n.proposals, id)
		if err == nil {
			n.hop.At(hop.Answered, hop.IDs{Request: id})
		}
		p.answer(r, err)
	}
}

// expireProposals answers callers that have waited too long, in the order of their IDs, so that a
// test run can be repeated.
func (n *raftNode) expireProposals() {
	for _, id := range slices.Sorted(maps.Keys(n.proposals)) {
		if n.proposals[id].until <= n.now {
			n.answer(id, Result{}, ErrTimeout)
		}
	}
}
