package record

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch01-intro/support/trace"
	"insideetcd/ch02-raft/sim"
	"insideetcd/ch02-raft/sim/paperengine"
)

func traceFile(t testing.TB, events ...trace.Event) *bytes.Buffer {
	var file bytes.Buffer
	require.NoError(t, trace.Show(&file, "json", events))
	return &file
}

// The test records each simulated run twice: directly from the simulator, and from the run's trace, which
// contains less. Both recordings must end with the same role, term, commit index and last entry on each
// server.
func TestACaseAndItsTraceEndInTheSameState(t *testing.T) {
	for seed := range uint64(3) {
		c, file := sim.Draw("paper", 3, seed), filepath.Join(t.TempDir(), "steps.json")
		_, err := WriteCase(file, paperengine.Engine{}, c)
		require.NoError(t, err)
		text, err := os.ReadFile(file)
		require.NoError(t, err)
		whole, err := Read(bytes.NewReader(text))
		require.NoError(t, err, "seed %d", seed)

		var events trace.Log
		_, err = sim.Run(paperengine.Engine{}, c, sim.To(&events))
		require.NoError(t, err)
		traced, err := Read(traceFile(t, events...))
		require.NoError(t, err)
		require.NoError(t, traced.check())

		// Start is the step that a viewer shows first. In these recordings, it is the last step.
		for i, want := range whole.Steps[whole.Start].Nodes {
			got := traced.Steps[traced.Start].Nodes[i]
			require.Equal(t, fmt.Sprint(want.Role, want.Term, want.Commit), fmt.Sprint(got.Role, got.Term, got.Commit),
				"seed %d", seed)
			if log := whole.Logs[want.Log]; len(log) > 0 {
				require.Contains(t, traced.Logs[got.Log], log[len(log)-1], "seed %d", seed)
			}
		}
	}
}

// The leader's trace shows that it sent entry 9, and the follower's trace shows that it received and saved
// that entry. Read must join the two into one message from server 1 to server 2, which is sent in step 2 and
// arrives in step 3.
func TestTheTracesOfTwoServersShowAnEntryInFlight(t *testing.T) {
	const a, b = 0x8e9e05c52164694d, 0x91bc3c398fb3c146
	r, err := Read(
		traceFile(t,
			trace.Event{Kind: trace.Role, Node: a, Term: 2, Text: "leader"},
			trace.Event{At: 1, Kind: trace.Append, Node: a, Peer: a, Index: 9},
			trace.Event{At: 2, Kind: trace.Send, Node: a, Peer: b, Msg: "MsgApp", Index: 9, Last: 9}),
		traceFile(t,
			trace.Event{At: 3, Kind: trace.Deliver, Node: b, Peer: a, Msg: "MsgApp", Index: 9, Last: 9},
			trace.Event{At: 4, Kind: trace.Save, Node: b, Index: 9, Last: 9},
			trace.Event{At: 5, Kind: trace.Saved, Node: b, Last: 9}))
	require.NoError(t, err)

	// The message takes its Seq from the event that sent it, which is the third one.
	require.Equal(t, []Message{{
		Contents: sim.Contents{First: 9, Last: 9},
		Seq:      3, From: 1, To: 2, Kind: "MsgApp", Sent: 2, Ended: 3,
	}}, r.Messages)
	end := r.Steps[r.Start].Nodes // Start is the last step.
	require.Equal(t, []Entry{{Index: 9, Term: 2}}, r.Logs[end[0].Log])
	require.Equal(t, []Entry{{Index: 9, Synced: true}}, r.Logs[end[1].Log], "a follower's trace does not tell the term")
}

// sentenceFor returns the sentence for a step with the given event, which is not the first step of its run.
func sentenceFor(e trace.Event, isOpaque bool) lang.Text {
	r := NewRecorder()
	r.Opaque = isOpaque
	frame := sim.Frame{Servers: make([]sim.ServerFrame, 1)}
	r.Moved("cluster", frame)
	r.Event(e)
	r.Moved("", frame)
	return r.Texts[r.Steps[1].Sentence]
}

// A student's node may not have saved what its last status shows, and in the early stages it has no disk at all.
func TestOnlyAKnownDiskIsMentioned(t *testing.T) {
	for _, kind := range []trace.Kind{trace.Crash, trace.Start} {
		e := trace.Event{Kind: kind, Node: 1}
		assert.Regexp(t, "disk.*磁碟", sentenceFor(e, false).EN+sentenceFor(e, false).ZH)
		assert.NotRegexp(t, "disk|磁碟", sentenceFor(e, true).EN+sentenceFor(e, true).ZH)
	}
	assert.Contains(t, sentenceFor(trace.Event{Kind: trace.Crash, Node: 1}, true).EN, "last status")
}

// A student's node does not report its vote, so a candidate that tries again changes nothing but its term. In a trace,
// every event is a step of its own.
func TestAChangeIsNotCalledNothing(t *testing.T) {
	newTerm := trace.Event{Kind: trace.Term, Node: 1, Term: 3}
	assert.Equal(t, "S1 enters term 3.", sentenceFor(newTerm, true).EN)
	assert.Equal(t, "S1 enters term 3.", sentenceFor(newTerm, false).EN)

	savedTerm := trace.Event{Kind: trace.Save, Node: 1, Term: 3}
	assert.Equal(t, "S1 writes to its disk.", sentenceFor(savedTerm, false).EN)
}

// A student's node may have several syncs open, and the end of one says nothing about the others.
func TestACompletedSyncIsNamed(t *testing.T) {
	synced := sentenceFor(trace.Event{Kind: trace.Saved, Node: 1, Value: 7}, true)
	assert.Equal(t, lang.Text{EN: "S1's sync with ID 7 has completed.", ZH: "S1的sync（ID為7）完成了。"}, synced)
}

func TestARequestWithoutAKeyHasNoStraySpace(t *testing.T) {
	call := sentenceFor(trace.Event{Kind: trace.Call, Node: 1, Msg: "txn"}, true)
	assert.Equal(t, lang.Text{EN: "A client sends S1 a request: txn.", ZH: "客戶端向S1送出請求：txn。"}, call)
}

// Read must refuse a file that is empty, malformed or endless. It must also refuse a recording that refers to a
// step, a log, a text or a node that does not exist.
func TestABadFileIsRefused(t *testing.T) {
	// This is a valid recording of one step and one node, except that its closing brace is missing.
	const step = `{"steps":[{"lines":["x"],"nodes":[{"log":0}]}],"texts":[{}],"logs":[[]]`
	for text, want := range map[string]string{
		"":                    "0 servers",
		"<html>\n":            "line 1 is not an event",
		`{"steps":[`:          "damaged",
		step + `,"start":1}`:  "too few",
		step + `,"logs":[]}`:  "step 0",
		step + `,"texts":[]}`: "step 0",
		step + `,"messages":[{"from":1,"to":2}]}`: "message 0",
	} {
		_, err := Read(strings.NewReader(text))
		require.ErrorContains(t, err, want, text)
	}
	_, err := Read(strings.NewReader(step + "}"))
	require.NoError(t, err)
	_, err = Read(endless{})
	require.ErrorContains(t, err, "larger than 64 MiB")
}

type endless struct{}

func (endless) Read(p []byte) (int, error) { return len(p), nil }

// Any input that Read accepts must be valid enough to be drawn.
func FuzzRead(f *testing.F) {
	seed := traceFile(f,
		trace.Event{Kind: trace.Send, Node: 1, Peer: 2},
		trace.Event{Kind: trace.Save, Node: 2, Index: 1, Last: 1 << 40},
		trace.Event{Kind: trace.Deliver, Node: 2, Peer: 1, Value: 1},
		trace.Event{Kind: trace.Return, Node: 1, Value: 7})
	f.Add(seed.Bytes())
	f.Fuzz(func(t *testing.T, text []byte) {
		if r, err := Read(bytes.NewReader(text)); err == nil {
			require.NoError(t, r.check())
			require.NoError(t, json.NewEncoder(io.Discard).Encode(r))
		}
	})
}
