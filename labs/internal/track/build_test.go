package track

import (
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestAMissingCompilerSaysWhatToInstall(t *testing.T) {
	all, err := ReadLanguages("../../..")
	require.NoError(t, err)
	dir := t.TempDir()
	require.NoError(t, write(dir, Files{NodeFile: []byte("java")}))
	t.Setenv("PATH", dir)

	_, err = all.Local(t.Context(), dir)
	require.ErrorContains(t, err, "apt install default-jdk-headless")
}

// Creating a workspace fails for an unknown language, and the error lists the known ones. With the language "none",
// the workspace has no source files, and building it tells the student to name a language in node.txt.
func TestAnEmptyWorkspaceAsksForALanguage(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "myetcd")
	require.ErrorContains(t, create(t.Context(), dir, "c++", "../../.."), "Choose one of cpp, go,")
	require.NoError(t, create(t.Context(), dir, "none", "../../.."))

	files, err := sources(os.DirFS(dir), "")
	require.NoError(t, err)
	require.Equal(t, Files{NodeFile: []byte("none\n")}, files)
	_, err = Languages{}.Local(t.Context(), dir)
	require.ErrorContains(t, err, "Write one line in node.txt")
}

func TestAGoModuleMustHaveTheNameUnderWhichItIsGraded(t *testing.T) {
	dir := t.TempDir()
	require.NoError(t, write(dir, Files{NodeFile: []byte("go"), "go.mod": []byte("module mine")}))

	_, err := Languages{}.Local(t.Context(), dir)
	require.ErrorContains(t, err, "must be named myetcd")
}

// A successful build is reused until a source file changes, but a failed build is always repeated. The build script
// counts its runs by adding one byte to a file named "builds". It then executes a.h, which contains "true" or
// "false", so that the build succeeds or fails.
func TestOnlyAChangeCausesANewBuild(t *testing.T) {
	if _, err := exec.LookPath("sh"); err != nil {
		t.Skip(err)
	}
	all := Languages{"shell": {
		Files:   []string{".sh", ".h"},
		Runtime: []string{"sh"},
		Build:   []string{"sh", "{sources}"},
	}}
	dir := t.TempDir()
	files := Files{NodeFile: []byte("shell"), "main.sh": []byte("echo >>builds; . ./a.h")}
	require.NoError(t, write(dir, files))

	for _, step := range []struct {
		header string
		builds int
	}{{"true", 1}, {"true", 1}, {"false", 2}, {"false", 3}, {"true", 4}} {
		require.NoError(t, write(dir, Files{"a.h": []byte(step.header)}))
		_, err := all.Local(t.Context(), dir)
		require.Equal(t, step.header == "true", err == nil, err)

		builds, err := os.ReadFile(filepath.Join(dir, "builds"))
		require.NoError(t, err)
		require.Len(t, builds, step.builds)
	}
}
