package grade

import (
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/final/course/overlay"
	"insideetcd/labs/internal/lab"
	"insideetcd/labs/internal/runner"
)

func TestSharesAddUpToTheTotal(t *testing.T) {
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

// A submission may import what the reference solution imports, and also packages that only compute, such as slices.
// Only a test file may import testify. The option AllowAllImports lifts these limits, and a file that does not parse
// is refused.
func TestWhatASubmissionMayImport(t *testing.T) {
	root := t.TempDir()
	require.NoError(t, os.WriteFile(filepath.Join(root, "x.go"), []byte("package x\n\nimport \"sync\"\n"), 0o644))
	g := Grader{Root: root, Lab: lab.Lab{}}
	for imports, want := range map[string]string{
		`"sync"; "slices"; "fmt"`:           "",
		``:                                  "",
		`"log"; "log/slog"; "encoding/hex"`: "",
		`"encoding/json"`:                   `imports "encoding/json"`,
		`"reflect"`:                         `imports "reflect"`,
		`"os"`:                              `imports "os"`,
		`f "unsafe"`:                        `imports "unsafe"`,
		`_ "net/http"`:                      `imports "net/http"`,
		`"insideetcd/labs/internal/runner"`: `imports "insideetcd/labs/internal/runner"`,
		`"testing"; . "runtime/debug"`:      "imports",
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

// A student's test may import some common testing packages, and the project's packages that the lab's helpers use.
// The exceptions are localcluster and testenv, which the helpers of 9A use, but which can start processes.
func TestAStudentsTestMayImportWhatItsHelpersNeed(t *testing.T) {
	for _, c := range []struct {
		lab, imported string
		allowed       bool
	}{
		{"3C", "insideetcd/ch03-etcdraft/raftpb", true},
		{"8A", "testing/synctest", true},
		{"9A", "insideetcd/ch08-client/clientv3", true},
		{"9A", "insideetcd/final/localcluster", false},
		{"9A", "insideetcd/ch01-intro/support/testenv", false},
		{"5A", "os", false},
		{"2A", "insideetcd/ch05-wal-snap/fileutil", false},
	} {
		l, err := lab.Find("../../..", c.lab)
		require.NoError(t, err)
		o, file := overlay.New("../../.."), l.Folder+"/"+l.Mutants.File
		o.Put(file, []byte(`package x; import "`+c.imported+`"`))
		refusal := Grader{Root: o.Root, Lab: l}.Forbidden(o, file)
		require.Equal(t, c.allowed, refusal == "", "lab %s, %s: %s", c.lab, c.imported, refusal)
	}
}

// TestNoAllowedPackageStartsOrEndsProcesses fails if code that starts a process or exits is moved into a
// package that submissions may import.
func TestNoAllowedPackageStartsOrEndsProcesses(t *testing.T) {
	const root = "../../.."
	labs, err := lab.Load(root)
	require.NoError(t, err)
	allowedIn := map[string]string{}
	for _, l := range labs {
		files, err := l.Submitted(root)
		require.NoError(t, err)
		for _, file := range slices.DeleteFunc(files, func(f string) bool { return filepath.Ext(f) != ".go" }) {
			allowed, err := Grader{Root: root, Lab: l}.allowedImports(file)
			require.NoError(t, err)
			for _, p := range allowed {
				if folder, ours := strings.CutPrefix(p, "insideetcd/"); ours {
					allowedIn[folder] = file
				}
			}
		}
	}
	processes := regexp.MustCompile(`"os/exec"|os\.Exit\(|os\.StartProcess\(|syscall\.(Fork)?Exec\(`)
	for folder, file := range allowedIn {
		sources, _ := fs.Glob(os.DirFS(root), folder+"/*.go")
		require.NotEmpty(t, sources, folder)
		isTest := func(s string) bool { return strings.HasSuffix(s, "_test.go") }
		for _, source := range slices.DeleteFunc(sources, isTest) {
			code, err := os.ReadFile(filepath.Join(root, source))
			require.NoError(t, err)
			assert.Empty(t, string(processes.Find(code)), "%s may import the package of %s", file, source)
		}
	}
}

// Reason explains to a student why a test did not pass. If the test failed, Reason quotes the explanation or the
// panic from its output, or else the output itself. For any other status, it describes that status.
func TestReasonIsTheUsefulPartOfTheOutput(t *testing.T) {
	for _, c := range []struct {
		result runner.Result
		want   string
	}{
		{runner.Result{Status: runner.Todo, Task: "2A.2"}, "task 2A.2 has not been written yet"},
		{runner.Result{Status: runner.TimedOut}, "an endless loop"},
		{runner.Result{Status: runner.TooMuchOutput}, "printed more"},
		{runner.Result{Status: runner.Vanished, Output: "--- PASS"}, "before the test had passed"},
		{runner.Result{Status: runner.Failed, Output: "    x_test.go:1: \n        given     a\n        expected  b\n        got       c\n        rule      d\n"}, "given     a\nexpected  b\ngot       c\nrule      d"},
		{runner.Result{Status: runner.Failed, Output: "=== RUN   TestX\n--- FAIL: TestX\npanic: runtime error: index out of range\n\ngoroutine 7\n"}, "panic: runtime error: index out of range"},
		{runner.Result{Status: runner.Failed, Output: "plain words"}, "plain words"},
	} {
		require.Contains(t, Reason(c.result, lang.English), c.want)
	}
}

func TestEachStudentGetsADifferentTrace(t *testing.T) {
	require.NotEqual(t, OpenSeed("2A", "s1"), OpenSeed("2A", "s2"))
	require.Equal(t, OpenSeed("2A", "s1"), OpenSeed("2A", "S1"))
}

// The file has a byte order mark, an answer with spaces around it, and an answer that is a number instead of a string.
// Two answers were typed in full-width characters, and two are left out.
func TestReadAnswersToleratesCommonVariations(t *testing.T) {
	submitted := fstest.MapFS{"a": {Data: []byte("\ufeff" + `{"answers": [" yes ", 30000000, "１０２４", "ｕ９", "", null]}`)}}
	answers, err := readAnswers(submitted, "a")
	require.NoError(t, err)
	require.Equal(t, []string{"yes", "30000000", "1024", "u9", "", ""}, answers)
}
