package reconfig

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"insideetcd/ch01-intro/ids"
	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch07-server/membership"
	"insideetcd/labs/internal/seeds"
)

var refusedLabel = lang.Text{EN: "the change is refused", ZH: "變更被拒絕"}

// TestRandomChanges is the lab's checkpoint. It makes random changes, and decides whether each one should be
// valid by looking at the members that it would result in.
func TestRandomChanges(t *testing.T) {
	// The seeds earn no points unless the lab's central rules hold, so check those first.
	TestWhenAVoterMayBeRemoved(t)
	TestWhenAVoterMayBeAdded(t)
	TestWhenALearnerMayBePromoted(t)
	TestWhichIDsAreValid(t)
	TestAURLBelongsToOneMember(t)
	TestEachChangeIsApplied(t)
	TestARemovalIsRecordedInMemoryAndBothStores(t)

	seeds.Each(20, 10, func(seed uint64, _ int) {
		c := clusterOf(t, "VVV")
		rnd := rand.New(rand.NewPCG(seed, 72))
		c.Tell("%s", seeds.Replay(seed))
		for range 40 {
			id := ids.ID(1 + rnd.IntN(7))
			if m := c.Member(id); m != nil && !m.IsStarted() && rnd.IntN(2) == 0 {
				c.Tell(lang.Text{EN: "member %s starts", ZH: "成員%s啟動"}, id)
				c.start(id)
			}

			ch, after, possible := c.draw(rnd, id)
			valid := possible && consistent(after)
			expect(c, ruleInvariants, refusedLabel, !valid, c.validate(ch) != nil)
			if !valid {
				continue
			}

			expect(c, ruleApply, errorLabel, nil, c.apply(ch))
			if rnd.IntN(3) == 0 {
				c.restart()
			}
			expect(c, ruleApply, membersLabel, show(after...), show(c.Members()...))
			c.Tell(lang.Text{EN: "members: %s", ZH: "成員列表：%s"}, show(after...))
		}
	})
}

// draw returns a random change to the member with the given ID, and the members that would result. It also
// reports whether that kind of change is possible for the ID. For example, only a learner can be promoted.
func (c *cluster) draw(rnd *rand.Rand, id ids.ID) (ch change, after []*membership.Member, possible bool) {
	m := c.Member(id)
	url := fmt.Sprint("u", rnd.IntN(10))
	after = slices.DeleteFunc(c.Members(), func(other *membership.Member) bool { return other.ID == id })

	switch kind := rnd.IntN(6); {
	case kind == 0:
		if m != nil && !m.IsLearner {
			c.Tell("CheckRemoveVotingMember(%s)", id)
			expect(c, ruleMajority, refusedLabel, !canCommit(after), c.CheckRemoveVotingMember(id) != nil)
		}
		return remove(id), after, m != nil
	case kind == 1 || m == nil:
		possible = m == nil && !c.IsIDRemoved(id)
		m = voter(id, url)
		m.IsLearner = rnd.IntN(2) == 0
		ch = add(m)
	case kind < 4:
		ch, possible = promote(id), m.IsLearner
		m.IsLearner = false
	default:
		ch, possible = update(c.proposeURLs(id, url)), true
		m.PeerURLs = []string{url}
	}

	after = append(after, m)
	slices.SortFunc(after, func(a, b *membership.Member) int { return int(a.ID) - int(b.ID) })
	return ch, after, possible
}

// consistent reports whether all members have different URLs and at most one of them is a learner.
func consistent(members []*membership.Member) bool {
	for i, a := range members {
		for _, b := range members[:i] {
			if a.PeerURLs[0] == b.PeerURLs[0] || a.IsLearner && b.IsLearner {
				return false
			}
		}
	}
	return true
}

// canCommit reports whether a majority of the voters have started.
func canCommit(members []*membership.Member) bool {
	started := map[bool]int{}
	for _, m := range members {
		if !m.IsLearner {
			started[m.IsStarted()]++
		}
	}
	return started[true] > started[false]
}
