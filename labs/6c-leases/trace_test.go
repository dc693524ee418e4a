package leases

import (
	"testing"
	"time"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/labs/internal/explain"
	"insideetcd/labs/internal/seeds"

	"github.com/stretchr/testify/require"
)

// TestTrace prints the trace that this lab's questions are about. The trace has two leases, and a leader that does
// not know that it has been replaced. The last line of the output holds the answers.
func TestTrace(t *testing.T) {
	rnd := seeds.Trace(64)
	c := &cluster{Story: explain.Begin(explain.Silent(t))}
	wait := func(maxSeconds int) { c.now += time.Duration(1+rnd.IntN(maxSeconds)) * time.Second }
	old, next := c.addMember(), c.addMember()
	for _, m := range c.members {
		m.useCheckpoints()
		m.useConfirmations()
	}

	old.promote()
	c.grant(1, 30+rnd.Int64N(20))
	c.grant(2, 13+rnd.Int64N(5))
	c.at(10)
	require.NoError(t, old.propose(old.DueCheckpoints()))
	wait(2)
	old.renew(1)

	wait(4)
	next.promote()
	c.tell(lang.Text{EN: "S1 is cut off, and still primary", ZH: "S1與其他成員斷開了，但仍然以為自己是primary"})
	wait(3)
	old.renew(1)

	offers, last := 0, 0.0
	c.now += 4 * time.Second
	for c.now < 36*time.Second {
		if len(next.offers()) > 0 {
			offers++
			last = c.now.Seconds()
		}
		wait(4)
	}
	c.Tell(lang.Text{EN: "all proposals of S2 are lost", ZH: "S2的提案全都丟了"})
	explain.Ask(t, c.Text()+"\n", old.expiry(1), next.expiry(1), next.expiry(2), offers, last)
}
