package repocheck

import (
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"insideetcd/final/course/planted"
)

var namedRegression = regexp.MustCompile(`(?:[Rr]egressions? |Regression_|, )([SWRMLAJQ]\d+)\b`)

// Every regression that a comment or a test names, such as "regression S7", must be listed in
// final/test/REGRESSIONS.md. The last of its six columns names planted bugs, which are deliberate bugs that the
// labs can put into the code. Each of them must exist.
func TestRegressionsAreListed(t *testing.T) {
	text, err := os.ReadFile("final/test/REGRESSIONS.md")
	require.NoError(t, err)
	bugs, err := planted.ByID(os.DirFS("."))
	require.NoError(t, err)
	listed := map[string]bool{}
	for line := range strings.Lines(string(text)) {
		if cells := tableCells(line); len(cells) == 6 {
			listed[cells[0]] = true
			for _, bug := range quotedIn(cells[5]) {
				require.NotZero(t, bugs[bug], "row %s names the planted bug %s", cells[0], bug)
			}
		}
	}
	err = filepath.WalkDir(".", func(path string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() || filepath.Ext(path) != ".go" {
			return err
		}
		source, err := os.ReadFile(path)
		for line := range strings.Lines(string(source)) {
			if !strings.Contains(strings.ToLower(line), "regression") {
				continue
			}
			for _, named := range namedRegression.FindAllStringSubmatch(line, -1) {
				require.True(t, listed[named[1]],
					"%s names regression %s, which final/test/REGRESSIONS.md does not list", path, named[1])
			}
		}
		return err
	})
	require.NoError(t, err)
}

// REGRESSIONS.md has a table of etcd's releases, whose last column refers to rows of DIFFERS.md. Each of those rows
// must exist. The test names in that table are checked by TestDocumentsNameWhatExists.
func TestReleasesNameDifferencesThatExist(t *testing.T) {
	differences := readFile(t, "final/DIFFERS.md")
	releases := 0
	for line := range strings.Lines(readFile(t, "final/test/REGRESSIONS.md")) {
		if !strings.HasPrefix(line, "| 3.4.") {
			continue
		}
		releases++
		cells := tableCells(line)
		for id := range strings.SplitSeq(cells[len(cells)-1], ", ") {
			require.True(t, id == "–" || strings.Contains(differences, "\n| "+id+" |"), "DIFFERS.md has no row %s", id)
		}
	}
	require.NotZero(t, releases)
}
