package raftexample

import (
	"bytes"
	"encoding/binary"

	"insideetcd/ch03-etcdraft/raft"
)

// reads has the waiting GETs, in three lists.
//
//	waiting ──ReadIndex──▶ requested ──the leader answers: index──▶ confirmed ──applied ≥ index──▶ answered
//
// One ReadIndex request is for all reads that arrived before it. A later read waits for the next
// request: in between, a write may have been acknowledged that the response to the first request does
// not include.
//
// A request or its response may be lost, and a new leader does not know the request. Then it is sent
// again, now also for the reads that have arrived since. So it must have a new ID: with the old
// one, a late response to the first request would be used for the later reads, and they might return
// old values (regression R1).
//
// Invariants
//
//	G1. every read in requested arrived before the request attempt was sent.
//	G2. attempt is 0 exactly if requested is empty.
type reads struct {
	waiting   []read
	requested []read
	confirmed []read

	attempt     uint64     // ID of the request that the reads in requested wait for
	leadership  leadership // the leader that it was sent to
	requestedAt int        // the tick when it was sent
}

type read struct {
	key    string
	answer func(Result, error)
	until  int    // the tick at which it gives up
	index  uint64 // once confirmed: what must be applied first
}

// leadership is a leader and its term: a leader that was deposed and elected again does not know
// earlier requests.
type leadership struct{ lead, term uint64 }

func (n *raftNode) leadership() leadership {
	s := n.node.BasicStatus()
	return leadership{lead: s.Lead, term: s.Term}
}

// read calls answer with the value of key, not older than this call.
func (n *raftNode) read(key string, answer func(Result, error)) {
	n.reads.waiting = append(n.reads.waiting, read{key: key, answer: answer, until: n.now + n.requestTicks})
}

// requestReadIndexIfDue sends a request if reads wait for one. It sends it again if the leader has
// changed (regression R2), or if there was no response for retryTicks.
func (n *raftNode) requestReadIndexIfDue() {
	r := &n.reads
	switch now := n.leadership(); {
	case now.lead == raft.None:
	case len(r.requested) == 0 && len(r.waiting) > 0:
		n.requestReadIndex(now)
	case len(r.requested) > 0 && now != r.leadership:
		n.requestReadIndex(now)
	case len(r.requested) > 0 && n.now-r.requestedAt >= n.retryTicks:
		n.requestReadIndex(now)
	}
}

// requestReadIndex sends one request for all waiting reads. It records the leader and term BEFORE,
// so that a change before the response is noticed.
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

// confirm handles the leader's answers. A response to an earlier request is ignored.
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

// answerReads answers the reads whose index is applied.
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

// expireReads answers reads that have waited too long.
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
