package extensions

import (
	"fmt"
	"testing"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch02-raft/paper"
	"insideetcd/labs/internal/servers"
)

// Task 2D.4: leadership transfer.

// A target that has the whole log gets TimeoutNow immediately and only once, and the leader stops accepting proposals.
// A target that lacks an entry gets TimeoutNow only after it has acknowledged that entry.
func TestATransferTargetCatchesUpFirst(t *testing.T) {
	s := leader(t, 3)
	// This appends entry 4, which only server 3 acknowledges.
	s.Write()
	s.Acknowledge(3, 4, 1)
	s.transfer(3)
	s.expectSent(ruleHandOver, "[TimeoutNow to 3]")
	s.Acknowledge(3, 4, 1)
	s.expectSent(ruleHandOver, "[]")
	s.expectPropose(ruleHandOver, paper.ErrTransferring)

	// Server 3 may still campaign, so neither a new transfer nor its failure gives the leader its lease back.
	s.transfer(2)
	s.Ticks(servers.Shortest)
	_, from, until := s.Lease()
	expect(s, ruleNoLease, "s.reading.noLease", true, from == until)

	// Both followers lack entry 4, and server 3 has refused a request. The second transfer replaces the first.
	s = leader(t, 3)
	s.Write()
	s.Receive(3, 3, &paper.AppendEntriesReply{PrevLogIndex: 4, ConflictIndex: 4})
	s.Output()
	s.transfer(3)
	s.transfer(2)
	s.expectSent(ruleHandOver, "[AppendEntries to 3 AppendEntries to 2]")
	s.Acknowledge(2, 4, 1)
	s.expectSent(ruleHandOver, "[TimeoutNow to 2]")
}

// expectSent checks the kind and the recipient of each message that was sent since the last call to Output.
func (s *server) expectSent(rule, want string) {
	s.T.Helper()
	var sent []string
	for _, m := range s.Output().Send {
		sent = append(sent, fmt.Sprintf("%v to %d", m.Body.Kind(), m.To))
	}
	expect(s, rule, lang.Text{EN: "sent", ZH: "發出的訊息"}, want, sent)
}

// Transfer does nothing on a follower or a candidate, or if the target is the leader itself, an unknown server, or
// the target of the transfer that is already in progress.
func TestSomeTransfersAreIgnored(t *testing.T) {
	ignored := func(s *server, targets ...uint64) {
		t.Helper()
		s.Output()
		for _, to := range targets {
			s.transfer(to)
			s.expectSent(ruleIgnored, "[]")
		}
	}

	s := start(t, 3)
	ignored(s, 2)
	s.Ticks(servers.Timeout)
	ignored(s, 2)

	s = leader(t, 3)
	ignored(s, 0, 1, 9)
	s.expectPropose(ruleIgnored, nil)

	// The calls neither cancel nor prolong a transfer. The target has the whole log only the first time.
	s = leader(t, 3)
	for range 2 {
		s.transfer(2)
		s.Ticks(servers.Shortest / 2)
		ignored(s, 0, 1, 9, 2)
		s.expectPropose(ruleIgnored, paper.ErrTransferring)
		s.Ticks(servers.Shortest - 1)
		s.expectPropose(ruleIgnored, nil)
	}
}

// The leader accepts proposals again if a transfer has not finished within an election timeout. The transfer to
// server 3 replaces the one to server 2, and gets a full timeout of its own.
func TestATransferTimesOut(t *testing.T) {
	s := leader(t, 3)
	for to := uint64(2); to <= 3; to++ {
		s.Output()
		s.transfer(to)
		expect(s, ruleGiveUp, labelTimeoutNowTo, []uint64{to}, s.sentTo(paper.KindTimeoutNow))
		s.Ticks(servers.Shortest - 1)
		s.expectPropose(ruleGiveUp, paper.ErrTransferring)
	}

	s.Ticks(1)
	s.expectPropose(ruleGiveUp, nil)

	// The same limit applies if the target never catches up, so that TimeoutNow is never sent.
	s = leader(t, 3)
	s.Write()
	s.transfer(2)
	s.Ticks(servers.Shortest - 1)
	s.expectPropose(ruleGiveUp, paper.ErrTransferring)
	s.Ticks(1)
	s.expectPropose(ruleGiveUp, nil)
}

// A server that receives TimeoutNow asks for real votes, although it has just heard from the leader, and whether or
// not it uses PreVote. Its request names its last entry, 2/t2, and is marked as part of a transfer.
func TestATransferTargetCampaignsImmediately(t *testing.T) {
	for _, s := range []*server{start(t, 3, withPreVote), start(t, 3)} {
		s.Receive(2, 2, &paper.AppendEntries{})
		s.Receive(2, 2, &paper.TimeoutNow{})
		s.expectElection(ruleAtOnce, "last 2/t2 transfer")
	}
}
