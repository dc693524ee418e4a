package judge

import (
	"bufio"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"os/exec"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"insideetcd/ch01-intro/model"
	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch02-raft/sim/record"
	"insideetcd/labs/internal/track"
	"insideetcd/labs/own/node"
)

// A misbehavior describes a faulty node, and what the judge should report about it. The node is this test
// binary, which calls the function at for every event. Correct nodes and their planted bugs are tested in
// labs/own.
type misbehavior struct {
	check      string
	rule, told string
	at         func(e node.Event, start node.Start)
}

var store = model.New()

// serve is a correct node for stage 1.
func serve(e node.Event) {
	if e.Request != nil {
		r := node.Execute(store, *e.Request)
		r.ID = e.Request.ID
		say("respond", r)
	}
}

func say(effect string, value any) { fmt.Printf(`{%q:%s}`+"\n", effect, toJSON(value)) }

func writes(line string) func(node.Event, node.Start) {
	return func(node.Event, node.Start) { fmt.Println(line) }
}

func floods(w io.Writer) func(node.Event, node.Start) {
	return func(node.Event, node.Start) {
		for text := []byte(strings.Repeat("x", 1<<20)); ; {
			w.Write(text)
		}
	}
}

var misbehaviors = map[string]misbehavior{
	"prints":        {"1/put", "the protocol", `"hello", which is not a JSON object`, writes("hello")},
	"misspells":     {"1/put", "the protocol", `unknown field "revison"`, writes(`{"respond":{"id":1,"revison":2}}`)},
	"two in a line": {"1/put", "the protocol", "exactly one effect", writes(`{"done":true}{"done":true}`)},
	"no request":    {"1/put", "the protocol", `{"id":99}, but this process received no request`, writes(`{"respond":{"id":99}}`)},
	"no peer":       {"2/calm", "the protocol", "one of the peers", writes(`{"send":{"to":9,"body":1}}`)},
	"leaves its dir": {
		"1/put", "the protocol", "a file name may contain only", writes(`{"disk":{"op":"remove","file":"../x"}}`),
	},
	"a huge file":   {"1/put", "the protocol", "beyond the capacity of the disk", writes(`{"disk":{"op":"truncate","file":"x","offset":1000000000000}}`)},
	"a huge term":   {"2/calm", "bounds", "above 100000", writes(`{"status":{"role":"follower","term":1000000000000}}`)},
	"elects itself": {"2/calm", "majority", "heard from 0", writes(`{"status":{"role":"leader","term":1}}`)},
	"commits alone": {"2/calm", "majority", "only these logs", writes(`{"status":{"role":"follower","term":1,"commit":1,"terms":[1]}}`)},
	"no status":     {"2/calm", "the protocol", "no status", func(node.Event, node.Start) {}},
	"unknown error": {"1/put", "the protocol", "Have you implemented it yet?", func(e node.Event, _ node.Start) {
		if e.Request != nil {
			say("respond", node.Response{ID: e.Request.ID, Error: "todo"})
		}
	}},
	"is silent":   {"1/put", "liveness", "still waiting for the result", func(node.Event, node.Start) {}},
	"huge output": {"1/put", "the protocol", "more than 2 MiB", floods(os.Stdout)},
	"huge log":    {"1/put", "bounds", "more than 64 MiB", floods(os.Stderr)},
	"exits":       {"1/put", "the protocol", "exit status 3", func(node.Event, node.Start) { os.Exit(3) }},
	"half a line": {"1/put", "the protocol", `"{\"do", but did not finish`, func(node.Event, node.Start) { fmt.Print(`{"do`); os.Exit(0) }},
	"responds twice": {"1/put", "the protocol", "already responded to that request", func(e node.Event, _ node.Start) {
		serve(e)
		serve(e)
	}},
	"a real file": {"1/put", "the protocol", `the real file "state"`, func(e node.Event, _ node.Start) {
		serve(e)
		os.WriteFile("state", nil, 0o600)
	}},
	"many large files": {"1/put", "the protocol", "which holds 16 MiB, rejected", func(node.Event, node.Start) {
		for i := range 900 {
			say("disk", node.FileOp{Op: "truncate", File: fmt.Sprint("f", i), Offset: 8 << 20})
		}
	}},
	"a wild revision": {"1/put", "the protocol", "cannot exist", writes(`{"respond":{"id":1,"revision":-10,"events":[{"key":"a","mod":-5}]}}`)},
	"holes": {"1/put", "bounds", "more than 64 MiB", func(node.Event, node.Start) {
		say("disk", node.FileOp{Op: "truncate", File: "f", Offset: 8 << 20})
		say("disk", node.FileOp{Op: "truncate", File: "f"})
	}},
	"always leads": {"2/failover", "liveness", "do not agree on a leader", func(e node.Event, start node.Start) {
		if e.Start != nil {
			say("status", node.Status{Role: "follower", Term: 1, Leader: 1})
		} else if e.Tick && start.ID != 1 {
			say("send", node.Message{To: 1, Body: json.RawMessage("1")})
		} else if e.Message != nil && e.Message.From > len(start.Peers) {
			say("status", node.Status{Role: "leader", Term: 1, Leader: 1})
		}
	}},
	"echoes": {"2/calm", "bounds", "messages are in flight", func(_ node.Event, start node.Start) {
		say("status", node.Status{Role: "follower"})
		for range 50 {
			say("send", node.Message{To: start.Peers[0], Body: json.RawMessage("1")})
		}
	}},
	// This node reports statuses as if the cluster agreed, but each node has a store of its own.
	"lies": {"3/agree", "linearizability", "", func(e node.Event, start node.Start) {
		serve(e)
		say("status", node.Status{Role: "follower", Term: 1, Leader: 1})
	}},
}

// others holds the nodes that have tests of their own.
var others = map[string]func(node.Event, node.Start){
	"syncs": writes(`{"disk":{"op":"sync","file":"f"}}`),
	"hangs": func(node.Event, node.Start) { time.Sleep(time.Hour) },
	"differs": func(e node.Event, _ node.Start) {
		serve(e)
		say("disk", node.FileOp{Op: "remove", File: fmt.Sprint(os.Getpid())})
	},
	"forks": func(e node.Event, _ node.Start) {
		serve(e)
		if e.Start != nil {
			child := exec.Command(os.Args[0], "node", "sleeps")
			child.Stdout = os.Stdout
			child.Start()
		}
	},
	"asks for votes": func(e node.Event, start node.Start) {
		if e.Start != nil {
			say("status", node.Status{Role: "follower"})
			say("send", node.Message{To: start.Peers[0], Body: json.RawMessage(`{"type":"vote"}`)})
		}
	},
	"forgets deletions": func(e node.Event, _ node.Start) {
		fmt.Fprintln(os.Stderr, "my own words")
		if e.Request != nil && e.Request.Op == "delete" {
			e.Request.Key, e.Request.End = "z", ""
		}
		serve(e)
	},
}

func TestMain(m *testing.M) {
	if len(os.Args) != 3 || os.Args[1] != "node" {
		m.Run()
		return
	}
	at := misbehaviors[os.Args[2]].at
	if os.Args[2] == "sleeps" {
		sleepWhileExists(os.Getenv("TEST_DIR"))
		return
	} else if at == nil {
		at = others[os.Args[2]]
	}
	var start node.Start
	for in, e := json.NewDecoder(bufio.NewReader(os.Stdin)), (node.Event{}); in.Decode(&e) == nil; e = (node.Event{}) {
		if e.Start != nil {
			start = *e.Start
		}
		at(e, start)
		say("done", true)
	}
}

// sleepWhileExists returns when dir has been removed, or after a minute. On Windows, the judge cannot kill the
// child of a node, so the child has to notice by itself that its test has ended.
func sleepWhileExists(dir string) {
	for range 600 {
		if _, err := os.Stat(dir); err != nil {
			return
		}
		time.Sleep(100 * time.Millisecond)
	}
}

// try runs the judge on the named node. The check is a stage and a name, as in "1/put".
func try(t *testing.T, check, name string) track.Verdict {
	self, err := os.Executable()
	require.NoError(t, err)
	v, err := Judge{}.Try(t.Context(), track.Trial{
		Stage: int(check[0] - '0'), Check: check[2:], Seed: 1, Runs: 1, Workers: 1, Shrink: others[name] != nil,
		Launch: func(dir string) (*exec.Cmd, error) {
			cmd := exec.Command(self, "node", name)
			cmd.Dir = dir
			return cmd, nil
		},
	})
	require.NoError(t, err)
	return v
}

// For each faulty node in misbehaviors, the judge must name the broken rule, describe the fault, and give a hint.
func TestANodeIsToldWhatItDid(t *testing.T) {
	for name, m := range misbehaviors {
		t.Run(name, func(t *testing.T) {
			f := try(t, m.check, name).Failure
			require.NotNil(t, f)
			require.Equal(t, m.rule, f.Rule, f.Detail)
			require.Contains(t, f.Detail, m.told)
			require.NotEmpty(t, f.Hints[0].EN)
		})
	}
}

// The starter code responds to nothing, so this is the first failure that every student sees.
func TestTheFirstFailureMentionsNoLaterStage(t *testing.T) {
	f := try(t, "1/put", "is silent").Failure
	require.NotRegexp(t, "majority|leader|lease|watch|message", fmt.Sprint(f.Meaning, f.Detail, f.Hints))
}

func TestANodeThatHangsIsKilled(t *testing.T) {
	defer func(usual node.Limits) { turnLimits = usual }(turnLimits)
	turnLimits.Time = 50 * time.Millisecond
	require.Contains(t, try(t, "1/put", "hangs").Failure.Detail, `did not write the line "done" within 50ms`)
}

func TestAnInterruptStopsANodeThatSyncsForever(t *testing.T) {
	ctx, interrupt := context.WithCancel(t.Context())
	launch := func(string) (*exec.Cmd, error) {
		interrupt()
		return exec.Command(os.Args[0], "node", "syncs"), nil
	}
	_, err := Judge{}.Try(ctx, track.Trial{Stage: 4, Check: "restart", Seed: 1, Launch: launch})
	require.ErrorIs(t, err, context.Canceled)
}

// The node "forks" responds correctly, but starts a sleeping child process that keeps the node's output open. An
// empty Verdict means that the node has passed.
func TestTheJudgeDoesNotWaitForTheChildOfANode(t *testing.T) {
	t.Setenv("TEST_DIR", t.TempDir())
	require.Equal(t, track.Verdict{}, try(t, "1/put", "forks"))
}

// The node "differs" responds correctly, but also removes a file named after its process ID. Two runs with the same
// seed therefore differ, and the warning must show where.
func TestANondeterministicNodePassesWithAWarning(t *testing.T) {
	v := try(t, "1/put", "differs")
	require.Nil(t, v.Failure)
	require.Regexp(t, `(?s)starting at S1.*first +disk {"op":"remove"`, v.Differs)
}

func TestProgressIsReportedAfterEachRunAndCanEndTheTrial(t *testing.T) {
	var reported []int
	_, err := Judge{}.Try(t.Context(), track.Trial{
		Stage: 1, Check: "put", Seed: 1, Runs: 5, Workers: 1,
		Launch: func(string) (*exec.Cmd, error) { return exec.Command(os.Args[0], "node", "differs"), nil },
		Progress: func(passed int) bool {
			reported = append(reported, passed)
			return passed < 3
		},
	})
	require.NoError(t, err)
	require.Equal(t, []int{1, 2, 3}, reported)
}

// The node "forgets deletions" deletes the wrong key, and logs "my own words" to its standard error.
func TestAFailureIsShrunkAndReportedWithTheLog(t *testing.T) {
	f := try(t, "1/ranges", "forgets deletions").Failure
	story := track.Tell(f.Story)
	require.Equal(t, 2, strings.Count(story, "request {"), "a put and a deletion are enough:\n%s", story)
	require.Contains(t, story, track.LogMark+"my own words")
	require.Equal(t, uint64(1), f.Seed)

	recording, err := record.Read(strings.NewReader(string(f.Recording)))
	require.NoError(t, err, "the playground must be able to open the recording")
	require.Equal(t, "the data model", recording.Texts[recording.Steps[recording.Start].Broken].EN)
}

// PROTOCOL.md calls a request for a vote "vote". Without the quotes, the replay would say that a vote has arrived.
func TestAReplayQuotesTheNameOfAMessage(t *testing.T) {
	f := try(t, "2/calm", "asks for votes").Failure
	recording, err := record.Read(strings.NewReader(string(f.Recording)))
	require.NoError(t, err)
	require.Contains(t, recording.Texts, lang.Text{EN: `S2 receives "vote" from S1.`, ZH: `S2收到S1的"vote"。`})
}
