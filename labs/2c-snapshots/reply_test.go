package snapshots

import (
	"testing"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch02-raft/paper"
	"insideetcd/labs/internal/explain"
	"insideetcd/labs/internal/servers"

	"github.com/stretchr/testify/require"
)

// Task 2C.1: handling the follower's reply.

// The leader's snapshot ends at 45 and its log at 51. Server 2 has refused a request, so the leader sends it no
// entries until it confirms index 45 or a later one. Replies for several snapshots then arrive out of order.
func TestReplicationResumesAfterTheReply(t *testing.T) {
	s := leader(t, func(_ *paper.Config, disk *paper.Stored) {
		disk.Snapshot = paper.Snapshot{Index: 45, Term: 2}
		disk.Entries = disk.Entries[45:]
	})
	s.refuse(50, 45)
	s.Tell(lang.Text{
		EN: "the leader's snapshot ends at 45; for server 2, nextIndex is 46 and probing is set",
		ZH: "Leader的快照到索引45為止；節點2的nextIndex是46，probing是true",
	})

	for _, c := range []struct {
		reply, match uint64
		sent         string
	}{
		{40, 40, "[]"}, // This reply is for an older snapshot.
		{48, 48, "[49 50 51]"},
		{40, 48, "[]"},
		{50, 50, "[]"},
	} {
		s.confirm(c.reply, 1)
		_, match := s.progress()
		expect(s, ruleResume, "matchIndex", c.match, match)
		expect(s, ruleResume, lang.Text{EN: "entries sent to server 2", ZH: "發給節點2的條目"}, c.sent, s.sentEntries())
	}
}

// A reply to a snapshot confirms a read just as a reply to a heartbeat does, even if its MatchIndex is not new. The
// read waits for round 2, so only the reply in round 2 answers it. The time in each Stamp must be recorded
// too, because the leader's lease starts from it.
func TestTheReplyConfirmsTheLeader(t *testing.T) {
	s := leader(t)
	s.Acknowledge(3, 51, 1)
	s.Tell(lang.Text{
		EN: "a client asks for a linearizable read, which waits for round 2",
		ZH: "客戶端發起一個線性一致讀，它要等第2輪心跳得到確認",
	})
	require.NoError(t, s.Read(1))
	s.Ticks(3 * s.HeartbeatTicks)

	for _, c := range []struct{ match, round, reads uint64 }{
		{40, 1, 0},
		{40, 2, 1},
		{30, 3, 0},
	} {
		s.confirm(c.match, c.round)
		what := lang.Text{EN: "reads answered after a reply in round %d", ZH: "收到第%d輪的回應後，得到結果的讀請求數"}
		expect(s, ruleStamp, explain.Sprintf(what, c.round), c.reads, len(s.Output().Reads))

		_, sentAt, _ := s.Lease()
		what = lang.Text{EN: "SentAt recorded for server 2", ZH: "為節點2記下的SentAt"}
		expect(s, ruleStamp, what, servers.Timeout+c.round, sentAt)
	}
}
