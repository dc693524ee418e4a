package track

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
	"testing/synctest"

	"github.com/stretchr/testify/require"

	"insideetcd/labs/internal/report"
	"insideetcd/labs/internal/sandbox"
	"insideetcd/labs/internal/texts"
)

// A scriptedJudge maps the names of checks to their failures. A nil scriptedJudge never finishes a check.
type scriptedJudge map[string]*Failure

func (scriptedJudge) Checks(int) []Check {
	return []Check{
		{Name: "first", Points: 20},
		{Name: "central", Points: 30, Central: true},
		{Name: "last", Points: 50},
	}
}

func (j scriptedJudge) Try(ctx context.Context, t Trial) (Verdict, error) {
	if j == nil {
		<-ctx.Done()
	}
	return Verdict{Failure: j[t.Check]}, ctx.Err()
}

// A failed check costs its own points, except that a failure of the central check costs all points and skips the
// remaining checks. The checks first, central and last are worth 20, 30 and 50 points.
func TestWhatAFailureCosts(t *testing.T) {
	grade := func(j scriptedJudge) (r report.Report) {
		g := Grader{Judge: j}
		require.NoError(t, g.runChecks(t.Context(), Program{}, "", &r))
		require.Equal(t, 100, r.Max())
		return r
	}

	// A crash and a safety violation cost the same, so hiding a violation behind a crash gains nothing.
	for _, failure := range []*Failure{{Safety: false}, {Safety: true}} {
		require.Equal(t, 80, grade(scriptedJudge{"first": failure}).Points())
		require.Equal(t, 50, grade(scriptedJudge{"last": failure}).Points())

		r := grade(scriptedJudge{"central": failure})
		require.Zero(t, r.Points())
		require.Contains(t, r.Notes[0], "central check")
		require.Equal(t, "skipped", r.Items[2].Status)
	}
}

// If the checks run out of time while a class is graded, the result must be an error instead of zero points. A nil
// scriptedJudge never finishes a check.
func TestRunningOutOfTimeIsNotAGrade(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g := Grader{Judge: scriptedJudge(nil), ForClass: true}
		err := g.runChecks(t.Context(), Program{}, "", &report.Report{})
		require.True(t, texts.Is(err, texts.StageTooSlow), err)
	})
}

// If a submission needs a module that the teacher cannot download, the error must tell the teacher what to do, and
// must not blame the submission for failing to build. Here the teacher's module cache is empty, and downloads are
// disabled.
func TestAModuleThatTheTeacherLacksIsNotTheStudentsFault(t *testing.T) {
	t.Setenv("GOMODCACHE", t.TempDir())
	t.Setenv("GOPROXY", "off")
	g := Grader{Root: "../../..", scratch: t.TempDir()}
	files := Files{"main.go": []byte(`package main; import _ "insideetcd/ch05-wal-snap/wal"`)}

	_, err := g.build(t.Context(), "go", files)
	require.ErrorContains(t, err, "go mod download")
	require.False(t, texts.Is(err, texts.DoesNotBuild))
}

// An older Node.js runs the starter code, but lacks features that a student may use. The submission must
// be held instead of getting no points, and a student who has that version must be told to install another. Here the
// installed Node.js claims to be of each version.
func TestAnOldNodeJSIsNotTheStudentsFault(t *testing.T) {
	all, _ := installed(t, "javascript")
	claim := t.TempDir()
	t.Setenv("NODE_OPTIONS", fmt.Sprintf(`--require "%s"`, filepath.ToSlash(filepath.Join(claim, "version.js"))))
	workspace := chineseWorkspace(t, "javascript", "main.js", `const value = {}.value ?? "";`)

	for version, isTooOld := range map[string]bool{"18.20.4": true, "25.9.0": true, "26.0.0": false} {
		script := fmt.Appendf(nil, `Object.defineProperty(process.versions, "node", { value: %q })`, version)
		require.NoError(t, write(claim, Files{"version.js": script}))
		g := Grader{Root: "../../..", Judge: scriptedJudge{}, Languages: all, Sandbox: sandbox.None}
		t.Cleanup(g.Close)

		r, gradeErr := g.Grade(t.Context(), os.DirFS(workspace), "ada")
		_, checkErr := all.Local(t.Context(), workspace)
		if !isTooOld {
			require.NoError(t, gradeErr)
			require.NoError(t, checkErr)
			require.Equal(t, 100, r.Points())
			continue
		}
		require.True(t, texts.Is(gradeErr, texts.StarterFails), "%s: %v", version, gradeErr)
		require.True(t, texts.Is(checkErr, texts.NoRuntime), "%s: %v", version, checkErr)
		require.ErrorContains(t, gradeErr, version+" is too old")
		require.ErrorContains(t, gradeErr, "Node.js 26+")
	}
}

// The map lists the stages that each package already solves. A node that imports the package gets no points for those
// stages, but may still get points for the others.
func TestImportingASolutionCostsOnlyTheStagesThatItSolves(t *testing.T) {
	for path, solved := range map[string][]int{
		"insideetcd/ch02-raft/paper":    {2, 3, 5, 6},
		"insideetcd/ch03-etcdraft/raft": {2, 3, 5, 6},
		"insideetcd/ch05-wal-snap/wal":  {4},
		"insideetcd/ch06-storage/mvcc":  {1, 7},
	} {
		var refused []int
		for stage := 1; stage <= 7; stage++ {
			if !mayImport(path, stage) {
				refused = append(refused, stage)
			}
		}
		require.Equal(t, solved, refused, path)
	}
}

func TestANodeCanImportFromACloneWithASpaceInItsPath(t *testing.T) {
	g := &Grader{Root: filepath.Join(t.TempDir(), "my course", "inside etcd")}
	require.NoError(t, write(g.Root, Files{
		"go.mod":         []byte("module insideetcd\n\ngo 1.27.0\n"),
		"go.sum":         nil,
		"paper/paper.go": []byte("package paper\n"),
	}))
	dir := t.TempDir()
	source := "package main\n\nimport _ \"insideetcd/paper\"\n\nfunc main() {}\n"
	require.NoError(t, write(dir, Files{"main.go": []byte(source)}))

	require.NoError(t, g.addModule(t.Context(), dir, true))
	require.NoError(t, os.RemoveAll(g.Root), "the sandbox hides the clone")
	build := exec.Command("go", "build", "-buildvcs=false")
	build.Dir = dir
	output, err := build.CombinedOutput()
	require.NoError(t, err, "%s", output)
}
