package main

import (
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

// Git brings go.mod from the student's other machine, where the clone has another path. The file has the second
// version if `go mod tidy` has removed the requirement and later added it again.
func TestAGoWorkspaceMovesToAnotherMachine(t *testing.T) {
	testenv.Long(t)
	t.Setenv("LC_ALL", "en")
	created := t.TempDir()
	run(t, created, "go", "mod", "init", "myetcd") // asks for the version of Go on this machine
	for _, version := range []string{"v0.0.0", "v0.0.0-00010101000000-000000000000"} {
		workspace := t.TempDir()
		files := map[string]string{
			"node.txt": "go\n",
			"main.go":  "package main\n\nimport _ \"insideetcd/ch01-intro/model\"\n\nfunc main() {}\n",
			"go.sum":   read(t, clone, "go.sum"),
			"go.mod": read(t, created, "go.mod") + "\n// mine\nrequire insideetcd " + version +
				"\n\nreplace insideetcd => \"/the other machine/clone\"\n",
		}
		write(t, workspace, files)

		run(t, clone, "go", "run", "./labs", "start", "own", workspace)
		require.Contains(t, run(t, workspace, "go", "run", "./labs", "check"), "go run ./labs check own.1/put")
		for name, text := range files {
			require.Equal(t, text, read(t, workspace, name), "git must not take a change back to the other machine")
		}

		// A command of the student's own finds the clone too.
		write(t, workspace, map[string]string{"node.txt": "go list -deps ."})
		require.Contains(t, run(t, workspace, "go", "run", "./labs", "check"), "internal/goarch")
	}
}

// The workspace was created when the clone required Go 1.26.0, so Go now refuses its go.work file.
func TestStartRepairsAWorkspaceThatAsksForAnOlderGo(t *testing.T) {
	testenv.Long(t)
	t.Setenv("LC_ALL", "en")
	workspace := t.TempDir()
	run(t, clone, "go", "run", "./labs", "start", "own", workspace)
	for _, name := range []string{"go.mod", "go.work", "labs/go.mod"} {
		write(t, workspace, map[string]string{name: strings.Replace(read(t, workspace, name), module.GoDirective, "go 1.26.0\n", 1)})
	}
	require.Error(t, exec.Command("go", "-C", workspace, "list", "./labs").Run())

	files := map[string]string{
		"go.mod":  read(t, workspace, "go.mod"),
		"main.go": "package main\n\nimport _ \"insideetcd/ch01-intro/model\"\n\nfunc main() {}\n",
	}
	write(t, workspace, files)
	state, err := lab.ReadState(os.DirFS(workspace))
	require.NoError(t, err)
	state.Student, state.Lang, state.Failed = "ann", "zh-CN", "own.2/calm"
	state.Done, state.Hints = []string{"own.1"}, map[string]int{"own.2": 1}
	require.NoError(t, state.Write(workspace))
	files[lab.StateFile] = read(t, workspace, lab.StateFile)

	run(t, clone, "go", "run", "./labs", "start", "own", workspace)
	for name, text := range files {
		require.Equal(t, text, read(t, workspace, name))
	}
	require.Contains(t, run(t, workspace, "go", "run", "./labs", "check"), "go run ./labs check own.2/")
}

// The student's go.work lists neither the clone nor the workspaces, and the temporary files are below it too.
func TestTheCommandsIgnoreAGoWorkFileOfAnotherProject(t *testing.T) {
	testenv.Long(t)
	t.Setenv("LC_ALL", "en")
	home := t.TempDir()
	write(t, home, map[string]string{"go.work": module.GoDirective + "use ./other\n", "other/go.mod": "module other\n"})
	lab, own := filepath.Join(home, "lab"), filepath.Join(home, "own")
	run(t, clone, "go", "run", "./labs", "start", "2A", lab)
	run(t, clone, "go", "run", "./labs", "start", "own", own, "-student", "ann")
	run(t, lab, "go", "list", "./labs")

	temporary := filepath.Join(home, "other")
	t.Setenv("TMPDIR", temporary)
	t.Setenv("TMP", temporary) // for Windows
	run(t, own, "go", "run", "./labs", "pack")
	graded := run(t, own, "go", "run", "./labs", "grade", "-sandbox", "none", "-submission", "own-ann.zip")
	require.Contains(t, graded, "no idea what to do with put", "the starter code was built, and has run")

	// The test cannot put a file above the clone, but this variable has the same effect.
	labs := filepath.Join(home, "labs.exe")
	run(t, clone, "go", "build", "-buildvcs=false", "-o", labs, "./labs")
	t.Setenv("GOWORK", filepath.Join(home, "go.work"))
	require.Contains(t, run(t, lab, labs, "check"), "▶ 2A.1")
}
