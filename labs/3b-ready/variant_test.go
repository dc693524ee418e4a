package ready

import (
	"math/rand/v2"
	"testing"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch03-etcdraft/tracker"
	"insideetcd/labs/internal/explain"
	"insideetcd/labs/internal/seeds"
)

// The numbers of the variant, see README.md. An assignment replaces the zeros.
var learnerMessages = 0
var learnerEntries = 0

func reached(n, limit int) bool { return limit != 0 && n >= limit }

func TestALearnerHasASmallerWindow(t *testing.T) {
	seeds.Drawn(func(rnd *rand.Rand) {
		match := rnd.Uint64N(1000)
		for _, learner := range []bool{false, true} {
			for size := 1; size <= 32; size++ {
				fill(t, learner, match, size, 1)
				fill(t, learner, match, size, 12)
			}
		}
	})
	s := explain.Begin(t)
	s.Tell(lang.Text{EN: "a learner in StateProbe, Match 0, Next 100; no probe was sent", ZH: "Learner處於StateProbe，Match是0，Next是100；還沒送出探測"})
	pr := tracker.Progress{IsLearner: true, Next: 100, Inflights: tracker.NewInflights(12, 0)}
	expect(s, ruleLearner, "IsPaused", false, pr.IsPaused())
}

// fill sends messages of size entries until the member has to be paused.
func fill(t *testing.T, learner bool, match uint64, size, window int) {
	s := explain.Begin(explain.Silent(t))
	s.Tell(lang.Text{EN: "StateReplicate, IsLearner %t, Match %d, a window of %d messages", ZH: "StateReplicate，IsLearner是%t，Match是%d，視窗容得下%d個訊息"}, learner, match, window)
	pr := tracker.Progress{State: tracker.StateReplicate, IsLearner: learner, Match: match, Next: match + 1, Inflights: tracker.NewInflights(window, 0)}
	for sent, paused := 1, false; !paused; sent++ {
		pr.Next += uint64(size)
		pr.Inflights.Add(pr.Next-1, 1)
		paused = sent == window || learner && (reached(sent, learnerMessages) || reached(sent*size, learnerEntries))
		expect(s, ruleLearner, explain.Sprintf(lang.Text{EN: "IsPaused with %d messages in flight and Next %d", ZH: "%d個訊息尚未確認、Next是%d時的IsPaused"}, sent, pr.Next), paused, pr.IsPaused())
	}
}
