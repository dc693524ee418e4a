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
	"insideetcd/labs/internal/lab"
	"insideetcd/labs/internal/sandbox"
	"insideetcd/labs/internal/similar"
	"insideetcd/labs/internal/texts"
)

// Language says how nodes are built and started. A command may begin with variables, as in a shell. In it, {dir} is the
// folder of the sources, and {runtime} what Runtime prints.
type Language struct {
	Files   string   `json:"files"`   // how the names of sources end
	Runtime []string `json:"runtime"` // prints the folder of the language, or its program in that folder's bin/
	Build   []string `json:"build"`   // runs in {dir}
	Run     []string `json:"run"`
	// SharedCache gives all builds the same home. Set it only if a build runs no code of the student.
	SharedCache bool `json:"shared_cache"`
}

// Languages are by name.
type Languages map[string]Language

// ReadLanguages reads the teacher's file, or with "" that of the clone.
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

func nodeLine(tree fs.FS) string {
	const byteOrderMark = "\ufeff" // added by some editors on Windows
	text, _ := lab.ReadFile(tree, NodeFile)
	trimmed := strings.TrimSpace(strings.TrimPrefix(string(text), byteOrderMark))
	line, _, _ := strings.Cut(trimmed, "\n")
	return strings.TrimSpace(line)
}

// Sources returns the language of a workspace or submission, and its files.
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

// Program is a node that can be started.
type Program struct {
	Command []string // with its variables
	box     sandbox.Box
	level   sandbox.Level
}

// Launch is that of a Trial.
func (p Program) Launch(empty string) (*exec.Cmd, error) {
	box := p.box
	if box.Dir == "" {
		box.Dir = empty
		box.Env = []string{"TMPDIR=" + empty}
	}
	return command(context.Background(), p.level, box, p.Command)
}

func command(ctx context.Context, level sandbox.Level, box sandbox.Box, words []string) (*exec.Cmd, error) {
	variables, words := cmdline.CutVariables(words)
	box.Env = slices.Concat(box.Env, variables)
	return level.Command(ctx, box, words)
}

// Local builds the node of a workspace, for its own student. The error may be texts.DoesNotBuild.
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

// build builds the sources in dir. In a sandbox, home is the compiler's.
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
	limited, cancel := context.WithTimeout(ctx, buildTimeout)
	defer cancel()
	cmd, err := command(limited, level, box, expand(l.Build))
	if err != nil {
		return Program{}, err
	}
	var output limitedBuffer
	cmd.Stdout, cmd.Stderr = &output, &output
	cmd.WaitDelay = time.Second
	err = cmd.Run()
	if errors.As(err, new(*exec.ExitError)) && ctx.Err() == nil {
		reason := cmp.Or(strings.TrimSpace(string(output)), err.Error())
		return Program{}, texts.Errorf(texts.DoesNotBuild, strings.ReplaceAll("\n"+reason, "\n", "\n  "))
	}
	if err != nil {
		return Program{}, fmt.Errorf("labs: %w", err)
	}
	return Program{Command: expand(l.Run), box: sandbox.Box{ReadOnly: []string{installDir, dir}}, level: level}, nil
}

// runtime asks where the language is. For a sandbox it prefers the system's: one in a home is out of reach.
func (l Language) findRuntime(ctx context.Context, level sandbox.Level) (runtime, installDir string, err error) {
	// The sandbox cannot reach an installation in somebody's home directory, so prefer the system's.
	// Go is an exception, because Debian's version is too old.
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

// head keeps the beginning of what is written.
type limitedBuffer []byte

func (b *limitedBuffer) Write(text []byte) (int, error) {
	room := 4000 - len(*b)
	*b = append(*b, text[:min(len(text), room)]...)
	return len(text), nil
}
