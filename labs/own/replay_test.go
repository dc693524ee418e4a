package main

import (
	"bytes"
	"fmt"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch01-intro/support/testenv"
	"insideetcd/ch02-raft/sim"
	"insideetcd/ch02-raft/sim/record"
	"insideetcd/final/course/planted"
	"insideetcd/labs/internal/judge"
	"insideetcd/labs/internal/track"
)

// A clusterState is what a failure report and its replay must agree on.
type clusterState struct {
	Nodes []nodeState
	Cuts  [][2]uint64
}

type nodeState struct {
	Role string // "down" if the node is not running
	Term string
}

var statusLine = regexp.MustCompile(`^status ([a-z-]+), term (\d+)`)

// reportedState reads a failure report as a student would, and returns the state of the cluster at its end.
func reportedState(f *track.Failure) clusterState {
	state := clusterState{Nodes: make([]nodeState, f.Nodes)}
	for _, step := range f.Story {
		for _, line := range step.Lines {
			status := statusLine.FindStringSubmatch(line)
			switch {
			case status != nil:
				state.Nodes[step.Node-1] = nodeState{status[1], status[2]}
			case line == "power failure", strings.HasPrefix(line, track.LogMark+"panic: "):
				state.Nodes[step.Node-1].Role = sim.Down
			case line == "All links are open.":
				state.Cuts = nil
			case line == "All links are cut.", strings.HasPrefix(line, "Only these links are open: "):
				state.Cuts = linksNotIn(line, uint64(f.Nodes))
			}
		}
	}
	return state
}

// linksNotIn returns the links that a line such as "S1↔S2 S3→S1" does not mention.
func linksNotIn(line string, nodes uint64) (links [][2]uint64) {
	for from := uint64(1); from <= nodes; from++ {
		for to := uint64(1); to <= nodes; to++ {
			mention := regexp.MustCompile(fmt.Sprintf("S%d[↔→]S%d|S%[2]d↔S%[1]d", from, to))
			if from != to && !mention.MatchString(line) {
				links = append(links, [2]uint64{from, to})
			}
		}
	}
	return links
}

func drawnState(step record.Step) clusterState {
	state := clusterState{Cuts: step.Cuts}
	for _, n := range step.Nodes {
		state.Nodes = append(state.Nodes, nodeState{n.Role, fmt.Sprint(n.Term)})
	}
	return state
}

// The mistakes fail in different ways: the simulator finds a violation, the judge finds one while a node is handling an
// event, the judge gives up waiting, or the node exits. In each case, the judge's script has more faults to come.
func TestAReplayEndsInTheStateThatTheTerminalReports(t *testing.T) {
	testenv.Long(t)
	mistakes, err := planted.ByID(os.DirFS(clone))
	require.NoError(t, err)
	mistakes["panics"] = planted.Bug{
		Package: "labs/own/reference", File: "main.go",
		Find: "s.raft.Tick()", Replace: `s.raft.Tick(); if s.Status().Term > 1 { panic("a second term") }`,
	}
	mistakes["rejects-puts"] = planted.Bug{
		Package: "labs/own/node", File: "model.go",
		Find: "return ResponseOf(s.Do(r.Message()))",
		Replace: `if r.Op == "put" && s.Rev() > 3 { return Response{Error: LeaseExists} }
			return ResponseOf(s.Do(r.Message()))`,
	}
	mistakes["cannot-restart"] = planted.Bug{
		Package: "labs/own/reference", File: "main.go",
		Find:    "func start(cfg node.Start) node.Node {",
		Replace: `func start(cfg node.Start) node.Node { if len(cfg.Files) > 0 { panic("old files") }`,
	}

	for _, c := range []struct {
		mistake string
		stage   int
		checks  []string
	}{
		{"own-votes-twice", 2, []string{"chaos"}},
		{"own-fixed-timeout", 2, []string{"failover"}},
		{"panics", 2, []string{"failover", "chaos"}},
		{"ch02-majority-of-even-sizes", 2, []string{"chaos"}},
		{"own-no-sync", 4, []string{"restart"}},
		{"cannot-restart", 4, []string{"restart"}},
		{"rejects-puts", 4, []string{"restart"}},
		{"ch01-compacted-revision-unreadable", 1, []string{"past"}},
		{"own-lease-ends-at-a-restart", 7, []string{"renewals"}},
	} {
		program := build(t, classicBug{Bug: mistakes[c.mistake]})
		for _, check := range c.checks {
			t.Run(c.mistake+"/"+check, func(t *testing.T) {
				f, replay := checkReplay(t, program, track.Trial{Stage: c.stage, Check: check, Seed: 1})
				assert.Empty(t, gaps(replay), "the run is short enough to be replayed in full")
				assert.Equal(t, reportedDiskEvents(f), drawnDiskEvents(replay))
			})
		}
	}
}

// A follower acknowledges entries that a crash then takes from it, and its leader never sends them again. The judge
// waits for thousands of heartbeats before it gives up, and they must not crowd the crash out of the replay.
func TestAReplayOfAStuckClusterShowsTheCause(t *testing.T) {
	testenv.Long(t)
	mistakes, err := planted.ByID(os.DirFS(clone))
	require.NoError(t, err)
	manyHeartbeats := planted.Bug{
		Package: "labs/own/reference", File: "main.go",
		Find: "s.raft.Tick()", Replace: `s.raft.Tick(); for range 5 { if s.Status().Role == "leader" { s.raft.Tick() } }`,
	}
	program := build(t, classicBug{Bug: mistakes["ch02-reply-before-save"]}, classicBug{Bug: manyHeartbeats})

	f, replay := checkReplay(t, program, track.Trial{Stage: 4, Check: "chaos", Seed: 3})
	require.Equal(t, "liveness", f.Rule)
	hasCrash := slices.ContainsFunc(replay.Texts, func(text lang.Text) bool { return strings.Contains(text.EN, "crashes") })
	assert.True(t, hasCrash)
	assert.Equal(t, reportedDiskEvents(f), drawnDiskEvents(replay))

	gap := replay.Start - 1
	require.Equal(t, []int{gap}, gaps(replay))
	assert.Equal(t, replay.Steps[gap-1].Nodes, replay.Steps[replay.Start].Nodes, "no change may be left out")
	for _, m := range replay.Messages {
		assert.False(t, m.Sent < gap && m.Ended == 0, "message %d would be drawn in flight at the failure", m.Seq)
	}
}

// The judge finds that the files keep growing only after many puts, and the duplicate messages make that a long run.
func TestAReplayOfALongRunSaysThatItsBeginningIsMissing(t *testing.T) {
	testenv.Long(t)
	mistakes, err := planted.ByID(os.DirFS(clone))
	require.NoError(t, err)
	sendsCopies := planted.Bug{
		Package: "labs/own/reference", File: "main.go",
		Find: "node.Send(", Replace: "for range 3 { node.Send(int(m.To), envelope[paper.Body]{Type: m.Body.Kind().String(), Term: m.Term, Body: m.Body}) }; node.Send(",
	}
	program := build(t, classicBug{Bug: mistakes["own-snapshot-keeps-all-versions"]}, classicBug{Bug: sendsCopies})

	_, replay := checkReplay(t, program, track.Trial{Stage: 5, Check: "bounded", Seed: 1})
	assert.Equal(t, []int{0}, gaps(replay), "the replay has %d steps", len(replay.Steps))
}

// checkReplay runs a check that program must fail, and compares the replay with the failure report. It returns both.
func checkReplay(t *testing.T, program string, trial track.Trial) (*track.Failure, record.Recording) {
	trial.Runs, trial.Workers, trial.Shrink = 160, 2, true
	trial.Launch = func(string) (*exec.Cmd, error) {
		return exec.Command(program, fmt.Sprint("-early=", trial.Stage < 6)), nil
	}
	v, err := judge.Judge{}.Try(t.Context(), trial)
	require.NoError(t, err)
	require.NotNil(t, v.Failure)
	replay, err := record.Read(bytes.NewReader(v.Failure.Recording))
	require.NoError(t, err)

	require.Equal(t, len(replay.Steps)-1, replay.Start)
	last := replay.Steps[replay.Start]
	assert.Equal(t, reportedState(v.Failure), drawnState(last))
	firstLine, _, _ := strings.Cut(v.Failure.Detail, "\n")
	story := replay.Texts[last.Story]
	assert.Contains(t, story.EN, firstLine)
	assert.NotRegexp(t, `[.。];`, story.EN+story.ZH)
	checkCaptions(t, replay)
	checkResponses(t, v.Failure, replay)
	return v.Failure, replay
}

// gaps returns the steps at which a replay says that it leaves something out.
func gaps(replay record.Recording) (steps []int) {
	for i, step := range replay.Steps {
		if strings.Contains(replay.Texts[step.Sentence].EN, "leaves out") {
			steps = append(steps, i)
		}
	}
	return steps
}

// reportedDiskEvents returns the starts and the completed syncs in a failure report, as in "S1 synced 3".
func reportedDiskEvents(f *track.Failure) (events []string) {
	for _, step := range f.Story {
		if strings.HasPrefix(step.Lines[0], "start ") {
			events = append(events, fmt.Sprintf("S%d starts", step.Node))
		} else if strings.HasPrefix(step.Lines[0], "synced ") {
			events = append(events, fmt.Sprintf("S%d %s", step.Node, step.Lines[0]))
		}
	}
	return events
}

var diskEvent = regexp.MustCompile(`^S\d (starts|synced \d+)$`)

// drawnDiskEvents is like reportedDiskEvents, but reads a replay.
func drawnDiskEvents(replay record.Recording) (events []string) {
	for _, step := range replay.Steps {
		for _, line := range step.Lines {
			if diskEvent.MatchString(line) {
				events = append(events, line)
			}
		}
	}
	return events
}

var respondLine = regexp.MustCompile(`^respond {"id":(\d+)(?:,"error":"(\w+)")?(?:,"revision":(\d+))?`)

// checkResponses checks that the client's box shows the same response to each request as the failure report does. For
// a watch, that is its first response.
func checkResponses(t *testing.T, f *track.Failure, replay record.Recording) {
	type response struct{ err, revision string }
	reported := map[string]response{}
	for _, step := range f.Story {
		for _, line := range step.Lines {
			if match := respondLine.FindStringSubmatch(line); match != nil {
				if _, isKnown := reported[match[1]]; !isKnown {
					reported[match[1]] = response{err: match[2], revision: match[3]}
				}
			}
		}
	}

	for i, step := range replay.Steps {
		for _, request := range step.Requests {
			want, hasResponse := reported[fmt.Sprint(request.ID)]
			where := fmt.Sprintf("step %d: %+v", i, request)
			switch {
			case request.Outcome == "waiting":
				require.False(t, i == replay.Start && hasResponse, where)
			case request.Outcome == "unknown": // the client has given up, or the node has crashed
			case !hasResponse:
				require.Fail(t, "the report has no such response", where)
			case want.err != "":
				require.Equal(t, want.err, request.Response, where)
			case want.revision == "" || strings.HasPrefix(request.Command, "put "):
				require.Equal(t, "ok", request.Response, where)
			default:
				require.Equal(t, "revision "+want.revision, request.Response, where)
			}
		}
	}
}

// checkCaptions checks that each step's sentence about a crash or a restart agrees with the picture, and that only the
// last step shows a failure.
func checkCaptions(t *testing.T, replay record.Recording) {
	for i, step := range replay.Steps[:replay.Start] {
		sentence := replay.Texts[step.Sentence].EN
		require.Zero(t, step.Broken, "step %d: %s", i, sentence)
		if strings.Contains(sentence, "crashes") {
			require.Equal(t, sim.Down, step.Nodes[step.Subject-1].Role, "step %d: %s", i, sentence)
		}
		if strings.Contains(sentence, "restarts") {
			require.NotZero(t, i, sentence)
			require.Equal(t, sim.Down, replay.Steps[i-1].Nodes[step.Subject-1].Role, "step %d: %s", i, sentence)
		}
	}
}

// The followers ignore heartbeats, so they depose one leader after another. The first of those elections is the failure.
func TestANeedlessElectionFailsTheRunImmediately(t *testing.T) {
	testenv.Long(t)
	bug := planted.Bug{Package: "ch02-raft/paper", File: "append.go", Find: "s.resetElectionTimer()", Replace: ""}
	f := try(t, build(t, classicBug{Bug: bug}), 2, track.Check{Name: "calm", Runs: 1})
	require.NotNil(t, f)
	assert.Contains(t, f.Detail, "leadership of term 1")
	for _, node := range reportedState(f).Nodes {
		assert.Contains(t, []string{"1", "2"}, node.Term)
	}
}

// The judge delivers some messages late, or twice. A replay that did not say so would show a message arriving after it
// was lost.
func TestAReplaySaysThatAMessageIsOld(t *testing.T) {
	testenv.Long(t)
	mistakes, err := planted.ByID(os.DirFS(clone))
	require.NoError(t, err)
	mistakes["counts-a-copy"] = planted.Bug{
		Package: "ch02-raft/paper", File: "election.go",
		Find:    "s.peer(m.From).voteGranted = true",
		Replace: "if s.peer(m.From).voteGranted { s.becomeLeader(); return }; s.peer(m.From).voteGranted = true",
	}

	for _, c := range []struct {
		mistake string
		seed    uint64
	}{
		{"own-old-votes-count", 1},
		{"own-old-votes-count", 1001}, // The old message arrives in the step that fails.
		{"counts-a-copy", 1},
	} {
		program := build(t, classicBug{Bug: mistakes[c.mistake]})
		_, replay := checkReplay(t, program, track.Trial{Stage: 2, Check: "chaos", Seed: c.seed})

		var want, got []string
		for i, step := range replay.Steps {
			caption := replay.Texts[step.Sentence].EN + replay.Texts[step.Story].EN
			if match := oldMessage.FindStringSubmatch(caption); match != nil {
				got = append(got, fmt.Sprintf("step %d, term %s", i, match[1]))
			}

			// A message that is not old ends its flight in the step in which it arrives.
			isNew := slices.ContainsFunc(replay.Messages, func(m record.Message) bool { return m.Ended == i && !m.Lost })
			for _, line := range step.Lines {
				match := arrival.FindStringSubmatch(line)
				if match == nil {
					continue
				}
				if !isNew {
					want = append(want, fmt.Sprintf("step %d, term %s", i, match[1]))
				}
				isNew = false
			}
		}
		assert.NotEmpty(t, want, c)
		assert.Equal(t, want, got, c)
	}
}

var (
	oldMessage = regexp.MustCompile(`An old message from term (\d+) arrives`)
	arrival    = regexp.MustCompile(`^S\d → S\d .*?term (\d+)`)
)

// The judge pads some values to more than 1,000 bytes, which would not fit into a heading.
func TestAReplayShortensALongValue(t *testing.T) {
	testenv.Long(t)
	mistakes, err := planted.ByID(os.DirFS(clone))
	require.NoError(t, err)
	program := build(t, classicBug{Bug: mistakes["own-no-checksum"]})

	_, replay := checkReplay(t, program, track.Trial{Stage: 4, Check: "chaos", Seed: 1})
	var padded []string
	for _, step := range replay.Steps {
		if sentence := replay.Texts[step.Sentence].EN; strings.Contains(sentence, "....") {
			padded = append(padded, sentence)
		}
	}
	require.NotEmpty(t, padded)
	for _, sentence := range padded {
		assert.Less(t, len(sentence), 120, sentence)
	}
}
