//go:build ignore

// This is an alternative solution to lab 3C, which `go run ./labs verify` uses to prove that the tests
// accept more than one correct answer.
package raft

import (
	"encoding/binary"

	pb "insideetcd/ch03-etcdraft/raftpb"
)

func (r *raft) forwardReadIndex(m pb.Message) error {
	if own := m.From == None || m.From == r.id; own && r.lead != None {
		r.send(pb.Message{Type: pb.MsgReadIndex, To: r.lead, Entries: m.Entries})
		return nil
	}
	return r.dropReadIndex(m)
}

func (r *raft) handleReadIndexResp(m pb.Message) error {
	r.answerRead(pb.Message{Entries: m.Entries}, m.Index)
	return nil
}

func (r *raft) handleReadIndex(m pb.Message) error {
	r.readOnly.waitingForCommit = append(r.readOnly.waitingForCommit, m)
	if r.raftLog.matchTerm(r.raftLog.committed, r.Term) {
		r.releasePendingReadIndexMessages()
	}
	return nil
}

func (r *raft) confirmReads(from uint64, context []byte) {
	if len(context) != 8 {
		return
	}
	if round := min(binary.BigEndian.Uint64(context), r.readOnly.round); round > r.readOnly.acks[from] {
		r.readOnly.acks[from] = round
	}
	r.answerConfirmedReads()
}

func (r *raft) answerConfirmedReads() {
	ro := &r.readOnly
	ro.acks[r.id] = ro.round
	round := r.prs.Voters.CommittedIndex(ro)
	for _, read := range ro.advance(uint64(round)) {
		r.answerRead(read.req, read.index)
	}
}

func (ro *readOnly) advance(confirmed uint64) []readIndexStatus {
	for ; ro.confirmed < confirmed; ro.confirmed++ {
		if ro.leaseTicks > 0 {
			ro.leaseUntil = ro.roundStarts[0] + ro.leaseTicks
			ro.roundStarts = ro.roundStarts[1:]
		}
	}

	var taken []readIndexStatus
	for len(ro.readIndexQueue) > 0 && ro.readIndexQueue[0].round <= confirmed {
		taken = append(taken, ro.readIndexQueue[0])
		ro.readIndexQueue = ro.readIndexQueue[1:]
	}
	return taken
}
