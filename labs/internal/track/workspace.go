// Package track has what surrounds the judge of "Build your own etcd" (labs/own/README.md).
//
//	workspace.go   the stages, and a student's folder
//	build.go       how a node is built and started, for its student or in the sandbox
//	judge.go       what the judge is asked, and what it says
//	story.go       shows a failure
//	grade.go       turns a submission into a report
package track

import (
	"context"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"runtime"
	"slices"
	"strings"

	"insideetcd/labs/internal/lab"
	"insideetcd/labs/internal/module"
	"insideetcd/labs/internal/similar"
	"insideetcd/labs/internal/texts"
)

const (
	ID       = "own" // of the track; its stages are own.1 and so on
	Folder   = "labs/own"
	NodeFile = "node.txt" // one line: the name of a language, or a command
)

// Load returns the track as a lab, whose tasks are the stages.
func Load(clone string) (lab.Lab, error) { return lab.Read(clone, Folder+"/track.json") }

// Stage returns the number of the stage with an ID.
func Stage(l lab.Lab, id string) (int, error) {
	i := slices.IndexFunc(l.Tasks, func(t lab.Task) bool { return t.ID == id })
	if i < 0 {
		return 0, texts.Errorf(texts.NoStage, id, len(l.Tasks))
	}
	return i + 1, nil
}

// Find returns the workspace of the track around dir, or "".
func Find(dir string) string {
	dir, _ = filepath.Abs(dir)
	for dir != filepath.Dir(dir) {
		if state, err := lab.ReadState(os.DirFS(dir)); err == nil && state.Lab == ID {
			return dir
		}
		dir = filepath.Dir(dir)
	}
	return ""
}

// starter returns the files with which a student begins.
func starter(clone, language string) (similar.Files, error) {
	files, _ := sources(os.DirFS(filepath.Join(clone, Folder, "starter", language)), "")
	if len(files) == 0 {
		return nil, texts.Errorf(texts.NoStarter, language)
	}
	if language != "go" {
		return files, nil
	}
	protocol, err := os.ReadFile(filepath.Join(clone, "final", "node", "protocol.go"))
	if err != nil {
		return nil, err
	}
	files["node/protocol.go"] = protocol
	files["main.go"] = []byte(strings.Replace(string(files["main.go"]), "insideetcd/final/node", "myetcd/node", 1))
	return files, nil
}

const goMod = "module myetcd\n\ngo 1.26.0\n"

// Start creates a workspace in dir. One that has NodeFile keeps its files, and gets only the commands again: git ignores them.
func writeGoModule(dir, clone string) error {
	sums, err := os.ReadFile(filepath.Join(clone, "go.sum"))
	if err != nil {
		return err
	}
	mod := fmt.Appendf(nil, "%s\nrequire insideetcd v0.0.0\n\nreplace insideetcd => %q\n", goMod, filepath.ToSlash(clone))
	return write(dir, similar.Files{"go.mod": mod, "go.sum": sums})
}

// Start creates a workspace in dir, and builds the labs program into it. If dir is a workspace already,
// Start keeps the student's files and progress. That is how a student gets the program back after cloning
// their workspace on another machine, since git ignores it.
func Start(ctx context.Context, dir, language string, s lab.State) error {
	dir, err := filepath.Abs(dir)
	if err != nil {
		return err
	}
	if _, err := os.Stat(filepath.Join(dir, NodeFile)); err != nil {
		if err := create(ctx, dir, language, s.Clone); err != nil {
			return err
		}
	}
	program := filepath.Join(dir, "labs")
	if runtime.GOOS == "windows" {
		program += ".exe"
	}
	build := exec.CommandContext(ctx, "go", "build", "-C", s.Clone, "-o", program, "./"+Folder)
	if output, err := build.CombinedOutput(); err != nil {
		return fmt.Errorf("labs: %w\n%s", err, output)
	}

	old, _ := lab.ReadState(os.DirFS(dir)) // a new workspace has no state yet
	s.Lab = ID
	s.Commit = module.Commit(s.Clone)
	s.Done, s.Hints = old.Done, old.Hints
	return s.Write(dir)
}

func create(ctx context.Context, dir, language, clone string) error {
	if err := lab.CheckNewDir(clone, dir); err != nil {
		return err
	}
	files, err := starter(clone, language)
	if err != nil {
		return err
	}
	files[NodeFile] = []byte(language + "\n")
	files[".gitignore"] = []byte("/labs\n/labs.exe\n/.lab.json\n/.cache/\n/*.zip\n/*.html\n/storm-*\n__pycache__/\n")
	if language == "go" {
		if err := writeGoModule(dir, clone); err != nil {
			return err
		}
	}
	if err := write(dir, files); err != nil {
		return err
	}
	_ = exec.CommandContext(ctx, "git", "init", "-q", dir).Run() // the workspace also works without git
	return nil
}

func write(dir string, files similar.Files) error {
	for name, content := range files {
		local, err := filepath.Localize(name)
		if err != nil {
			return fmt.Errorf("%s: %w", name, err)
		}
		file := filepath.Join(dir, local)
		if err := os.MkdirAll(filepath.Dir(file), 0o755); err != nil {
			return err
		}
		if err := os.WriteFile(file, content, 0o644); err != nil {
			return err
		}
	}
	return nil
}

const (
	maxFiles = 200
	maxBytes = 2 << 20
)

// sources returns the files of a tree whose names end with suffix, except in hidden and generated folders.
func sources(tree fs.FS, suffix string) (similar.Files, error) {
	files := similar.Files{}
	size := 0
	err := fs.WalkDir(tree, ".", func(name string, d fs.DirEntry, err error) error {
		if err != nil || name == "." {
			return err
		}

		base := path.Base(name)
		isHidden := strings.HasPrefix(base, ".") || base == "vendor"
		if d.IsDir() && (isHidden || strings.HasPrefix(base, "__")) {
			return fs.SkipDir
		}
		if d.IsDir() || isHidden || !strings.HasSuffix(name, suffix) {
			return nil
		}
		files[name], err = lab.ReadFile(tree, name)
		size += len(files[name])
		if size > maxBytes || len(files) > maxFiles {
			return texts.Errorf(texts.TooLarge, maxFiles, maxBytes>>20)
		}
		return err
	})
	return files, err
}
