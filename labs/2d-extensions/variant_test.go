package extensions

import (
	"math/rand/v2"
	"testing"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch02-raft/paper"
	"insideetcd/labs/internal/seeds"
	"insideetcd/labs/internal/servers"
)

// The numbers of the variant, see README.md. An assignment replaces the zeros.
var extraTicks = 0
var repeatTicks = 0

// TestEachTickOfATransfer loses every TimeoutNow. The chosen server gets the whole log after some ticks, or
// never.
func TestEachTickOfATransfer(t *testing.T) {
	seeds.Drawn(func(rnd *rand.Rand) {
		least := 8 + rnd.IntN(5)
		for _, complete := range []int{0, 1 + rnd.IntN(least-1), 100} {
			s := leader(t, 3, func(c *paper.Config, _ *paper.Stored) {
				c.ElectionTicks, c.Rand = least, servers.FixedRand(servers.Timeout-least)
			})
			s.Tell(lang.Text{EN: "ElectionTicks is %d", ZH: "ElectionTicks是%d"}, least)
			s.Write()
			s.transfer(2)
			end := least
			if complete < least {
				end += extraTicks
			}
			for tick := 1; tick <= end; tick++ {
				s.expectPropose(ruleTicks, paper.ErrTransferring)
				if tick-1 == complete {
					s.Acknowledge(2, 4, 1)
					s.Output()
				}
				s.Tell(lang.Text{EN: "tick %d of the transfer", ZH: "轉移的第%d個tick"}, tick)
				s.Tick()
				want := "[]"
				if repeatTicks > 0 && tick%repeatTicks == 0 && complete < tick && tick < end {
					want = "[2]"
				}
				expect(s, ruleTicks, lang.Text{EN: "TimeoutNow to", ZH: "TimeoutNow的收件者"}, want, s.sentTo(paper.KindTimeoutNow))
			}
			s.expectPropose(ruleTicks, nil)
		}
	})
}
