package track

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"insideetcd/labs/internal/cmdline"
	"insideetcd/labs/internal/lab"
	"insideetcd/labs/internal/sandbox"
	"insideetcd/labs/internal/texts"
	"insideetcd/labs/internal/watchdog"
)

// A Language describes how to build and start nodes that are written in one programming language.
//
// As in a shell, Build and Run may begin with environment variables. In both, {dir} stands for the
// folder with the source files, {runtime} for the path that Runtime finds, and {bin} for the folder that
// contains that path. The word {sources} stands for all the files that have the first suffix in Files.
type Language struct {
	// Files lists the suffixes of the files that a student hands in, such as ".cpp" and ".h".
	Files []string `json:"files"`

	// Main is an optional pattern for the file that must be in a node's top folder, such as "main.py". A
	// submission without it is held, because the file has probably been moved or renamed.
	Main string `json:"main"`

	// Install tells the user what to install if the language is missing.
	Install string `json:"install"`

	// Runtime is a command that prints where the language is installed. The command may print either
	// the folder itself, or the path of a program in that folder's bin directory. A program without
	// arguments is not run, and its own path is used instead. If the version is too old for what students
	// may write, the command should say so and fail, because otherwise their code would be blamed.
	Runtime []string `json:"runtime"`

	// OtherNames lists the programs to try, in order, if the one in Runtime is missing or fails. On
	// Windows, for example, python3 is often a stub that only points to the Microsoft Store.
	OtherNames []string `json:"other_names"`

	// Reads holds patterns for the folders that must be visible in the sandbox, besides the installation.
	Reads []string `json:"reads"`

	// Build is the command that builds the node. It runs in {dir}, and should write to {dir}/.cache.
	Build []string `json:"build"`

	// Run is the command that starts the node.
	Run []string `json:"run"`

	// SharedCache gives all builds the same home directory, so that they share the compiler's cache.
	// Set it only if a build never runs code that the student wrote.
	SharedCache bool `json:"shared_cache"`
}

// Languages maps the name of each supported language to its description.
type Languages map[string]Language

// ReadLanguages reads the supported languages from a clone of this project.
func ReadLanguages(clone string) (all Languages, err error) {
	file := filepath.Join(clone, Folder, "languages.json")
	text, err := os.ReadFile(file)
	if err == nil {
		err = json.Unmarshal(text, &all)
	}
	if err != nil {
		return nil, fmt.Errorf("labs: %s: %w", file, err)
	}

	for name, l := range all {
		if len(l.Files) == 0 || len(l.Runtime) == 0 || len(l.Build) == 0 || len(l.Run) == 0 {
			return nil, fmt.Errorf("labs: %s: the language %s must set files, runtime, build and run", file, name)
		}
	}
	return all, nil
}

// names lists the languages for an error message.
func (all Languages) names() string { return strings.Join(slices.Sorted(maps.Keys(all)), ", ") }

// nodeLine returns the first line of a workspace's [NodeFile], or "" if the file cannot be read.
func nodeLine(tree fs.FS) string {
	const byteOrderMark = "\ufeff" // added by some editors on Windows
	text, _ := lab.ReadFile(tree, NodeFile)
	trimmed := strings.TrimSpace(strings.TrimPrefix(string(text), byteOrderMark))
	line, _, _ := strings.Cut(trimmed, "\n")
	return strings.TrimSpace(line)
}

// Sources returns the language and the source files of a workspace or a submission. It returns an error
// if the language is not supported, or if there are too many files.
func (all Languages) Sources(tree fs.FS) (name string, _ Files, _ error) {
	name = nodeLine(tree)
	l, known := all[name]
	if !known {
		return name, nil, texts.Errorf(texts.NoLanguage, NodeFile, name, all.names())
	}
	files, err := sources(tree, l.Files...)
	return name, files, err
}

// A Program is a student's node that has been built and is ready to start.
type Program struct {
	Command []string // may begin with environment variables
	box     sandbox.Box
	level   sandbox.Level
}

// Launch returns a command that starts the node. The method is suitable for [Trial.Launch]. The node
// runs in the given empty directory. However, if the student specified a custom command in [NodeFile],
// the node runs in the student's workspace instead.
func (p Program) Launch(empty string) (*exec.Cmd, error) {
	box := p.box
	if box.Dir == "" {
		box.Dir = empty
		box.Env = []string{"TMPDIR=" + empty}
	}
	return command(context.Background(), p.level, box, p.Command)
}

// command returns a command that runs in the sandbox. The command line in words may begin with
// environment variables.
func command(ctx context.Context, level sandbox.Level, box sandbox.Box, words []string) (*exec.Cmd, error) {
	variables, words := cmdline.CutVariables(words)
	box.Env = slices.Concat(box.Env, variables)
	return level.Command(ctx, box, words)
}

// useGoWork is the environment variable that lets Go read the workspace's go.work file, which says where the clone is.
// The labs command turns such files off for everything else that it runs.
const useGoWork = "GOWORK=auto"

// Local builds the node in a student's own workspace, without a sandbox. If [NodeFile] holds a command
// rather than the name of a language, there is nothing to build. If the code does not compile, the error
// matches texts.DoesNotBuild (see [texts.Is]).
func (all Languages) Local(ctx context.Context, workspace string) (Program, error) {
	line := nodeLine(os.DirFS(workspace))
	if line == "go" {
		mod, _ := os.ReadFile(filepath.Join(workspace, "go.mod")) // a missing file gets the same advice
		if !slices.Contains(strings.Fields(string(mod)), "myetcd") {
			return Program{}, texts.Errorf(texts.WrongModule)
		}
	}
	if l, known := all[line]; known {
		l.Build = slices.Concat([]string{useGoWork}, l.Build)
		return l.build(ctx, sandbox.Trusted, workspace, "")
	}

	command, err := cmdline.Split(line)
	if err != nil || line == noLanguage {
		return Program{}, texts.Errorf(texts.NoNodeLine, NodeFile, all.names())
	}
	return Program{Command: slices.Concat([]string{useGoWork}, command), box: sandbox.Box{Dir: workspace}}, nil
}

const buildTimeout = 3 * time.Minute

// builtFile is the file in a workspace that holds a hash of the inputs of the last successful build.
const builtFile = ".cache/built"

// build builds the sources in dir. If home is not empty, it becomes the compiler's home directory.
func (l Language) build(ctx context.Context, level sandbox.Level, dir, home string) (Program, error) {
	runtime, installDir, err := l.findRuntime(ctx, level)
	if err != nil {
		missing := texts.Errorf(texts.NoRuntime, l.Runtime[0], err, cmp.Or(l.Install, l.Runtime[0]))
		return Program{}, cmp.Or(ctx.Err(), missing)
	}
	files, err := sources(os.DirFS(dir), l.Files...)
	if err != nil {
		return Program{}, err
	}

	visible := []string{installDir}
	for _, pattern := range l.Reads {
		matches, _ := filepath.Glob(pattern) // a malformed pattern matches nothing
		visible = append(visible, matches...)
	}
	program := Program{
		Command: l.expand(l.Run, dir, runtime, files),
		box:     sandbox.Box{ReadOnly: append(visible, dir)},
		level:   level,
	}

	// Skip the build if nothing has changed since the last one. A compiler that has a cache decides
	// this for itself, because it also knows about imports from outside the workspace.
	words := l.expand(l.Build, dir, runtime, files)
	inputs := sha256.Sum256(fmt.Appendf(nil, "%q %q", words, files))
	built, _ := os.ReadFile(filepath.Join(dir, builtFile))
	if !l.SharedCache && slices.Equal(built, inputs[:]) {
		return program, nil
	}

	// A build that fails may damage the previous result, so forget that result first.
	if err := write(dir, Files{builtFile: nil}); err != nil {
		return Program{}, err
	}
	box := sandbox.Box{Dir: dir, ReadOnly: visible, Writable: []string{dir, home}, Compiler: true}
	if home != "" {
		box.Env = []string{"HOME=" + home, "TMPDIR=" + home, "GOWORK=off"} // a sandbox inherits no variables
	}
	err = compile(ctx, level, box, words)
	if err == nil && level == sandbox.Trusted {
		err = write(dir, Files{builtFile: inputs[:]})
	}
	return program, err
}

// expand replaces the placeholders in a command.
func (l Language) expand(words []string, dir, runtime string, files Files) (expanded []string) {
	placeholders := strings.NewReplacer("{dir}", dir, "{runtime}", runtime, "{bin}", filepath.Dir(runtime))
	for _, word := range words {
		if word != "{sources}" {
			expanded = append(expanded, placeholders.Replace(word))
			continue
		}
		for _, name := range slices.Sorted(maps.Keys(files)) {
			if strings.HasSuffix(name, l.Files[0]) {
				expanded = append(expanded, "./"+name) // so that no file can pose as a flag
			}
		}
	}
	return expanded
}

// compile runs a compiler, which may write to all folders in box.Dir.
func compile(ctx context.Context, level sandbox.Level, box sandbox.Box, words []string) error {
	if err := level.Lend(box.Dir); err != nil {
		return err
	}
	limited, cancel := context.WithCancel(ctx)
	defer cancel()
	cmd, err := command(limited, level, box, words)
	if err != nil {
		return err
	}

	var output limitedBuffer
	cmd.Stdout, cmd.Stderr = &output, &output
	cmd.WaitDelay = time.Second
	err = watchdog.Run(cmd, buildTimeout, cancel)
	if errors.As(err, new(*exec.ExitError)) && ctx.Err() == nil {
		reason := cmp.Or(strings.TrimSpace(string(output)), err.Error())
		return texts.Errorf(texts.DoesNotBuild, strings.ReplaceAll("\n"+reason, "\n", "\n  "))
	}
	return err
}

// findRuntime returns the path that l.Runtime finds, and the folder in which the language is installed.
// If the command works under none of its names, findRuntime returns the error for the first name.
func (l Language) findRuntime(ctx context.Context, level sandbox.Level) (runtime, installDir string, err error) {
	var firstErr error
	for _, program := range slices.Concat(l.Runtime[:1], l.OtherNames) {
		runtime, installDir, err = l.tryRuntime(ctx, level, program)
		if err == nil {
			return runtime, installDir, nil
		}
		firstErr = cmp.Or(firstErr, err)
	}
	return "", "", firstErr
}

// tryRuntime is like findRuntime, but tries only the given program.
func (l Language) tryRuntime(
	ctx context.Context, level sandbox.Level, program string,
) (runtime, installDir string, err error) {
	// The sandbox cannot reach an installation in somebody's home directory, so prefer the one in
	// /usr/bin. Go is an exception, because Debian's version of Go is too old.
	if level != sandbox.Trusted && program != "go" {
		if system, err := exec.LookPath("/usr/bin/" + program); err == nil {
			program = system
		}
	}

	runtime, err = exec.LookPath(program)
	if err != nil {
		return "", "", err
	}
	if len(l.Runtime) > 1 {
		var stderr limitedBuffer // where a version manager explains why it cannot start the program
		cmd := exec.CommandContext(ctx, program, l.Runtime[1:]...)
		cmd.Stderr = &stderr
		output, err := cmd.Output()
		if err != nil {
			return "", "", fmt.Errorf("%s%s%w", output, stderr, err)
		}
		runtime = strings.TrimSpace(string(output))
	}

	// A link such as /usr/bin/javac leads through folders that the sandbox hides.
	if level != sandbox.Trusted {
		if runtime, err = filepath.EvalSymlinks(runtime); err != nil {
			return "", "", err
		}
	}
	if info, err := os.Stat(runtime); err == nil && info.IsDir() {
		return runtime, runtime, nil
	}
	return runtime, filepath.Dir(filepath.Dir(runtime)), nil
}

// A limitedBuffer is an io.Writer that keeps the first 4,000 bytes and discards the rest.
type limitedBuffer []byte

func (b *limitedBuffer) Write(text []byte) (int, error) {
	room := 4000 - len(*b)
	*b = append(*b, text[:min(len(text), room)]...)
	return len(text), nil
}
