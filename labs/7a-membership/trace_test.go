package reconfig

import (
	"strings"
	"testing"

	"insideetcd/ch01-intro/ids"
	"insideetcd/ch01-intro/support/lang"
	"insideetcd/labs/internal/explain"
	"insideetcd/labs/internal/seeds"

	"github.com/stretchr/testify/require"
)

// TestTrace prints the trace that this lab's questions are about. The committed changes conflict with each
// other, so their order decides which ones take effect. In every order, at least two of them are refused.
func TestTrace(t *testing.T) {
	rnd := seeds.Trace(72)
	c := clusterOf(explain.Silent(t), "VVL"+strings.Repeat("V", 1+rnd.IntN(3)))
	log := []change{
		remove(2), add(voter(2, "u0")), add(voter(7, "u2")), promote(3),
		add(learner(8, "u8")), add(voter(9, "u9")), update(voter(1, "u9")),
	}
	rnd.Shuffle(len(log), func(i, j int) { log[i], log[j] = log[j], log[i] })

	trace := c.Branch()
	var refused []int
	for i, ch := range log {
		trace.Tell(lang.Text{EN: "committed entry %d: %s", ZH: "已提交的條目%d：%s"}, i+1, ch.text)
		if c.validate(ch) != nil {
			refused = append(refused, i+1)
		} else {
			require.NoError(t, c.apply(ch))
		}
	}

	voters, more := len(c.VotingMembers()), 0
	urls := c.Member(1).PeerURLs
	for ; c.CheckAddVotingMember() == nil && more < 10; more++ {
		c.AddMember(voter(ids.ID(100 + more)))
	}
	explain.Ask(t, trace.Text(), len(refused), refused[len(refused)-1], urls[0], voters, more)
}
