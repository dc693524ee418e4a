package track

import (
	"cmp"
	"context"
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

	"insideetcd/final/node/cmdline"
	"insideetcd/final/node/watchdog"
	"insideetcd/labs/internal/lab"
	"insideetcd/labs/internal/sandbox"
	"insideetcd/labs/internal/similar"
	"insideetcd/labs/internal/texts"
)

// A Language describes how to build and start nodes that are written in one programming language.
//
// As in a shell, Build and Run may begin with environment variables. In both, {dir} stands for the
// folder with the source files, and {runtime} for the output of the Runtime command.
type Language struct {
	// Files is the suffix of the language's source files, such as ".py".
	Files string `json:"files"`

	// Runtime is a command that prints where the language is installed. The command may print either
	// the folder itself, or the path of a program in that folder's bin directory.
	Runtime []string `json:"runtime"`

	// Build is the command that builds the node. It runs in {dir}.
	Build []string `json:"build"`

	// Run is the command that starts the node.
	Run []string `json:"run"`

	// SharedCache gives all builds the same home directory, so that they share the compiler's cache.
	// Set it only if a build never runs code that the student wrote.
	SharedCache bool `json:"shared_cache"`
}

// Languages maps the name of each supported language to its description.
type Languages map[string]Language

// ReadLanguages reads the supported languages from a JSON file. If file is "", ReadLanguages reads the
// default list in the given clone of this project.
func ReadLanguages(clone, file string) (all Languages, err error) {
	file = cmp.Or(file, filepath.Join(clone, Folder, "languages.json"))
	text, err := os.ReadFile(file)
	if err == nil {
		err = json.Unmarshal(text, &all)
	}
	if err != nil {
		return nil, fmt.Errorf("labs: %s: %w", file, err)
	}

	for name, l := range all {
		if len(l.Runtime) == 0 || len(l.Build) == 0 || len(l.Run) == 0 {
			return nil, fmt.Errorf("labs: %s: the language %s must set runtime, build and run", file, name)
		}
	}
	return all, nil
}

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
func (all Languages) Sources(tree fs.FS) (name string, _ similar.Files, _ error) {
	name = nodeLine(tree)
	l, known := all[name]
	if !known {
		supported := strings.Join(slices.Sorted(maps.Keys(all)), ", ")
		return name, nil, texts.Errorf(texts.NoLanguage, NodeFile, name, supported)
	}
	files, err := sources(tree, l.Files)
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

// Local builds the node in a student's own workspace, without a sandbox. If [NodeFile] holds a command
// rather than the name of a language, there is nothing to build. If the code does not compile, the error
// matches texts.DoesNotBuild (see [texts.Is]).
func (all Languages) Local(ctx context.Context, workspace string) (Program, error) {
	line := nodeLine(os.DirFS(workspace))
	if l, known := all[line]; known {
		return l.build(ctx, sandbox.Trusted, workspace, "")
	}

	command, err := cmdline.Split(line)
	if err != nil {
		return Program{}, texts.Errorf(texts.NoNodeLine, NodeFile)
	}
	return Program{Command: command, box: sandbox.Box{Dir: workspace}}, nil
}

const buildTimeout = 3 * time.Minute

// build builds the sources in dir. If home is not empty, it becomes the compiler's home directory.
func (l Language) build(ctx context.Context, level sandbox.Level, dir, home string) (Program, error) {
	runtime, installDir, err := l.findRuntime(ctx, level)
	if err != nil {
		return Program{}, err
	}
	placeholders := strings.NewReplacer("{dir}", dir, "{runtime}", runtime)
	expand := func(words []string) (expanded []string) {
		for _, word := range words {
			expanded = append(expanded, placeholders.Replace(word))
		}
		return expanded
	}

	box := sandbox.Box{Dir: dir, ReadOnly: []string{installDir}, Writable: []string{dir, home}, Compiler: true}
	if home != "" {
		box.Env = []string{"HOME=" + home, "TMPDIR=" + home}
	}
	limited, cancel := context.WithCancel(ctx)
	defer cancel()
	cmd, err := command(limited, level, box, expand(l.Build))
	if err != nil {
		return Program{}, err
	}

	var output limitedBuffer
	cmd.Stdout, cmd.Stderr = &output, &output
	cmd.WaitDelay = time.Second
	err = watchdog.Run(cmd, buildTimeout, cancel)
	if errors.As(err, new(*exec.ExitError)) && ctx.Err() == nil {
		reason := cmp.Or(strings.TrimSpace(string(output)), err.Error())
		return Program{}, texts.Errorf(texts.DoesNotBuild, strings.ReplaceAll("\n"+reason, "\n", "\n  "))
	}
	if err != nil {
		return Program{}, fmt.Errorf("labs: %w", err)
	}
	return Program{Command: expand(l.Run), box: sandbox.Box{ReadOnly: []string{installDir, dir}}, level: level}, nil
}

// findRuntime runs the language's Runtime command. It returns the command's output, and the folder in
// which the language is installed.
func (l Language) findRuntime(ctx context.Context, level sandbox.Level) (runtime, installDir string, err error) {
	// The sandbox cannot reach an installation in somebody's home directory, so prefer the one in
	// /usr/bin. Go is an exception, because Debian's version of Go is too old.
	program := l.Runtime[0]
	if level != sandbox.Trusted && program != "go" {
		if system, err := exec.LookPath("/usr/bin/" + program); err == nil {
			program = system
		}
	}

	output, err := exec.CommandContext(ctx, program, l.Runtime[1:]...).Output()
	if err != nil {
		return "", "", texts.Errorf(texts.NoRuntime, l.Runtime[0], err)
	}
	runtime = strings.TrimSpace(string(output))
	info, err := os.Stat(runtime)
	if err != nil {
		return "", "", texts.Errorf(texts.NoRuntime, l.Runtime[0], err)
	}

	if info.IsDir() {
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
