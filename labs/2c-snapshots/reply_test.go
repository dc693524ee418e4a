package snapshots

import (
	"testing"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/labs/internal/explain"

	"github.com/stretchr/testify/require"
)

// Task 2C.1: handling the follower's reply.

// The leader's log ends at 51, and server 2 has refused a request because its own ends at 45. After server 2
// confirms a snapshot up to 48, the leader sends the remaining entries. A late reply for an older snapshot, up to
// 40, does not lower matchIndex.
func TestReplicationResumesAfterTheReply(t *testing.T) {
	s := leader(t)
	s.refuse(50, 45)
	s.confirm(48, 1)
	expect(s, ruleResume, lang.Text{EN: "entries sent to server 2", ZH: "發給節點2的條目"}, "[49 50 51]", s.sentEntries())

	s.confirm(40, 1)
	_, match := s.progress()
	expect(s, ruleResume, "matchIndex", 48, match)
}

// A reply to a snapshot confirms a read just as a reply to a heartbeat does. The read waits for round 2, so the
// reply in round 1 answers no read, and the reply in round 2 answers one.
func TestTheReplyConfirmsTheLeader(t *testing.T) {
	s := leader(t)
	s.Acknowledge(3, 51, 1)
	s.Tell(lang.Text{
		EN: "a client asks for a linearizable read, which waits for round 2",
		ZH: "客戶端發起一個線性一致讀，它要等第2輪心跳得到確認",
	})
	require.NoError(t, s.Read(1))
	s.Ticks(s.HeartbeatTicks)

	for round := uint64(1); round <= 2; round++ {
		s.confirm(40, round)
		what := lang.Text{EN: "reads answered after a reply in round %d", ZH: "收到第%d輪的回應後，得到結果的讀請求數"}
		expect(s, ruleStamp, explain.Sprintf(what, round), round-1, len(s.Output().Reads))
	}
}
