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
	if err = cmp.Or(err, json.Unmarshal(text, &all)); err != nil {
		return nil, fmt.Errorf("labs: %s: %w", file, err)
	}
	for name, l := range all {
		if len(l.Runtime) == 0 || len(l.Build) == 0 || len(l.Run) == 0 {
			return nil, fmt.Errorf("labs: %s: %s needs runtime, build and run", file, name)
		}
	}
	return all, nil
}

func nodeLine(tree fs.FS) string {
	text, _ := lab.ReadFile(tree, NodeFile) // without it the line is empty, which is no language
	line, _, _ := strings.Cut(strings.TrimSpace(strings.TrimPrefix(string(text), "\ufeff")), "\n")
	return strings.TrimSpace(line)
}

// Sources returns the language of a workspace or submission, and its files.
func (all Languages) Sources(tree fs.FS) (name string, _ similar.Files, _ error) {
	name = nodeLine(tree)
	l, known := all[name]
	if !known {
		return name, nil, texts.Errorf(texts.NoLanguage, NodeFile, name, strings.Join(slices.Sorted(maps.Keys(all)), ", "))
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
		box.Dir, box.Env = empty, []string{"TMPDIR=" + empty}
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

const buildTime = 3 * time.Minute

// build builds the sources in dir. In a sandbox, home is the compiler's.
func (l Language) build(ctx context.Context, level sandbox.Level, dir, home string) (Program, error) {
	runtime, mount, err := l.runtime(ctx, level)
	if err != nil {
		return Program{}, err
	}
	fill := func(words []string) (filled []string) {
		for _, word := range words {
			filled = append(filled, strings.NewReplacer("{dir}", dir, "{runtime}", runtime).Replace(word))
		}
		return filled
	}
	box := sandbox.Box{Dir: dir, ReadOnly: []string{mount}, Writable: []string{dir, home}, Compiler: true}
	if home != "" {
		box.Env = []string{"HOME=" + home, "TMPDIR=" + home}
	}
	limited, cancel := context.WithTimeout(ctx, buildTime)
	defer cancel()
	cmd, err := command(limited, level, box, fill(l.Build))
	if err != nil {
		return Program{}, err
	}
	said := &head{}
	cmd.Stdout, cmd.Stderr, cmd.WaitDelay = said, said, time.Second
	if err := cmd.Run(); errors.As(err, new(*exec.ExitError)) && ctx.Err() == nil {
		return Program{}, texts.Errorf(texts.DoesNotBuild, strings.ReplaceAll("\n"+cmp.Or(strings.TrimSpace(string(*said)), err.Error()), "\n", "\n  "))
	} else if err != nil {
		return Program{}, fmt.Errorf("labs: %w", err)
	}
	return Program{fill(l.Run), sandbox.Box{ReadOnly: []string{mount, dir}}, level}, nil
}

// runtime asks where the language is. For a sandbox it prefers the system's: one in a home is out of reach.
func (l Language) runtime(ctx context.Context, level sandbox.Level) (runtime, folder string, err error) {
	program := l.Runtime[0]
	if system, err := exec.LookPath("/usr/bin/" + program); err == nil && level != sandbox.Trusted && program != "go" { // Debian's go is too old
		program = system
	}
	said, err := exec.CommandContext(ctx, program, l.Runtime[1:]...).Output()
	runtime = strings.TrimSpace(string(said))
	info, errStat := os.Stat(runtime)
	if err = cmp.Or(err, errStat); err != nil {
		return "", "", texts.Errorf(texts.NoRuntime, l.Runtime[0], err)
	}
	if info.IsDir() {
		return runtime, runtime, nil
	}
	return runtime, filepath.Dir(filepath.Dir(runtime)), nil
}

// head keeps the beginning of what is written.
type head []byte

func (h *head) Write(text []byte) (int, error) {
	*h = append(*h, text[:min(len(text), 4000-len(*h))]...)
	return len(text), nil
}
