package raftexample

import (
	"bytes"
	"encoding/binary"

	"insideetcd/ch03-etcdraft/raft"
)

// reads holds the GETs that have not been answered yet. Each one moves through three lists:
//
//	waiting ──ReadIndex──▶ requested ──index arrives──▶ confirmed ──applied ≥ index──▶ answered
//
// One ReadIndex request serves all the reads that arrived before it was sent. A later read has to wait for
// the next request, because the response to the first one might not include a write that was acknowledged
// in between.
//
// A request or its response can be lost, and a new leader knows nothing about requests to the old leader.
// The request is then retried, and the retry also covers the reads that have arrived since. The retry must
// therefore have a new ID. Otherwise a late response to the first attempt would be accepted for those newer
// reads, and they could return stale values (see regression test R1).
//
// Invariants:
//
//	G1. Every read in the requested list arrived before the outstanding request was sent.
//	G2. The attempt field is 0 if and only if the requested list is empty.
type reads struct {
	waiting   []read
	requested []read
	confirmed []read

	attempt     uint64     // the ID of the outstanding ReadIndex request
	leadership  leadership // the leader that it was sent to
	requestedAt int        // the tick at which it was sent
}

type read struct {
	key    string
	answer func(Result, error)
	until  int    // the tick at which the read times out
	index  uint64 // the index that must be applied first; set when the read is confirmed
}

// leadership identifies a leader together with its term. The term matters because a node that has been
// deposed and elected again has forgotten the ReadIndex requests that it received in its earlier term.
type leadership struct{ lead, term uint64 }

func (n *raftNode) leadership() leadership {
	s := n.node.BasicStatus()
	return leadership{lead: s.Lead, term: s.Term}
}

// read starts a linearizable read of key, and arranges for answer to be called with the result.
func (n *raftNode) read(key string, answer func(Result, error)) {
	n.reads.waiting = append(n.reads.waiting, read{key: key, answer: answer, until: n.now + n.requestTicks})
}

// requestReadIndexIfDue sends a ReadIndex request if reads are waiting and no request is outstanding. It
// retries an outstanding request if retryTicks ticks have passed, or if the leader has changed (see
// regression test R2).
func (n *raftNode) requestReadIndexIfDue() {
	r := &n.reads
	switch now := n.leadership(); {
	case now.lead == raft.None:
		// There is nobody to ask.
	case len(r.requested) == 0 && len(r.waiting) > 0:
		n.requestReadIndex(now)
	case len(r.requested) > 0 && now != r.leadership:
		n.requestReadIndex(now)
	case len(r.requested) > 0 && n.now-r.requestedAt >= n.retryTicks:
		n.requestReadIndex(now)
	}
}

// requestReadIndex sends one ReadIndex request on behalf of all unconfirmed reads. It records the current
// leader and term, so that the request can be retried if either changes before the response arrives.
func (n *raftNode) requestReadIndex(now leadership) {
	r := &n.reads
	r.requested = append(r.requested, r.waiting...)
	r.waiting = nil

	r.attempt = n.newID()
	r.leadership = now
	r.requestedAt = n.now
	n.node.ReadIndex(requestContext(r.attempt))
}

func requestContext(attempt uint64) []byte { return binary.BigEndian.AppendUint64(nil, attempt) }

// confirm handles the responses to ReadIndex requests. It ignores responses to earlier attempts.
func (n *raftNode) confirm(states []raft.ReadState) {
	r := &n.reads
	for _, rs := range states {
		if r.attempt == 0 || !bytes.Equal(rs.RequestCtx, requestContext(r.attempt)) {
			continue
		}
		for _, read := range r.requested {
			read.index = rs.Index
			r.confirmed = append(r.confirmed, read)
		}
		r.requested, r.attempt = nil, 0
	}
}

// answerReads answers the confirmed reads whose index has been applied.
func (n *raftNode) answerReads() {
	waiting := n.reads.confirmed[:0]
	for _, read := range n.reads.confirmed {
		if read.index <= n.appliedIndex {
			read.answer(n.kvstore.Lookup(read.key), nil)
		} else {
			waiting = append(waiting, read)
		}
	}
	n.reads.confirmed = waiting
}

// expireReads fails the reads that have timed out.
func (n *raftNode) expireReads() {
	r := &n.reads
	for _, list := range []*[]read{&r.waiting, &r.requested, &r.confirmed} {
		waiting := (*list)[:0]
		for _, read := range *list {
			if read.until <= n.now {
				read.answer(Result{}, ErrTimeout)
			} else {
				waiting = append(waiting, read)
			}
		}
		*list = waiting
	}
	if len(r.requested) == 0 {
		r.attempt = 0
	}
}
