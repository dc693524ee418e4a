package paper

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/require"
)

// Visualizers show which rule a server is following, so each rule needs a unique name. Apart from a few
// optional ones, each rule must also fire at least once in these short runs.
func TestEveryRuleHasANameAndFires(t *testing.T) {
	names := map[string]bool{}
	for _, r := range Rules() {
		require.NotEmpty(t, r.Box, r.Name)
		require.NotEmpty(t, r.Section, r.Name)
		require.NotEmpty(t, r.Text, r.Name)
		require.False(t, names[r.Name], "%s twice", r.Name)
		names[r.Name] = true
	}
	require.Equal(t, "RequestVote receiver 2", RuleRequestVote2.String())

	fired := map[Rule]bool{}
	watch := func(c *cluster) {
		for r := range c.rules {
			fired[r] = true
		}
	}
	// The first run covers pre-votes, leases, a leadership transfer and a leader that loses its majority.
	c := newCluster(t, 3, withPreVote, withLease)
	c.Tick(60)
	leader := c.OneLeader()
	c.Propose(leader, "a")
	c.Read(leader, 1)
	other := leader%3 + 1
	c.servers[other].startElection(false) // it skips the pre-vote, and the others ignore it
	c.Tick(30)
	c.servers[c.OneLeader()].Transfer(c.OneLeader()%3 + 1)
	c.Tick(4)
	c.Isolate(c.OneLeader())
	c.Tick(60)
	watch(c)

	// The second run covers a read, conflicting entries, a snapshot and requests from an old term.
	c = newCluster(t, 3)
	c.Elect(1)
	c.Read(1, 1)
	c.Isolate(1)
	c.Propose(1, "lost")
	c.Elect(2)
	c.Propose(2, "a")
	c.Heal()
	c.Tick(4)
	c.Isolate(3)
	c.Fill(2, 1, 5)
	require.NoError(t, c.servers[2].Compact(4, nil))
	c.Tick(30)
	for _, body := range []Body{
		&AppendEntries{}, &RequestVote{}, &InstallSnapshot{Snapshot: Snapshot{Index: 1, Term: 1}},
	} {
		c.Ask(Message{From: 1, To: 2, Term: 1, Body: body})
	}
	c.Heal()
	c.Tick(60)
	watch(c)

	// The third run covers a snapshot of known entries, and a candidate that hears from a leader.
	c = newCluster(t, 3)
	c.Logs(1, 1, 1)
	c.Ask(Message{From: 2, To: 1, Term: 2, Body: &InstallSnapshot{Snapshot: Snapshot{Index: 1, Term: 1}}})
	c.hold = func(m Message) bool { return true }
	c.Campaign(2)
	c.hold = nil
	c.Ask(Message{From: 3, To: 2, Term: c.servers[2].currentTerm, Body: &AppendEntries{}})
	c.Tick(1)
	watch(c)
	// No lab asks for these rules.
	optional := []Rule{RuleRequestVote2Voted, RuleRequestVote2OldLog, RuleLeaders4OldTerm, RulePreVote2Refused}
	for r := range rules {
		require.True(t, fired[r] || slices.Contains(optional, r), "%v is never used", r)
	}
}
