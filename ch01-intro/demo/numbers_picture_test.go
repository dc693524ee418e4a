package demo

import (
	"cmp"
	"encoding/json"
	"fmt"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"insideetcd/ch01-intro/support/lang"
)

// The picture asks after each request. The printed table of size reads the past instead.
func TestTheNumbersAreDrawnAsPrinted(t *testing.T) {
	var out strings.Builder
	var picture lang.Picture
	require.NoError(t, dataModel(lang.Story{Out: &out, In: lang.English, Picture: &picture}))
	printed := regexp.MustCompile(` +`).ReplaceAllString(out.String(), " ")
	cells := map[string][]string{}
	for _, f := range picture.Frames {
		var s Sheet
		require.NoError(t, json.Unmarshal(f.State, &s))
		for _, r := range s.Rows {
			for i := range r.Cells {
				r.Cells[i] = cmp.Or(r.Cells[i], "·")
			}
			cells[f.Name+": "+r.Owner+" "+r.Name] = r.Cells
		}
	}
	for name, row := range map[string]string{"revision": "v3 revision", "size": "size value", "create": "size create_revision", "mod": "size mod_revision", "version": "size version"} {
		require.Contains(t, printed, fmt.Sprintf("\n %s %s\n", name, strings.Join(cells["request 5: "+row], " ")))
	}
	for i, e := range log {
		at := func(row string) string { return cells["entry 9: "+row][i] }
		require.Contains(t, printed, strings.Join([]string{"\n", at("raft index"), at("raft term"), e.text, at("v3 revision"),
			at("color mod_revision"), at("color version"), strings.Replace(at("v2 index"), "·", "0", 1)}, " "))
	}
}
