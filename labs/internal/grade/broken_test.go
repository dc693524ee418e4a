package grade

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/fstest"
	"time"

	"insideetcd/ch01-intro/support/testenv"
	"insideetcd/labs/internal/course"
	"insideetcd/labs/internal/lab"
	"insideetcd/labs/internal/report"
	"insideetcd/labs/internal/sandbox"

	"github.com/stretchr/testify/require"
)

// files maps paths to file contents.
type files map[string]string

func (f files) tree() fstest.MapFS {
	tree := fstest.MapFS{}
	for name, content := range f {
		tree[name] = &fstest.MapFile{Data: []byte(content)}
	}
	return tree
}

const solution = "package code\nfunc Do(string) any { return 7 }"

var key = course.Key("a secret")

// smallLab returns a grader for a tiny lab, which builds much faster than a real one. The lab has one test for
// each name, which earns a point if Do returns 7 for that name.
func smallLab(t *testing.T, names ...string) Grader {
	testenv.Long(t)
	if err := sandbox.Full.Check(t.Context()); err != nil {
		t.Skip(err)
	}
	task := lab.Task{Functions: []lab.Function{{Package: "code", Func: "Do"}}}
	tests := `package lab; import ("flag"; "testing"; "small/code"); var _ = flag.Uint64("lab.seed", 0, "")`
	for _, name := range names {
		tests += fmt.Sprintf("\nfunc Test%s(t *testing.T) { if got := code.Do(%[1]q); got != 7 { t.Fatal(got) } }", name)
		task.Tests = append(task.Tests, lab.Test{Name: "Test" + name, Points: 1})
	}
	root := t.TempDir()
	clone := files{
		"go.mod":         "module small\ngo 1.27",
		"code/a.go":      "package code",
		"code/do.go":     solution,
		"lab/do_test.go": tests,
	}
	require.NoError(t, os.CopyFS(root, clone.tree()))
	return Grader{Root: root, Sandbox: sandbox.Full, Lab: lab.Lab{Folder: "lab", Tasks: []lab.Task{task}}}
}

func graded(t *testing.T, g Grader, submitted files, key course.Key) report.Report {
	r, err := g.Grade(t.Context(), Submission{Files: submitted.tree(), Student: "ann", Key: key})
	require.NoError(t, err)
	return r
}

// The report on a broken or unusual submission must tell the student what is wrong. Each case gives the submitted
// files, their points, and a pattern that the report must match.
//
// The lab has one test, which earns one point if the function Do in code/do.go returns 7, as it does in the correct
// solution.
func TestBadFilesGetAMessage(t *testing.T) {
	t.Parallel()
	g := smallLab(t, "Do")
	wrong := strings.Replace(solution, "7", "8", 1)
	for name, c := range map[string]struct {
		files  files
		points int
		says   string
	}{
		"does not compile": {
			files{"code/do.go": solution + "\nvar _ = x"}, 0, "code/do.go:3:9: undefined: x.*Fix this",
		},
		"no receiver": {
			files{"code/do.go": solution + "\nfunc () helper() {}"}, 0, "does not compile.*no receiver",
		},
		"another package": {files{"code/do.go": "package other"}, 0, "Do not change the `package"},
		"missing file":    {files{}, 0, "missing: open code/do.go.*labs pack"},
		"huge file":       {files{"code/do.go": strings.Repeat(" ", 2<<20)}, 0, "at most 1048576 bytes"},
		"embeds files":    {files{"code/do.go": `package code; import _ "embed"`}, 0, "This file may import bytes"},
		"new file": {
			files{"code/do.go": solution + "\nvar _ = f", "code/f.go": "package code; func f() {}"},
			0, `undefined: f.*"code/f.go" are not graded.*helper functions`,
		},
		"edited tests": {
			files{"code/do.go": wrong, "lab/do_test.go": "package lab", "code/do_test.go": "package code"},
			0, `check -run TestDo.*_test.go" are not graded`,
		},
		"changed go.mod": {files{"code/do.go": solution, "go.mod": "module other"}, 1, `"go.mod" are not graded`},
	} {
		t.Run(name, func(t *testing.T) {
			r := graded(t, g, c.files, nil)
			require.Equal(t, c.points, r.Points())
			require.Regexp(t, "(?s)"+c.says, fmt.Sprint(r.Items, r.Notes))
		})
	}
}

// badCode misbehaves in a different way in each test, so that one build is enough for all of them.
const badCode = `package code

import ("fmt"; "os"; "os/exec")

func Do(test string) any {
	var kept [][]byte
	switch test {
	case "Panics": return kept[1]
	case "Forks": return exec.Command(os.Args[0]).Start()
	case "FillsMemory": for range 64 { kept = append(kept, make([]byte, 1<<26)) }
	case "Prints": for { fmt.Printf("%999d\n", 0) }
	case "Deletes": return os.Remove("ROOT/go.mod")
	case "TellsTheSeed": return os.Args
	}
	return 7
}`

// Each way in which badCode misbehaves fails one test, with advice for the student, and TestWorks still earns its
// point. The code must also be unable to delete the teacher's files, or to leak a hidden seed into the report.
func TestBadCodeCostsOnlyItsOwnTest(t *testing.T) {
	t.Parallel()
	cases := []struct{ test, status, says string }{
		{"Panics", "failed", "out of range"},
		{"Forks", "failed", "use a goroutine"},
		{"FillsMemory", "memory", "keeps allocating"},
		{"Prints", "output", "remove your debugging output"},
		{"Deletes", "failed", "no such file"},       // the sandbox hides the teacher's files
		{"TellsTheSeed", "failed", "-test.count=1"}, // the code reveals its command line
	}
	var names []string
	for _, c := range cases {
		names = append(names, c.test)
	}
	g := smallLab(t, append(names, "Works")...)
	g.AllowAllImports, g.Limits.Time = true, time.Minute
	g.Lab.Hidden = lab.Hidden{Test: "TestTellsTheSeed", Seeds: 1, Points: 1}

	r := graded(t, g, files{"code/do.go": strings.Replace(badCode, "ROOT", g.Root, 1)}, key)
	for i, c := range cases {
		require.Equal(t, c.status, r.Items[i].Status, c.test)
		require.Regexp(t, "(?s)"+c.says+".*check -run Test"+c.test, r.Items[i].Output)
	}
	require.Equal(t, 1, r.Points())
	require.FileExists(t, filepath.Join(g.Root, "go.mod"))
	require.Contains(t, r.Part(report.Hidden).Items[0].Output, "try some seeds of your own")
	require.NotContains(t, fmt.Sprint(r), fmt.Sprint(key.Seed(g.Lab.ID, "ann", 0)))
}

func TestAnEndlessLoopIsStopped(t *testing.T) {
	t.Parallel()
	g := smallLab(t, "Do")
	g.Limits.Time = time.Second
	item := graded(t, g, files{"code/do.go": "package code; func Do(string) any { for {} }"}, nil).Items[0]
	require.Equal(t, "timeout", item.Status)
	require.Regexp(t, "(?s)an endless loop.*check -run TestDo", item.Output)
}

// A student's test earns the point for a mutant only by failing an assertion. It does so for the mutant that
// returns 8, but merely hangs on the mutant that blocks forever.
func TestATestThatDeadlocksDoesNotKillAMutant(t *testing.T) {
	t.Parallel()
	const ownTest = `package lab; import ("testing"; "small/code")
		func TestMutant(t *testing.T) { if code.Do("") != 7 { t.Fail() } }`
	const bug = `{"id": %q, "package": "code", "file": "do.go", "find": "return 7", "replace": %q,
		"caught_by": "lab.TestMutant", "rule": "seven", "story": "none"}`

	g := smallLab(t)
	g.Lab.Mutants = lab.Mutants{
		File: "mutant_test.go", Test: "TestMutant", Bugs: []string{"wrong", "deadlock"}, Points: 2,
	}
	require.NoError(t, os.CopyFS(g.Root, files{
		"lab/mutant_test.go":   ownTest,
		"labs/bugs/small.json": fmt.Sprintf("["+bug+","+bug+"]", "wrong", "return 8", "deadlock", "select {}"),
	}.tree()))

	var r report.Report
	require.NoError(t, g.mutants(t.Context(), Submission{Files: os.DirFS(g.Root)}, &r))
	require.Equal(t, 1, r.Items[0].Points, r.Items[0].Output)
	require.Zero(t, r.Items[1].Points)
	require.Contains(t, r.Items[1].Output, "must fail on an assertion")
}
