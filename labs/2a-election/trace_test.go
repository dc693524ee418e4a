package election

import (
	"slices"
	"strings"
	"testing"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch01-intro/support/trace"
	"insideetcd/ch02-raft/paper"
	"insideetcd/ch02-raft/sim"
	"insideetcd/ch02-raft/sim/paperengine"
	"insideetcd/labs/internal/clusters"
	"insideetcd/labs/internal/explain"
	"insideetcd/labs/internal/seeds"
	"insideetcd/labs/internal/servers"

	"github.com/stretchr/testify/require"
)

// TestTrace prints the trace that the lab's questions are about. In the first part, the first leader of five
// servers crashes and restarts. In the second, a single server is asked for its vote. The last line of the
// output holds the answers.
func TestTrace(t *testing.T) {
	c := sim.Case{Engine: "paper", Nodes: 5, Seed: seeds.Own(), Rates: sim.Rates{
		Ticks: 120, ElectionTicks: shortest, HeartbeatTicks: 3, TimeoutTicks: 20,
		DelayMin: 500, DelayMax: 9000, Loss: 100,
	}}
	// The action names no node, so it hits whichever server is the leader at that time.
	c.Actions = []sim.Action{{At: 60 * sim.Tick, Kind: sim.Crash, For: 30 * sim.Tick}}

	var events trace.Log
	result, err := sim.Run(paperengine.Engine{}, c, sim.To(&events))
	require.NoError(t, err)
	require.Nil(t, result.Failure)

	answers, story := explainElections(events)
	var out strings.Builder
	require.NoError(t, trace.Narrate(&out, story))

	votes, requests := askOneVoter(t)
	format := lang.Text{EN: "%s\nanother cluster:\n%s", ZH: "%s\n另一個叢集：\n%s"}
	text := explain.Sprintf(format, clusters.Legend()+out.String(), requests)
	explain.Ask(t, text, append(answers, votes...)...)
}

// askOneVoter sends vote requests to one server, and returns a story that shows the requests without their
// replies. In each term, the first candidate's log is out of date, and two other candidates could get the vote.
// The answers are the server's vote in each term, followed by the number of requests that it granted.
func askOneVoter(t *testing.T) (answers []any, story string) {
	rnd, grants := seeds.Trace(21), 0
	s := servers.Start(explain.Silent(t), nil, 7, servers.WithLog(1, 1, 3, 3))
	for term := uint64(5); term <= 6; term++ {
		logs := []paper.RequestVote{
			{LastLogIndex: 5 + rnd.Uint64N(4), LastLogTerm: 2}, {LastLogIndex: 3, LastLogTerm: 3},
			{LastLogIndex: 4 + rnd.Uint64N(2), LastLogTerm: 3}, {LastLogIndex: 3, LastLogTerm: 4},
		}

		ids := rnd.Perm(6)
		for _, i := range slices.Concat([]int{rnd.IntN(2)}, rnd.Perm(4), rnd.Perm(4)[:2]) {
			m := paper.Message{From: 2 + uint64(ids[i]), To: 1, Term: term, Body: &logs[i]}
			s.Tell(lang.Text{
				EN: "server %d sends %v (term %d) %v",
				ZH: "節點%d發來%v（任期%d）%v",
			}, m.From, m.Body.Kind(), term, m.Body)
			s.Step(m)
			if s.Output().SendAfterSave[0].Body.(*paper.RequestVoteReply).VoteGranted {
				grants++
			}
		}
		answers = append(answers, s.Status().VotedFor)
	}
	return append(answers, grants), s.Text()
}

// explainElections returns the answers to the first two questions in lab.json, and the events that concern
// elections.
func explainElections(events []trace.Event) (answers []any, story []trace.Event) {
	var leader uint64
	// votes maps a term and a candidate to the servers that voted for the candidate in that term.
	votes := map[[2]uint64][]uint64{}
	forFirst := 0
	for _, e := range events {
		switch e.Kind {
		case trace.Term:
			if id := [2]uint64{e.Term, e.Peer}; e.Peer != 0 && !slices.Contains(votes[id], e.Node) {
				votes[id] = append(votes[id], e.Node)
			}
		case trace.Role:
			if e.Text == "leader" && leader == 0 {
				leader, forFirst = e.Node, len(votes[[2]uint64{e.Term, e.Node}])
			}
		case trace.Run, trace.Crash, trace.Start, trace.Fault:
		case trace.Send, trace.Deliver, trace.Drop:
			if !strings.HasPrefix(e.Msg, "RequestVote") {
				continue
			}
		default:
			continue
		}
		if e.Kind != trace.Send {
			story = append(story, e)
		}
	}
	return []any{leader, forFirst}, story
}
