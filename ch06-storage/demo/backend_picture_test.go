package demo

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"insideetcd/ch01-intro/support/lang"
)

// framesOf plays a demo. It returns the state of each frame by name, and the demo's output with all
// white space reduced to single spaces.
func framesOf[State any](t *testing.T, play func(lang.Story) error) (map[string]State, string) {
	var picture lang.Picture
	var out strings.Builder
	require.NoError(t, play(lang.Story{Out: &out, Picture: &picture}))
	states := map[string]State{}
	for _, f := range picture.Frames {
		var state State
		require.NoError(t, json.Unmarshal(f.State, &state))
		states[f.Name] = state
	}
	return states, strings.Join(strings.Fields(out.String()), " ") + " "
}

// In every frame, each record that a reader gets must be drawn either in the buffer or in the file, but not in
// both. The demo must also print those records.
func TestTheBatchPictureHasEachRecordInOnePlace(t *testing.T) {
	frames, printed := framesOf[batchFrame](t, playBackend)
	for name, f := range frames {
		require.Equal(t, f.Batch.Records, f.Buffer, "%s: the buffer has the changes of the batch", name)
		for rev, text := range f.Read {
			require.Equal(t, text, f.Buffer[rev]+f.File.Records[rev], name) // One of the two strings is empty.
		}
		require.Contains(t, printed, ": "+strings.Join(slices.Sorted(maps.Values(f.Read)), " ")+" ", name)
	}

	// The put of c=3, at revision 4, is the first write after a commit, so it is alone in the buffer. The frame
	// of a reader that began before that put must be marked as Older.
	require.Equal(t, batchRecords{4: "c=3"}, frames["put c=3"].Buffer)
	require.True(t, frames["older reader"].Older)
}

// The test rebuilds each printed line from its frame. A page is shown as the first letter of its kind, with a
// star if it was written, or as a dash if it is free. After the power cut, the newer meta page must be torn
// and the older tree must be current.
func TestThePagesPictureHasThePrintedPages(t *testing.T) {
	frames, printed := framesOf[bboltFrame](t, playBbolt)
	for records := 9; records <= 13; records++ {
		line, inLeaves := fmt.Sprint(records, " records"), 0
		for _, page := range frames[line].Pages {
			if page.Free {
				line += " -"
				continue
			}
			line += " " + strings.ToUpper(page.Kind[:1])
			if page.Written {
				line += "*"
			}
			inLeaves += len(page.Records)
		}
		require.Contains(t, printed, line+" ")
		require.Equal(t, records, inLeaves)
	}

	// The power cut tears meta page 0, which transaction 6 wrote. Meta page 1 still points to the tree of
	// transaction 5, whose root is page 13.
	wantTrees := []bboltTree{{Meta: 1, Tx: 5, Root: 13, Current: true}, {Meta: 0, Tx: 6, Torn: true}}
	require.Equal(t, wantTrees, frames["power cut"].Trees)
}

// Each frame of the picture shows the pages of a file. The file's size and the size in use, computed from those
// pages, must appear in the text that the demo prints.
func TestTheSizePictureMatchesTheOutput(t *testing.T) {
	frames, printed := framesOf[struct {
		Pages int
		Ink   [][2]int
	}](t, playSize)
	const perMiB = 1 << 20 / pageSize
	for name, f := range frames {
		// Ink lists the highlighted ranges of pages, which are the pages in use.
		ink := 0
		for _, run := range f.Ink {
			ink += run[1] - run[0]
		}
		sizes := fmt.Sprintf("size %.0f MiB in use %.0f MiB", float64(f.Pages)/perMiB, float64(ink)/perMiB)
		require.Contains(t, printed, sizes, name)
	}
}
