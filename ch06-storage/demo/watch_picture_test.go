package demo

import (
	"encoding/json"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"insideetcd/ch01-intro/support/lang"
)

// The printed lines show the hub's counts, while the frames show individual watchers as their stream sees
// them. The two must agree. In addition, the events that a line reports as taken must be those that the
// previous frame showed as waiting.
func TestTheWatchersDrawnAreThoseCounted(t *testing.T) {
	var out strings.Builder
	var picture lang.Picture
	require.NoError(t, playWatch(lang.Story{Out: &out, In: lang.English, Picture: &picture}))
	// The demo prints no line for the compaction.
	frames := slices.DeleteFunc(picture.Frames, func(f lang.Frame) bool { return f.Name == "compact" })
	lines := regexp.MustCompile(`(?m)^ +(.+?) +(synced \d.*)$`).FindAllStringSubmatch(out.String(), -1)
	require.Len(t, frames, len(lines))

	var waited string
	for i, frame := range frames {
		var f watchFrame
		require.NoError(t, json.Unmarshal(frame.State, &f))
		require.NotContains(t, frame.Sentence.EN+frame.Sentence.ZH, "%!")
		if taken, isTake := strings.CutPrefix(lines[i][1], "client takes"); isTake {
			// A compaction response has no key, so it is drawn as "@4" but printed as "CompactRevision 4".
			require.Equal(t, taken, strings.ReplaceAll(waited, " @", " CompactRevision "),
				"the client takes what was drawn as waiting")
		}
		count := map[string]int{}
		waited = ""
		for _, w := range f.Watchers {
			count[w.State]++

			// No watcher may miss a revision or get one twice. A watcher is synced if the next revision that
			// it needs has not been written yet.
			require.Empty(t, slices.Concat(w.Lost, w.Twice), frame.Name)
			require.Equal(t, w.State == "synced", w.Next > f.Rev, frame.Name)
			for _, e := range w.Waiting {
				waited += " " + e.String()
			}
		}
		drawn := fmt.Sprintf("synced %d  unsynced %d  victims %d", count["synced"], count["unsynced"], count["victim"])
		require.Equal(t, lines[i][2], drawn, frame.Name)
	}
}
