//go:build unix

package track

import (
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"insideetcd/ch01-intro/support/testenv"
)

// Each case lists the programs on a student's PATH, as shell scripts.
func TestPythonIsFoundUnderItsOtherNames(t *testing.T) {
	all, python := installed(t, "python")
	t.Setenv("REAL_PYTHON", python)
	const (
		works = `exec "$REAL_PYTHON" "$@"`
		stub  = "exit 49" // like the programs in Windows that only point to the Microsoft Store

		// Python 2 runs a command, but has neither os.fsencode nor the flag -I.
		python2 = `[ "$1" = -c ] && exec "$REAL_PYTHON" -c "import os, sys; del os.fsencode; sys.executable = '$0'; $2"`
	)

	for name, c := range map[string]struct {
		programs map[string]string
		found    bool
	}{
		"only python":   {map[string]string{"python": works}, true},
		"stubs and py":  {map[string]string{"python3": stub, "python": stub, "py": works}, true},
		"both versions": {map[string]string{"python": python2, "py": works}, true},
		"only Python 2": {map[string]string{"python": python2}, false},
		"only a stub":   {map[string]string{"python3": stub}, false},
	} {
		t.Run(name, func(t *testing.T) {
			bin := t.TempDir()
			for program, script := range c.programs {
				require.NoError(t, os.WriteFile(filepath.Join(bin, program), []byte("#!/bin/sh\n"+script), 0o755))
			}
			t.Setenv("PATH", bin)

			_, err := all.Local(t.Context(), chineseWorkspace(t, "python", "main.py", "pass"))
			if c.found {
				require.NoError(t, err)
			} else {
				require.ErrorContains(t, err, "apt install python3")
			}
		})
	}
}

// Python's build ignores PYTHONIOENCODING, so this test needs a real locale whose encoding is not UTF-8.
func TestPythonReportsSyntaxErrorsInUTF8(t *testing.T) {
	testenv.Long(t)
	all, _ := installed(t, "python")
	locales := t.TempDir()
	localedef := exec.CommandContext(t.Context(), "localedef", "-i", "C", "-f", "GBK", filepath.Join(locales, "zh_CN.GBK"))
	if err := localedef.Run(); err != nil {
		t.Skip("localedef:", err)
	}
	t.Setenv("LOCPATH", locales)
	t.Setenv("LC_ALL", "zh_CN.GBK")

	_, err := all.Local(t.Context(), chineseWorkspace(t, "python", "main.py", `print("任期"`))
	require.ErrorContains(t, err, "任期")
}

// A version manager, such as asdf or rustup, puts a program of its own on the PATH. If no version has been
// selected, that program explains the problem on standard error.
func TestAVersionManagersExplanationIsShown(t *testing.T) {
	all, err := ReadLanguages("../../..")
	require.NoError(t, err)
	bin := t.TempDir()
	const shim = "#!/bin/sh\necho 'run rustup default stable' >&2; exit 1"
	require.NoError(t, os.WriteFile(filepath.Join(bin, "rustc"), []byte(shim), 0o755))
	t.Setenv("PATH", bin)

	_, err = all.Local(t.Context(), chineseWorkspace(t, "rust", "main.rs", ""))
	require.ErrorContains(t, err, "run rustup default stable")
}
