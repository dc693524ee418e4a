package grade

import (
	"os"
	"path/filepath"
	"testing"
	"testing/fstest"

	"insideetcd/ch01-intro/lang"
	"insideetcd/labs/course"
	"insideetcd/labs/lab"
	"insideetcd/labs/overlay"
	"insideetcd/labs/runner"

	"github.com/stretchr/testify/require"
)

func TestSharesSumUp(t *testing.T) {
	for _, points := range []int{0, 1, 7, 10, 25} {
		for n := 1; n < 8; n++ {
			sum := 0
			for i := range n {
				sum += share(points, n, i)
			}
			require.Equal(t, points, sum, "%d points for %d items", points, n)
		}
	}
}

// TestWhatASubmissionMayImport: the imports of the reference, and packages that only compute.
func TestWhatASubmissionMayImport(t *testing.T) {
	root := t.TempDir()
	require.NoError(t, os.WriteFile(filepath.Join(root, "x.go"), []byte("package x\n\nimport \"sync\"\n"), 0o644))
	g := Grader{Root: root, Lab: lab.Lab{}}
	for imports, want := range map[string]string{
		`"sync"; "slices"; "fmt"`:      "",
		``:                             "",
		`"os"`:                         `imports "os"`,
		`f "unsafe"`:                   `imports "unsafe"`,
		`_ "net/http"`:                 `imports "net/http"`,
		`"insideetcd/labs/runner"`:     `imports "insideetcd/labs/runner"`,
		`"testing"; . "runtime/debug"`: "imports",
	} {
		o := overlay.New(root)
		o.Put("x.go", []byte("package x\n\nimport (\n"+imports+"\n)\n"))
		got := g.Forbidden(o, "x.go")
		if want == "" {
			require.Empty(t, got, imports)
		} else {
			require.Contains(t, got, want, imports)
		}
		trusting := g
		trusting.AllowAllImports = true
		require.Empty(t, trusting.Forbidden(o, "x.go"))
	}
	o := overlay.New(root)
	o.Put("x.go", []byte("no Go"))
	require.Contains(t, g.Forbidden(o, "x.go"), "x.go does not parse")

	require.NoError(t, os.WriteFile(filepath.Join(root, "x_test.go"), []byte("package x\n"), 0o644))
	for file, allowed := range map[string]bool{"x_test.go": true, "x.go": false} {
		o.Put(file, []byte(`package x; import "github.com/stretchr/testify/require"`))
		require.Equal(t, allowed, g.Forbidden(o, file) == "", file)
	}
}

func TestAnOwnTestMayImportWhatItsHelpersNeed(t *testing.T) {
	for _, c := range []struct {
		lab, imported string
		allowed       bool
	}{
		{"3.3", "insideetcd/ch03-etcdraft/raftpb", true},
		{"8.3", "testing/synctest", true},
		{"9.1", "insideetcd/ch08-client/clientv3", true},
		{"9.1", "insideetcd/final/localcluster", false},
		{"5.1", "os", false},
		{"2.1", "insideetcd/ch05-wal-snap/fileutil", false},
	} {
		l, err := lab.Find("../..", c.lab)
		require.NoError(t, err)
		o, file := overlay.New("../.."), l.Folder+"/"+l.Mutants.File
		o.Put(file, []byte(`package x; import "`+c.imported+`"`))
		refusal := Grader{Root: o.Root, Lab: l}.Forbidden(o, file)
		require.Equal(t, c.allowed, refusal == "", "lab %s, %s: %s", c.lab, c.imported, refusal)
	}
}

func TestReasonIsTheUsefulPartOfTheOutput(t *testing.T) {
	for _, c := range []struct {
		result runner.Result
		want   string
	}{
		{runner.Result{Status: runner.Todo, Task: "2.1.2"}, "task 2.1.2 is still to be written"},
		{runner.Result{Status: runner.TimedOut}, "an endless loop"},
		{runner.Result{Status: runner.TooMuch}, "printed more"},
		{runner.Result{Status: runner.Vanished, Output: "--- PASS"}, "before the test had passed"},
		{runner.Result{Status: runner.Failed, Output: "    x_test.go:1: \n        given     a\n        expected  b\n        got       c\n        rule      d\n"}, "given     a\nexpected  b\ngot       c\nrule      d"},
		{runner.Result{Status: runner.Failed, Output: "=== RUN   TestX\n--- FAIL: TestX\npanic: runtime error: index out of range\n\ngoroutine 7\n"}, "panic: runtime error: index out of range"},
		{runner.Result{Status: runner.Failed, Output: "plain words"}, "plain words"},
	} {
		require.Contains(t, Reason(c.result, lang.English), c.want)
	}
}

func TestEachStudentHasAnotherTrace(t *testing.T) {
	require.NotEqual(t, OpenSeed("2.1", "s1"), OpenSeed("2.1", "s2"))
}

func TestAStudentCannotChooseTheVariant(t *testing.T) {
	g := Grader{Lab: lab.Lab{Variant: lab.Variant{Parameters: map[string]lab.Range{"n": {Min: 7, Max: 7}}}}}
	files := fstest.MapFS{lab.StateFile: {Data: []byte(`{"student": "s1", "values": {"n": 1}}`)}}
	own := g.Submission(files, "", nil)
	require.Equal(t, lab.Values{"n": 1}, own.Values)
	require.Empty(t, g.differences(own))

	graded := g.Submission(files, "", course.Key("a secret"))
	require.Equal(t, lab.Values{"n": 7}, graded.Values)
	require.Contains(t, g.differences(graded)[0], `"n = 7", but the workspace has "n = 1"`)
}

func TestAnswersAsStudentsWriteThem(t *testing.T) {
	answers, err := readAnswers(fstest.MapFS{"a": {Data: []byte("\ufeff" + `{"answers": [" yes ", 30000000, ""]}`)}}, "a")
	require.NoError(t, err)
	require.Equal(t, []string{"yes", "30000000", ""}, answers)
}
