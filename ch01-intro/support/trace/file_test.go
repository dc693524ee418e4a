package trace

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"insideetcd/ch01-intro/hop"
)

// write records a server's steps in the trace file at path, and returns all the events in that file.
func write(t *testing.T, path, name string, steps func(hop.Hook)) []Event {
	f, err := hop.OpenFile(path, name)
	require.NoError(t, err)
	steps(f.Hook)
	require.NoError(t, f.Close())
	text, err := os.ReadFile(path)
	require.NoError(t, err)
	events, err := Read(strings.NewReader(string(text)))
	require.NoError(t, err)
	return events
}

// A leader and a follower each trace the same request in a file of their own. Merge must combine the files into
// one trace, in which the members are called S1 and S2, and the request #1. The test indents the follower's
// lines.
func TestTheFilesOfServersAreMerged(t *testing.T) {
	const m1, m2, request = 0x8e9e05c52164694d, 0x91bc3c398fb3c146, 0x694d7587dd5a2c04
	dir := t.TempDir()
	leader := write(t, filepath.Join(dir, "1"), "m1", func(hook hop.Hook) {
		hook.At(hop.Started, hop.IDs{Peer: m1})
		hook.At(hop.Leader, hop.IDs{Term: 2, Peer: m1})
		hook.At(hop.Proposed, hop.IDs{Request: request})
		hook.At(hop.Appended, hop.IDs{Term: 2, Index: 9}) // no Peer: proposed at the leader itself
		hook.At(hop.Woken, hop.IDs{Request: request})     // this step belongs to a read
		hook.At(hop.Replicated, hop.IDs{Term: 2, Index: 9, Peer: m2})
	})
	follower := write(t, filepath.Join(dir, "2"), "m2", func(hook hop.Hook) {
		hook.At(hop.Started, hop.IDs{Peer: m2})
		hook.At(hop.Received, hop.IDs{Term: 2, Index: 9, Peer: m1})
		hook.At(hop.Saving, hop.IDs{Term: 2, Index: 9})
		hook.At(hop.Saved, hop.IDs{Term: 2, Index: 9})
		hook.At(hop.Committed, hop.IDs{Term: 2, Index: 9})
		hook.At(hop.Applying, hop.IDs{Term: 2, Index: 9}) // in the file, but not in the trace
		hook.At(hop.Applied, hop.IDs{Term: 2, Index: 9, Request: request})
	})
	// The follower's third event comes from the hop Saving.
	want := Event{
		V: Version, Seq: 3, At: follower[2].At, Kind: Save, Node: m2, Term: 2, Index: 9, Last: 9,
		Text: "entry 9", Place: follower[2].Place,
	}
	require.Equal(t, want, follower[2])
	require.Regexp(t, `^ch01-intro/support/trace/file_test.go:\d+$`, follower[2].Place)

	var narrative strings.Builder
	for _, e := range Merge(leader, follower) {
		narrative.WriteString(strings.Repeat(" ", int(e.Node-1)*30) + Sentence(e) + "\n")
	}
	require.Equal(t, `run member m1
IS LEADER of term 2
is asked #1 propose
appends 9, proposed at S1
→ S2 MsgApp term 2 (entry 9)
                              run member m2
                              ← S1 MsgApp term 2 (entry 9)
                              writes entry 9
                              has it on disk
                              commits up to 9
                              applies 9
`, strings.ReplaceAll(narrative.String(), " \n", "\n"))
}

func TestARestartedServerAppendsToItsFile(t *testing.T) {
	path := filepath.Join(t.TempDir(), "trace")
	start := func(hook hop.Hook) { hook.At(hop.Started, hop.IDs{Peer: 1}) }
	require.Len(t, write(t, path, "m1", start), 1)
	events := write(t, path, "m1", start)
	require.Len(t, events, 2)
	// The Value of a start event is its wall-clock time, and Merge must keep the interval between the two
	// starts.
	require.Equal(t, events[1].Value-events[0].Value, uint64(Merge(events)[1].At))
}

func TestTheFileOfAnIdleServerDoesNotGrow(t *testing.T) {
	path := filepath.Join(t.TempDir(), "trace")
	write(t, path, "m1", func(hook hop.Hook) {
		hook.At(hop.Questioned, hop.IDs{Term: 2}) // a heartbeat
		hook.AtCall(t.Context(), hop.Admitted, 0) // a health check
	})
	text, err := os.ReadFile(path)
	require.NoError(t, err)
	require.Empty(t, string(text))
}
