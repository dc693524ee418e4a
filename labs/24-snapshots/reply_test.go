package snapshots

import (
	"testing"

	"insideetcd/labs/explain"

	"github.com/stretchr/testify/require"
)

// Task 2.4.1: the follower has answered.

func TestReplicationResumesAfterTheReply(t *testing.T) {
	s := leader(t)
	s.refuse(50, 45)
	s.confirm(48, 1)
	expect(s, ruleResume, "entries sent to server 2", "[49 50 51]", s.sentEntries())
	s.confirm(40, 1)
	_, match := s.progress()
	expect(s, ruleResume, "matchIndex", 48, match)
}

func TestTheReplyConfirmsTheLeader(t *testing.T) {
	s := leader(t)
	s.Acknowledge(3, 51, 1)
	s.Tell("a client asks for a linearizable read, which waits for round 2")
	require.NoError(t, s.Read(1))
	s.Ticks(s.HeartbeatTicks)
	for round := uint64(1); round <= 2; round++ {
		s.confirm(40, round)
		expect(s, ruleStamp, explain.Sprintf("reads answered after a reply of round %d", round), round-1, len(s.Output().Reads))
	}
}
