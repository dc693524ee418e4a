package election

import (
	"math/rand/v2"
	"testing"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch02-raft/paper"
	"insideetcd/labs/internal/seeds"
	"insideetcd/labs/internal/servers"
)

// The numbers of the variant, see README.md. An assignment replaces the zeros.
var longer = 0
var shorter = 0

// TestTheTimerAfterARequest counts the ticks from a RequestVote to the server's own campaign.
func TestTheTimerAfterARequest(t *testing.T) {
	older, equal := &paper.RequestVote{}, &paper.RequestVote{LastLogIndex: 1, LastLogTerm: 1}
	seeds.Drawn(func(rnd *rand.Rand) {
		least, waited := 20+rnd.IntN(20), 1+rnd.IntN(10)
		for _, drawn := range []int{2*least - 1, least + rnd.IntN(least), least} {
			begin := func() *server {
				s := start(t, 3, servers.WithLog(1), func(c *paper.Config, _ *paper.Stored) {
					c.ElectionTicks, c.Rand = least, servers.FixedRand(drawn-least)
				})
				s.Tell(lang.Text{EN: "ElectionTicks is %d; resetElectionTimer draws the timeout %d", ZH: "ElectionTicks是%d；resetElectionTimer抽到的逾時是%d"}, least, drawn)
				s.Ticks(waited)
				return s
			}
			s := begin()
			s.answer(2, 2, equal)
			s.expectCampaignAfter(ruleGranted, drawn+longer)

			s = begin()
			s.answer(2, 2, older)
			s.answer(3, 2, older)
			s.expectCampaignAfter(ruleRefused, max(least, drawn-2*shorter)-waited)

			s = begin()
			s.answer(2, 2, equal)
			s.Ticks(waited)
			s.answer(3, 2, older)
			s.expectCampaignAfter(ruleRefused, drawn+longer-waited)
		}
	})
}

func (s *server) expectCampaignAfter(rule string, want int) {
	s.T.Helper()
	ticks := 0
	for ; s.Status().Role == paper.Follower && ticks < 1000; ticks++ {
		s.Tick()
	}
	expect(s, rule, lang.Text{EN: "ticks until it campaigns", ZH: "參選之前經過的tick數"}, want, ticks)
}
