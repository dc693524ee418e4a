package demo

import (
	"encoding/json"
	"fmt"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	intro "insideetcd/ch01-intro/demo"
	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch01-intro/support/trace/trail"
)

// lastFrame plays a scene, and returns what it prints.
func lastFrame(t *testing.T, play func(lang.Story) error, state any) string {
	var out strings.Builder
	var picture lang.Picture
	require.NoError(t, play(lang.Story{Out: &out, In: lang.English, Picture: &picture}))
	require.NoError(t, json.Unmarshal(picture.Frames[len(picture.Frames)-1].State, state))
	return out.String()
}

func TestTheWaterfallHasThePrintedHops(t *testing.T) {
	var w trail.Way
	printed := lastFrame(t, traceOf("put").Play, &w)
	var rows []string
	for _, h := range w.Hops {
		rows = append(rows, h.Row)
		if strings.HasPrefix(h.Value, "revision") {
			require.Contains(t, printed, strings.ReplaceAll(h.Value, " ", "="))
		}
	}
	require.Equal(t, "call call node loop disk loop apply apply apply call", strings.Join(rows, " "))
	require.Len(t, regexp.MustCompile(`\.go:\d+`).FindAllString(printed, -1), len(w.Hops))
	require.Contains(t, printed, fmt.Sprintf("%s:%d  %s", w.Code.File, w.Code.Line, w.Code.Function))
}

func TestATableHasThePrintedEntries(t *testing.T) {
	var sheet intro.Sheet
	printed := lastFrame(t, withMachine(compact), &sheet)
	cells := map[string][]string{}
	for _, r := range sheet.Rows {
		require.Empty(t, r.Broken, r.Name)
		cells[r.Name] = r.Cells
	}
	lines := regexp.MustCompile(`(\d+)  .* revision=(\d+)  (.*)`).FindAllStringSubmatch(printed, -1)
	require.Len(t, lines, len(sheet.Columns))
	for i, line := range lines {
		require.Equal(t, line[1:3], []string{cells["index"][i], cells["revision"][i]})
		require.Equal(t, line[3] == "OK", cells["result"][i] == "OK")
	}
}
