package reconfig

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"insideetcd/ch01-intro/ids"
	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch07-server/membership"
	"insideetcd/labs/internal/seeds"
)

// The numbers of the variant, see README.md. An assignment replaces the zeros.
var mostVoters = 0
var mostURLs = 0

func TestLimitsOfACluster(t *testing.T) {
	const newID ids.ID = 0x99
	seeds.Drawn(func(rnd *rand.Rand) {
		for over := range 2 { // the change reaches the limit, or exceeds it
			limited := func(c *cluster, changes ...change) {
				for _, ch := range changes {
					expect(c, ruleLimits, lang.Text{EN: "it is refused", ZH: "被拒絕"}, over > 0 && mostVoters > 0, c.validate(ch) != nil)
				}
			}
			unstarted := 1 + rnd.IntN(3)
			voters := strings.Repeat("V", cmp.Or(mostVoters, 9)-1+over-unstarted) + strings.Repeat("v", unstarted)
			c := clusterOf(t, "L"+voters+"x")
			limited(c, add(voter(newID, "u99")), promote(1))
			c.judges(ruleLimits, nil, remove(2), update(voter(2, "u99")))
			c.judges(ruleLimits, membership.ErrMemberNotLearner, promote(2))
			c.judges(ruleLimits, membership.ErrPeerURLexists, add(voter(newID, "u1")))
			clusterOf(t, voters).judges(ruleLimits, nil, add(learner(newID, "u99")))

			var urls []string
			for i := range cmp.Or(mostURLs, 3) + over {
				urls = append(urls, fmt.Sprint("w", i))
			}
			c = clusterOf(t, "VV")
			limited(c, add(voter(3, urls...)), add(learner(3, urls...)), update(voter(1, urls...)))
			c.judges(ruleLimits, membership.ErrPeerURLexists, update(voter(1, append(urls, "u2")...)))
			clusterOf(t, "VL").judges(ruleLimits, membership.ErrTooManyLearners, add(learner(3, urls...)))
		}
	})
}
