package confchange

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	pb "insideetcd/ch03-etcdraft/raftpb"
	"insideetcd/ch03-etcdraft/tracker"
)

// cluster is a configuration that tests modify with strings such as "joint v4 r1".
type cluster struct{ Changer }

func newCluster(t testing.TB, steps ...string) *cluster {
	c := &cluster{Changer{Tracker: tracker.MakeProgressTracker(8, 0), LastIndex: 100}}
	for _, step := range steps {
		require.NoError(t, c.change(step), step)
	}
	return c
}

// change applies one step. A step such as "v1 l2 r3 u4" is a simple change, the prefixes "joint" and
// "autoleave" enter a joint configuration, and "leave" leaves it.
func (c *cluster) change(step string) error {
	kind, words, _ := strings.Cut(step, " ")
	var config tracker.Config
	var progress tracker.ProgressMap
	var err error
	switch kind {
	case "leave":
		config, progress, err = c.LeaveJoint()
	case "joint", "autoleave":
		config, progress, err = c.EnterJoint(kind == "autoleave", parse(words)...)
	default:
		config, progress, err = c.Simple(parse(step)...)
	}
	if err == nil {
		c.Tracker.SetMembers(config, progress)
	}
	return err
}

func parse(words string) []pb.ConfChangeSingle {
	ccs, err := pb.ConfChangesFromString(words)
	if err != nil {
		panic(err)
	}
	return ccs
}

// A cluster grows, replaces two members in a single change, and then turns a voter into a learner.
func ExampleChanger() {
	c := newCluster(&testing.T{}, "v1", "v2", "v3")
	for _, step := range []string{"l4", "v4", "joint v5 v6 r2 r3", "leave", "autoleave l1 v2", "leave"} {
		err := c.change(step)
		fmt.Println(step, "→", c.Tracker.Config, err)
	}
	// Output:
	// l4 → voters=(1 2 3) learners=(4) <nil>
	// v4 → voters=(1 2 3 4) <nil>
	// joint v5 v6 r2 r3 → voters=(1 4 5 6)&&(1 2 3 4) <nil>
	// leave → voters=(1 4 5 6) <nil>
	// autoleave l1 v2 → voters=(2 4 5 6)&&(1 4 5 6) learners_next=(1) autoleave <nil>
	// leave → voters=(2 4 5 6) learners=(1) <nil>
}

// An impossible membership change must fail with an error that says why, and must leave the configuration as it
// was.
func TestChangesThatCannotBeMade(t *testing.T) {
	// Each row has the steps that build the cluster, separated by "|", and then the step that must fail. In a
	// step, v1 adds voter 1, l1 makes node 1 a learner, and r1 removes it. A step that starts with "joint"
	// enters a joint configuration, and "leave" leaves it. The trailing "joint" in "v1 joint" is ignored.
	for _, row := range []struct{ name, before, step, want string }{
		{"two voters at once", "v1", "v2 v3", "changing several voters at once requires a joint configuration"},
		{"one voter replaced by another", "v1 joint", "v2 r1",
			"changing several voters at once requires a joint configuration"},
		{"the last voter", "v1", "r1", "the change would leave no voters"},
		{"the last voter becomes a learner", "v1", "l1", "the change would leave no voters"},
		{"a simple change in a joint configuration", "v1 | joint v2", "v3",
			"a simple change must wait until the joint configuration has ended"},
		{"a joint change in a joint configuration", "v1 | joint v2", "joint v3",
			"the previous joint configuration has not ended yet"},
		{"a joint change without voters", "", "joint v1", "a joint configuration needs voters on both sides"},
		{"leave without a joint configuration", "v1", "leave", "there is no joint configuration to leave"},
	} {
		steps := strings.Split(strings.TrimSuffix(row.before, " joint"), " | ")
		if row.before == "" {
			steps = nil
		}
		c := newCluster(t, steps...)
		before := c.Tracker.Config.String()
		require.EqualError(t, c.change(row.step), row.want, row.name)
		require.Equal(t, before, c.Tracker.Config.String(), "%s: a refused change changes nothing", row.name)
	}

	// A change of an unknown type is refused too.
	c := newCluster(t, "v1")
	_, _, err := c.Simple(pb.ConfChangeSingle{Type: 17, NodeID: 2})
	require.EqualError(t, err, "unknown type of configuration change: 17")
}

// The configuration stays the same if a change removes an unknown node (r9), updates a node (u1), or adds an
// existing voter (v1). It also stays the same for node ID 0, which an application uses to refuse a change.
func TestChangesThatChangeNothing(t *testing.T) {
	for _, step := range []string{"r9", "u1", "v1"} {
		c := newCluster(t, "v1", "l2")
		require.NoError(t, c.change(step))
		require.Equal(t, "voters=(1) learners=(2)", c.Tracker.Config.String(), step)
	}
	c := newCluster(t, "v1")
	config, _, err := c.Simple(pb.ConfChangeSingle{Type: pb.ConfChangeRemoveNode, NodeID: 0})
	require.NoError(t, err, "node 0: the application refused the change")
	require.Equal(t, "voters=(1)", config.String())
}

// Node 2 is added as a learner ("l2") when the log ends at index 100, so the leader starts probing there. The
// learner catches up to index 120, and must still be there after its promotion to voter ("v2").
func TestPromotionKeepsTheLearnersProgress(t *testing.T) {
	c := newCluster(t, "v1", "l2")
	require.Equal(t, "StateProbe match=0 next=100 learner", c.Tracker.Progress[2].String(),
		"a new member is sent the next entry")
	c.Tracker.Progress[2].MaybeUpdate(120)
	require.NoError(t, c.change("v2"))
	require.Equal(t, "StateProbe match=120 next=121", c.Tracker.Progress[2].String())
}

// A Changer must not modify its input, because raft also uses it to check whether a change is possible
// before appending that change.
func TestAChangerDoesNotModifyItsTracker(t *testing.T) {
	// The last step enters a joint configuration, which adds voter 4 and makes voter 2 a learner.
	c := newCluster(t, "v1", "v2", "l3", "joint v4 l2")
	before := fmt.Sprint(c.Tracker.Config, c.Tracker.Progress)
	_, _, err := c.LeaveJoint()
	require.NoError(t, err)
	require.Equal(t, before, fmt.Sprint(c.Tracker.Config, c.Tracker.Progress))
}

// Every configuration must survive being saved in a snapshot and restored. In addition, any two quorums
// of successive configurations must have a member in common (Raft §6).
func TestRandomChanges(t *testing.T) {
	for seed := range uint64(300) {
		rnd := rand.New(rand.NewPCG(seed, 3))
		c := newCluster(t, "v1")
		for range 20 {
			before := c.Tracker.Config.Clone()
			step := randomStep(rnd)
			if c.change(step) != nil {
				continue
			}
			at := fmt.Sprintf("seed %d: %s: %s → %s", seed, step, before, c.Tracker.Config)
			require.NoError(t, check(c.Tracker.Config, c.Tracker.Progress), at)
			requireQuorumsMeet(t, before, c.Tracker.Config, at)

			config, progress, err := Restore(c.Changer, c.Tracker.ConfState())
			require.NoError(t, err, at)
			require.Equal(t, c.Tracker.Config.String(), config.String(), at)
			require.Equal(t, ids(c.Tracker.Progress), ids(progress), at)
		}
	}
}

func randomStep(rnd *rand.Rand) string {
	words := make([]string, 1+rnd.IntN(3))
	for i := range words {
		words[i] = fmt.Sprintf("%c%d", "vvlru"[rnd.IntN(5)], 1+rnd.IntN(5))
	}
	return []string{"", "joint ", "autoleave ", "leave "}[rnd.IntN(4)] + strings.Join(words, " ")
}

// requireQuorumsMeet tries every way of splitting the members in two, and fails if one part is a quorum
// of a while the other is a quorum of b.
func requireQuorumsMeet(t *testing.T, a, b tracker.Config, at string) {
	const members = 5
	votes := func(set int) map[uint64]bool {
		v := map[uint64]bool{}
		for id := range uint64(members) {
			v[id+1] = set&(1<<id) != 0
		}
		return v
	}
	for set := range 1 << members {
		rest := 1<<members - 1 - set
		both := a.Voters.VoteResult(votes(set)).String() + " " + b.Voters.VoteResult(votes(rest)).String()
		require.NotEqual(t, "VoteWon VoteWon", both, "there could be two leaders: %b and %b; %s", set, rest, at)
	}
}

func ids(m tracker.ProgressMap) []uint64 { return slices.Sorted(maps.Keys(m)) }

// Restore must refuse a configuration that breaks an invariant. C1 forbids a node to be both voter and learner,
// C2 requires LearnersNext to be outgoing voters, and C3 allows AutoLeave only in a joint configuration. A joint
// configuration also needs incoming voters, and no node may have the ID 0.
func TestSnapshotsWithImpossibleMembersAreRefused(t *testing.T) {
	for want, cs := range map[string]pb.ConfState{
		"invariant C1": {Voters: []uint64{1}, Learners: []uint64{1}},
		"invariant C2": {Voters: []uint64{1}, LearnersNext: []uint64{2}},
		"invariant C3": {Voters: []uint64{1}, AutoLeave: true},
		"needs voters": {VotersOutgoing: []uint64{1}},
		"the ID 0":     {Voters: []uint64{0, 1}},
	} {
		_, _, err := Restore(newCluster(t).Changer, cs)
		require.ErrorContains(t, err, want)
	}
}
