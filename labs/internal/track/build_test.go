package track

import (
	"flag"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"insideetcd/ch01-intro/support/testenv"
	"insideetcd/labs/internal/sandbox"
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

// The test binary also serves as a compiler. It counts its runs by adding one byte to a file named "builds", and
// fails unless the file a.h contains "true".
func TestMain(m *testing.M) {
	flag.Parse()
	if flag.Arg(0) != "compile" {
		m.Run()
		return
	}

	builds, _ := os.ReadFile("builds")
	err := os.WriteFile("builds", append(builds, '.'), 0o600)
	header, _ := os.ReadFile("a.h")
	if err != nil || string(header) != "true" {
		os.Exit(1)
	}
}

// A successful build is reused until a source file changes, but a failed build is always repeated.
func TestOnlyAChangeCausesANewBuild(t *testing.T) {
	compiler, err := os.Executable()
	require.NoError(t, err)
	all := Languages{"c": {
		Files:   []string{".c", ".h"},
		Runtime: []string{compiler},
		Build:   []string{compiler, "compile", "{sources}"},
	}}
	dir := t.TempDir()
	files := Files{NodeFile: []byte("c"), "main.c": nil}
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

// installed returns all languages and the runtime of the named one. It skips the test if that language is missing.
func installed(t *testing.T, name string) (all Languages, runtime string) {
	all, err := ReadLanguages("../../..")
	require.NoError(t, err)
	runtime, _, err = all[name].findRuntime(t.Context(), sandbox.Trusted)
	if err != nil {
		t.Skip(err)
	}
	return all, runtime
}

// chineseWorkspace creates a workspace with one source file. Its path has a space, brackets and Chinese characters.
func chineseWorkspace(t *testing.T, language, file, source string) string {
	dir := filepath.Join(t.TempDir(), "我的 etcd [1]")
	require.NoError(t, write(dir, Files{NodeFile: []byte(language), file: []byte(source)}))
	return dir
}

// outputOf builds and runs the program in a workspace, and returns everything that it prints.
func outputOf(t *testing.T, all Languages, workspace string) string {
	program, err := all.Local(t.Context(), workspace)
	require.NoError(t, err)
	cmd, err := program.Launch(t.TempDir())
	require.NoError(t, err)
	output, err := cmd.CombinedOutput()
	require.NoError(t, err, "%s", output)
	return string(output)
}

// On a Chinese Windows, Python writes to pipes in GBK by default.
func TestPythonLogsInUTF8(t *testing.T) {
	all, _ := installed(t, "python")
	t.Setenv("PYTHONIOENCODING", "gbk")

	workspace := chineseWorkspace(t, "python", "main.py", `import sys; sys.stderr.write("任期")`)
	require.Equal(t, "任期", outputOf(t, all, workspace))
}

// On Windows, Python is usually installed in the user's folder, which may have a Chinese name.
func TestPythonIsFoundInAChineseFolder(t *testing.T) {
	all, _ := installed(t, "python")
	site := t.TempDir()
	require.NoError(t, write(site, Files{"sitecustomize.py": []byte(`import sys; sys.executable = "/小明/python"`)}))
	t.Setenv("PYTHONPATH", site)
	t.Setenv("PYTHONUTF8", "1") // for file names, as on Windows
	t.Setenv("PYTHONIOENCODING", "gbk")

	runtime, _, err := all["python"].findRuntime(t.Context(), sandbox.Trusted)
	require.NoError(t, err)
	require.Contains(t, runtime, "小明")
}

// The options in this test are Java's defaults on a Chinese Windows.
func TestJavaWritesUTF8(t *testing.T) {
	testenv.Long(t)
	all, javac := installed(t, "java")
	if err := exec.CommandContext(t.Context(), javac, "--release", "17", "-version").Run(); err != nil {
		t.Skip("javac is too old, or only a stub:", err)
	}
	t.Setenv("LC_ALL", "C.UTF-8") // for file names
	t.Setenv("JAVA_TOOL_OPTIONS", "-Dfile.encoding=GBK -Dstdout.encoding=GBK -Dstderr.encoding=GBK")

	t.Run("node", func(t *testing.T) {
		workspace := chineseWorkspace(t, "java", "Main.java", `class Main {
			public static void main(String[] args) { System.out.print("任期"); System.err.print("索引"); }
		}`)
		require.Contains(t, outputOf(t, all, workspace), "任期索引")
	})
	t.Run("compiler", func(t *testing.T) {
		_, err := all.Local(t.Context(), chineseWorkspace(t, "java", "Main.java", `class Main { int term = "任期"; }`))
		require.ErrorContains(t, err, "任期")
	})
}

// Node.js takes the kind of a module from the nearest package.json, which may belong to a project around the workspace.
func TestTheJavaScriptStarterRunsInsideAProjectOfESModules(t *testing.T) {
	all, _ := installed(t, "javascript")
	project := t.TempDir()
	require.NoError(t, write(project, Files{"package.json": []byte(`{"type": "module"}`)}))
	workspace := filepath.Join(project, "myetcd")
	require.NoError(t, create(t.Context(), workspace, "javascript", "../../.."))

	require.Empty(t, outputOf(t, all, workspace))
}
