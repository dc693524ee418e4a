package cli

import (
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"insideetcd/ch01-intro/support/testenv"
	"insideetcd/labs/internal/lab"
	"insideetcd/labs/internal/module"
)

// The tests in this file arrange folders as students do on their own machines.

// linkTo returns a new symbolic link to dir.
func linkTo(t *testing.T, dir string) string {
	link := filepath.Join(t.TempDir(), "link")
	err := os.Symlink(dir, link)
	if err == nil {
		_, err = os.Stat(link) // Wine may report success without creating the link
	}
	if err != nil {
		t.Skip(err) // Windows requires a privilege
	}
	return link
}

func TestStartCopiesACloneBehindASymbolicLink(t *testing.T) {
	l := afterAnUpdate(t)
	l.workspace = linkTo(t, l.clone)
	l.starts("")
	require.FileExists(t, filepath.Join(l.workspace, election))
}

func TestASymbolicLinkDoesNotHideThatAWorkspaceIsInTheClone(t *testing.T) {
	l := afterAnUpdate(t)
	link := linkTo(t, l.clone)
	for _, paths := range []struct{ clone, parent string }{
		{link, l.clone},
		{l.clone, link},
		{l.clone, linkTo(t, filepath.Join(l.clone, "labs"))},
	} {
		require.Error(t, lab.CheckNewDir(paths.clone, filepath.Join(paths.parent, "new", "lab")), paths)
	}
}

func TestStartNamesAPlaceOutsideAnotherWorkspace(t *testing.T) {
	for _, ids := range []struct{ outer, inner string }{{"own", "2B"}, {"own", "own"}, {"2A", "2B"}} {
		l := newLearner(t)
		home, err := filepath.EvalSymlinks(t.TempDir())
		require.NoError(t, err)
		outer := filepath.Join(home, "outer")
		require.Contains(t, l.runs("start "+ids.outer, outer), "is ready")

		l.workspace = outer
		better := filepath.Join(home, "inner")
		require.Contains(t, l.runs("start "+ids.inner, filepath.Join(outer, "more", "inner")), better)
		require.NoDirExists(t, filepath.Join(outer, "more"))
		require.Contains(t, l.runs("start "+ids.inner, better), "is ready")
	}
}

// Git refuses to read a repository that belongs to another user. It refuses an empty .git folder too, and a test
// can create that without being root.
func TestProgramsBuildInACloneThatGitRefuses(t *testing.T) {
	t.Setenv("GOFLAGS", "-buildvcs=auto") // Go's default, which this machine may have changed
	p := &program{root: t.TempDir()}
	require.NoError(t, os.Mkdir(filepath.Join(p.root, ".git"), 0o755))
	require.NoError(t, os.Mkdir(filepath.Join(p.root, "host"), 0o755))
	write(t, p.root, "go.mod", []byte("module insideetcd\n"))
	write(t, p.root, "host/main.go", []byte("package main\n\nfunc main() {}\n"))

	_, err := p.goBuild(t.Context(), "host")
	require.NoError(t, err)
}

func TestADownloadDoesNotTakeTheCommitOfTheRepositoryAroundIt(t *testing.T) {
	if _, err := exec.LookPath("git"); err != nil {
		t.Skip("git is not installed")
	}
	homework := t.TempDir()
	download := filepath.Join(homework, "inside-etcd-main")
	require.NoError(t, os.Mkdir(download, 0o755))
	for _, command := range []string{
		"init",
		"-c user.name=Ann -c user.email=ann@example.com -c commit.gpgsign=false commit --allow-empty -m first",
	} {
		_, err := commandOutput(t.Context(), homework, "git", strings.Fields(command)...)
		require.NoError(t, err)
	}

	require.NotEmpty(t, module.Commit(homework))
	require.Empty(t, module.Commit(download))
	require.False(t, lab.State{Commit: firstCommit}.FromOtherCommit(download))
}

// A watcher collects the output of `check -watch`, and takes the next of its steps whenever the command waits.
type watcher struct {
	strings.Builder
	steps []func()
}

func (w *watcher) Write(text []byte) (int, error) {
	if strings.HasPrefix(string(text), "Waiting for you") {
		w.steps[0]()
		w.steps = w.steps[1:]
	}
	return w.Builder.Write(text)
}

// Some editors, and git, remove a file before they write its new version.
func TestAWatchOutlastsAMissingFile(t *testing.T) {
	testenv.Long(t)
	l := newLearner(t)
	l.starts("")
	ctx, interrupt := context.WithCancel(t.Context())
	defer interrupt()

	state := read(t, l.workspace, lab.StateFile)
	w := &watcher{steps: []func(){
		func() { require.NoError(t, os.Remove(filepath.Join(l.workspace, election))) },
		func() {
			require.NoError(t, os.Remove(filepath.Join(l.workspace, lab.StateFile)))
			write(t, l.workspace, election, []byte("package paper\n"))
		},
		func() {
			write(t, l.workspace, lab.StateFile, state)
			write(t, l.workspace, election, read(t, l.clone, election))
		},
		interrupt,
	}}
	require.NoError(t, run(ctx, l.workspace, w, []string{"check", "-watch"}))
	require.Regexp(t, `(?s)▶ 2A.1.*is missing.*✓ 2A.c`, w.String())
}

// With GOFLAGS=-mod=mod, Go refuses to work below a go.work file, so a workspace gets one only if it needs it.
func TestALabsWorkspaceHasAGoWorkFileOnlyBelowAnother(t *testing.T) {
	l := afterAnUpdate(t)
	require.NoFileExists(t, filepath.Join(l.workspace, "go.work"))

	l.workspace = l.clone
	project := t.TempDir()
	write(t, project, "go.work", nil)
	require.NoError(t, os.Mkdir(filepath.Join(project, "inner"), 0o755))
	require.NoError(t, os.Rename(linkTo(t, t.TempDir()), filepath.Join(project, "outward")))
	for _, parent := range []string{project, linkTo(t, filepath.Join(project, "inner")), filepath.Join(project, "outward")} {
		l.runs("start 2A", filepath.Join(parent, "lab"))
		require.FileExists(t, filepath.Join(parent, "lab", "go.work"))
	}

	write(t, l.clone, "go.work", []byte("use ../other\n"))
	l.starts("")
	require.NotContains(t, string(read(t, l.workspace, "go.work")), "other")
}

func TestStartNamesTheFileOfASubmissionAboveTheClone(t *testing.T) {
	for _, id := range []string{"2A", "own"} {
		l := afterAnUpdate(t)
		home, err := filepath.EvalSymlinks(filepath.Dir(l.clone))
		require.NoError(t, err)
		require.NoError(t, lab.State{Lab: id}.Write(home))

		l.workspace = l.clone
		stray := filepath.Join(home, lab.StateFile)
		dir := filepath.Join(home, "below-"+id)
		require.Contains(t, l.runs("start 2A", dir), stray)
		require.NoError(t, os.Remove(stray))
		require.Contains(t, l.runs("start 2A", dir), "is ready")
	}
}
