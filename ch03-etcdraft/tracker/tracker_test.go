package tracker

import (
	"testing"

	"github.com/stretchr/testify/require"

	"insideetcd/ch03-etcdraft/quorum"
)

// member returns the progress of a follower that is being probed, with a window of four messages.
func member(match, next uint64) *Progress {
	return &Progress{Match: match, Next: next, RecentActive: true, Inflights: NewInflights(4, 0)}
}

// The leader probes a follower until their logs match, then streams entries until the window is full, and
// probes again after sending a snapshot. Stale responses are ignored along the way.
//
// MaybeUpdate(i) handles an acknowledgment of index i. MaybeDecrTo(i, hint) handles the rejection of an append
// that follows index i, where hint is the last index that might match. Both return false for a stale response.
func TestProgressStateTransitions(t *testing.T) {
	pr := member(0, 21) // Match is 0, Next is 21, and at most four messages may be in flight.
	require.Equal(t, "StateProbe match=0 next=21", pr.String())
	pr.ProbeSent = true
	require.True(t, pr.IsPaused(), "one probe, then wait")

	require.False(t, pr.MaybeDecrTo(30, 5), "an answer to another probe")
	require.True(t, pr.MaybeDecrTo(20, 5), "refused: its log ends at 5")
	require.Equal(t, "StateProbe match=0 next=6", pr.String())

	require.True(t, pr.MaybeUpdate(5))
	pr.BecomeReplicate()
	for i := uint64(6); i < 10; i++ {
		require.False(t, pr.IsPaused())
		pr.OptimisticUpdate(i)
		pr.Inflights.Add(i, 1)
	}
	require.Equal(t, "StateReplicate match=5 next=10 paused inflight=4[full]", pr.String())

	pr.Inflights.FreeLE(7)
	require.True(t, pr.MaybeUpdate(7))
	require.False(t, pr.MaybeUpdate(6), "acknowledged before")
	require.False(t, pr.MaybeDecrTo(7, 3), "P2: Match never decreases")
	require.True(t, pr.MaybeDecrTo(9, 7), "the entries were lost")
	require.EqualValues(t, 8, pr.Next)

	pr.BecomeSnapshot(50)
	require.Equal(t, "StateSnapshot match=7 next=8 paused pendingSnap=50", pr.String())
	pr.BecomeProbe()
	require.Equal(t, "StateProbe match=7 next=51", pr.String(),
		"after the snapshot, the next entry is the one that follows it")
}

// The follower has acknowledged index 7. It then rejects the probe at index 8 with a hint of 2. Next must not
// fall below 8, because it always stays above Match (invariant P1 of Progress).
func TestAProbeNeverGoesBelowWhatIsAcknowledged(t *testing.T) {
	pr := member(7, 9) // Match is 7 and Next is 9.
	require.True(t, pr.MaybeDecrTo(8, 2))
	require.EqualValues(t, 8, pr.Next, "P1: match < next")
}

// Regression R7: Next could fall to or below Match.
func TestRegression_R7_MatchStaysBelowNext(t *testing.T) {
	for state := StateProbe; state <= StateSnapshot; state++ {
		for match := range uint64(5) {
			for next := match + 1; next < 8; next++ {
				for rejected := range uint64(8) {
					for hint := range uint64(8) {
						pr := member(match, next)
						pr.ResetState(state)
						pr.MaybeDecrTo(rejected, hint)
						require.Less(t, pr.Match, pr.Next, "R7: %s, refused %d, hint %d", pr, rejected, hint)
						pr.MaybeUpdate(hint)
						require.Less(t, pr.Match, pr.Next, "R7: %s, acknowledged %d", pr, hint)
					}
				}
			}
		}
	}
}

// The test fills and empties a window of three messages 20 times, and the buffer must not grow. In each round
// it also checks that adding to a full window panics, and that freeing messages does not affect a clone.
func TestInflightsReusesItsRingBuffer(t *testing.T) {
	in := NewInflights(3, 0)
	for round := range uint64(20) {
		first := 3 * round
		for i := range uint64(3) {
			in.Add(first+i, 10)
		}
		require.True(t, in.Full())
		require.PanicsWithValue(t, "invariant F1: message up to index 99 added to a full window of 3 messages, 30 bytes",
			func() { in.Add(99, 1) })
		copied := in.Clone()
		in.FreeLE(first)
		require.Equal(t, 2, in.Count())
		in.FreeLE(first + 2)
		require.Zero(t, in.Count())
		require.Equal(t, 3, copied.Count(), "a clone shares nothing")
	}
	require.Len(t, in.buffer, 3, "the ring does not grow beyond its size")
}

func TestTheWindowIsBoundedInBytes(t *testing.T) {
	in := NewInflights(100, 50) // The limits are 100 messages and 50 bytes.
	in.Add(1, 30)               // This message ends at index 1 and has 30 bytes.
	require.False(t, in.Full())
	in.Add(2, 30)
	require.True(t, in.Full(), "60 of 50 bytes: the last message may exceed the limit, another may not be sent")
	in.FreeLE(1)
	require.False(t, in.Full())
}

// Members 1 to 3 are voters, and member 4 is a learner. The learner is listed with the members, but must not
// count toward the commit index, the quorum of active members, or an election.
func TestVotesAndQuorums(t *testing.T) {
	p := MakeProgressTracker(8, 0)
	set := func(ids ...uint64) quorum.MajorityConfig {
		c := quorum.MajorityConfig{}
		for _, id := range ids {
			c[id] = struct{}{}
		}
		return c
	}

	// The arguments of member are Match and Next. The voters match up to 9, 5 and 7, so a majority has index
	// 7.
	progress := ProgressMap{1: member(9, 10), 2: member(5, 6), 3: member(7, 8), 4: member(9, 10)}
	progress[4].IsLearner = true
	p.SetMembers(Config{Voters: quorum.JointConfig{set(1, 2, 3)}, Learners: set(4)}, progress)
	require.EqualValues(t, 7, p.Committed(), "a learner does not count")
	require.Equal(t, "voters=(1 2 3) learners=(4)", p.Config.String())
	require.Equal(t, []uint64{1, 2, 3}, p.VoterNodes())
	require.Equal(t, []uint64{4}, p.ConfState().Learners)

	var order []uint64
	p.Visit(func(id uint64, _ *Progress) { order = append(order, id) })
	require.Equal(t, []uint64{1, 2, 3, 4}, order)

	require.True(t, p.QuorumActive())
	progress[2].RecentActive, progress[3].RecentActive = false, false
	require.False(t, p.QuorumActive(), "1 and the learner are not a quorum")

	p.RecordVote(1, true)
	p.RecordVote(4, true)
	p.RecordVote(2, false)
	p.RecordVote(2, true) // the first answer counts
	granted, rejected, result := p.TallyVotes()
	require.Equal(t, []int{1, 1}, []int{granted, rejected})
	require.Equal(t, quorum.VotePending, result)
	p.ResetVotes()
	granted, rejected, _ = p.TallyVotes()
	require.Zero(t, granted+rejected)
}
