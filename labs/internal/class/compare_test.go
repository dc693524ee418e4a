package class

import (
	"os"
	"path/filepath"
	"regexp"
	"testing"

	"insideetcd/ch01-intro/support/testenv"
	"insideetcd/final/course/overlay"
	"insideetcd/labs/internal/cutter"
	"insideetcd/labs/internal/grade"
	"insideetcd/labs/internal/lab"
	"insideetcd/labs/internal/similar"

	"github.com/stretchr/testify/require"
)

var declaration = regexp.MustCompile(`(?m)^func (?:\((.*?)\) )?(\w+)\(`)

// Two students hand in each lab. One copies the reference solution and hides its functions in variables, and the
// other copies the lab's alternative solution. Both must be flagged for copying a published solution. However, the
// two solutions are independent, so the second student must not be flagged for copying from the first.
func TestACopyIsFlaggedOnlyAgainstItsSource(t *testing.T) {
	labs, err := lab.Load("../../..")
	require.NoError(t, err)
	if !testenv.All() {
		labs = labs[:3]
	}
	for _, l := range labs {
		c := Class{Subject: &Lab{Grader: grade.Grader{Root: "../../..", Lab: l}}}
		starter := overlay.New("../../..")
		require.NoError(t, l.Cut(starter))
		alternative := starter.Clone() // functions that the other solution lacks stay empty
		donors, _ := filepath.Glob("../../../" + l.Folder + "/alt_*.go")
		for _, donor := range donors {
			require.NoError(t, l.Graft(alternative, donor))
		}
		reference, err := c.Subject.Sources(os.DirFS("../../.."))
		require.NoError(t, err)
		copied, other := &Row{Student: "a", files: similar.Files{}}, &Row{Student: "b", files: similar.Files{}}
		files, _ := l.Files("../../..")
		for _, f := range files {
			other.files[f.Path], _ = alternative.Read(f.Path)
			copied.files[f.Path], _ = starter.Read(f.Path)
			for name := range f.Functions {
				text, err := cutter.Text(reference[f.Path], name)
				require.NoError(t, err)
				asVariable := declaration.ReplaceAllString(text, "var ${2}2 = func($1, ") + "\n"
				copied.files[f.Path] = append(copied.files[f.Path], asVariable...)
			}
		}
		require.NoError(t, c.compare(Table{copied, other}))
		require.GreaterOrEqual(t, copied.InSolution.Percent, notablePercent,
			"lab %s: a copy should be found wherever it is in the file", l.ID)
		if l.ID != "9A" { // its alternative solution is too short to cause a hold
			require.GreaterOrEqual(t, other.InSolution.Percent, notablePercent,
				"lab %s: a copy of alt_*.go should be found", l.ID)
		}
		require.Less(t, other.InClosest.Percent, notablePercent, "lab %s: the two solutions are independent", l.ID)
	}
}
