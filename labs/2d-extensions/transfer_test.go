package extensions

import (
	"fmt"
	"testing"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch02-raft/paper"
	"insideetcd/labs/internal/servers"
)

// Task 2D.4: leadership transfer.

// A target that has the whole log gets TimeoutNow immediately, and the leader stops accepting proposals. A target
// that lacks an entry gets TimeoutNow only after it has acknowledged that entry.
func TestATransferTargetCatchesUpFirst(t *testing.T) {
	s := leader(t, 3)
	s.transfer(2)
	expect(s, ruleHandOver, labelTimeoutNowTo, "[2]", s.sentTo(paper.KindTimeoutNow))
	s.expectPropose(ruleHandOver, paper.ErrTransferring)

	s = leader(t, 3)
	// This appends entry 4, which server 2 has not acknowledged yet.
	s.Write()
	s.transfer(2)
	var sent []string
	for _, m := range s.Output().Send {
		sent = append(sent, fmt.Sprintf("%v to %d", m.Body.Kind(), m.To))
	}
	expect(s, ruleHandOver, lang.Text{EN: "sent", ZH: "發出的訊息"}, "[AppendEntries to 2]", sent)

	s.Acknowledge(2, 4, 1)
	expect(s, ruleHandOver, labelTimeoutNowTo, "[2]", s.sentTo(paper.KindTimeoutNow))
}

// Transfer does nothing on a follower, or if the target is the leader itself, an unknown server, or the target of
// the transfer that is already in progress.
func TestSomeTransfersAreIgnored(t *testing.T) {
	ignored := func(s *server, to uint64) {
		t.Helper()
		s.Output()
		s.transfer(to)
		expect(s, ruleIgnored, lang.Text{EN: "messages sent by the last call", ZH: "最後一次呼叫發出的訊息數"},
			0, len(s.Output().Send))
	}

	ignored(start(t, 3), 2)
	s := leader(t, 3)
	ignored(s, 1)
	ignored(s, 9)
	s.expectPropose(ruleIgnored, nil)
	s.transfer(2)
	ignored(s, 2)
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

// A server that receives TimeoutNow skips the pre-vote and asks for real votes. Its request names its last entry,
// 2/t2, and is marked as part of a transfer.
func TestATransferTargetCampaignsImmediately(t *testing.T) {
	s := start(t, 3, withPreVote)
	s.Receive(2, 2, &paper.TimeoutNow{})
	asked, _ := servers.Sent(s.Output(), paper.KindRequestVote)
	expect(s, ruleAtOnce, lang.Text{EN: "RequestVote to", ZH: "RequestVote的接收方"}, "[2 3]", servers.Receivers(asked))
	expect(s, ruleAtOnce, lang.Text{EN: "request", ZH: "請求"}, "last 2/t2 transfer", asked[0].Body)
}
