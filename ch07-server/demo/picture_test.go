package demo

import (
	"encoding/json"
	"os"
	"regexp"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch01-intro/support/trace/trail"
)

// lastFrame plays a demo, decodes the state of its last frame into state, and returns what the demo printed.
func lastFrame(t *testing.T, play func(lang.Story) error, state any) string {
	var out strings.Builder
	var picture lang.Picture
	require.NoError(t, play(lang.Story{Out: &out, In: lang.English, Picture: &picture}))
	require.NoError(t, json.Unmarshal(picture.Frames[len(picture.Frames)-1].State, state))
	return out.String()
}

// A demo both prints and draws the steps (hops) that a put takes through the server. The drawing, a waterfall
// chart, must agree with the text on the number of hops, the revision and the position in the source code.
func TestTheWaterfallHasThePrintedHops(t *testing.T) {
	var w trail.Waterfall
	printed := lastFrame(t, withMember(tracePut), &w)
	var rows []string
	for _, h := range w.Hops {
		rows = append(rows, h.Row)
		if strings.HasPrefix(h.Value, "revision") {
			require.Contains(t, printed, strings.ReplaceAll(h.Value, " ", "="))
		}
	}

	// Each row is a goroutine: the caller, the Raft node, the Raft loop, the save loop, or the apply loop.
	require.Equal(t, "call call node loop disk disk apply apply apply call", strings.Join(rows, " "))
	require.Len(t, regexp.MustCompile(`\.go:\d+`).FindAllString(printed, -1), len(w.Hops))
	require.Regexp(t, w.Code.File+`:\d+  `+regexp.QuoteMeta(w.Code.Function), printed)
}

// The compaction demo prints a line and draws a frame for each entry. The two must agree on the entry's index,
// the revision and the result.
func TestTheFramesHaveThePrintedEntries(t *testing.T) {
	var out strings.Builder
	var picture lang.Picture
	require.NoError(t, withMachine(compact)(lang.Story{Out: &out, In: lang.English, Picture: &picture}))

	lines := regexp.MustCompile(`(\d+)  .* revision=(\d+)  (.*)`).FindAllStringSubmatch(out.String(), -1)
	frames := picture.Frames[1:] // the first frame comes before any request
	require.Len(t, frames, len(lines))
	for i, line := range lines {
		var state struct {
			Index, Revision json.Number
			Result          string
		}
		require.NoError(t, json.Unmarshal(frames[i].State, &state))
		require.Equal(t, line[1:], []string{state.Index.String(), state.Revision.String(), state.Result})
	}
}

// The lesson relies on these times: the syncs of a put overlap, the reads that arrive during a round share the
// next one, and so a late read sees the put that came before it.
func TestWhatRequestsWaitFor(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var state struct{ IsStale bool }
		printed := lastFrame(t, withGroup(3, waits), &state)
		time.Sleep(time.Minute) // let the connections close

		require.Contains(t, printed, "put k one   0 to  10 ms  OK", "overlapping syncs")
		for _, read := range []string{"A      0 to  60", "B     15 to 120", "C     30 to 120", "D     45 to 120"} {
			require.Contains(t, printed, "read "+read+" ms  one")
		}
		require.Contains(t, printed, "read D     45 to 120 ms  two")
		require.False(t, state.IsStale)
	})
}

// No frame in these recorded demos may contradict its caption, because they were recorded without planted bugs
// (bugs that a reader turns on deliberately). A frame that does contradict its caption shows a standard warning,
// whose English text is differs.EN.
func TestOnlyPlantedBugsContradictACaption(t *testing.T) {
	for _, name := range []string{"auth", "full", "members", "open", "replace", "start", "v2"} {
		recording, err := os.ReadFile("../book/recordings/" + name + ".json")
		require.NoError(t, err)
		require.NotContains(t, string(recording), differs.EN, name)
	}
}

// A frame whose state contradicts its caption must show a standard warning (the variable "differs") instead, and
// name the contradicting field under "wrong". Here both captions expect the result "OK", but the second put fails.
func TestAFrameFlagsTheFactThatContradictsItsCaption(t *testing.T) {
	var picture lang.Picture
	succeeds := caption{Request: "put", EN: "The put succeeds.", Expect: facts{"result": "OK"}}
	f := newFilm(lang.Story{Picture: &picture}, "quota", nil, []caption{succeeds, succeeds})
	f.observe = func() facts { return facts{} }

	f.notes["index"] = 1
	f.next("OK")
	require.Equal(t, succeeds.EN, picture.Frames[0].Sentence.EN)
	require.JSONEq(t, `{"request": "put", "result": "OK", "index": 1}`, string(picture.Frames[0].State))

	f.next("no space")
	require.Equal(t, differs, picture.Frames[1].Sentence)
	require.JSONEq(t, `{"request": "put", "result": "no space", "wrong": "result"}`, string(picture.Frames[1].State))
}
