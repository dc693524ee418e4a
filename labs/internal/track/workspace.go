// Package track supports "Build your own etcd", the series of stages in which students write a node
// from scratch (see labs/own/README.md). It does everything except test the node, which is the job of
// package judge.
//
// A student works in a folder called a workspace, which workspace.go creates from the starter code for
// their language. To check a stage, build.go builds the node, the judge runs it (judge.go defines the
// interface), and story.go presents any failure. For a teacher, grade.go does the same in a sandbox and
// turns the results into a report.
package track

import (
	"cmp"
	"context"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"insideetcd/labs/internal/lab"
	"insideetcd/labs/internal/module"
	"insideetcd/labs/internal/texts"
)

const (
	// ID identifies "Build your own etcd" among the labs. The IDs of its stages are own.1, own.2 and so on.
	ID = "own"

	// Folder is the directory within the project that holds the files of "Build your own etcd".
	Folder = "labs/own"

	// NodeFile is the file in a workspace that says how to run the node. It holds a single line, which is
	// either the name of a language or a command.
	NodeFile = "node.txt"

	// noLanguage takes the place of the language in a workspace that starts out empty.
	noLanguage = "none"
)

// Load reads the description of "Build your own etcd" from a clone of this project. The result is a lab
// whose tasks are the stages.
func Load(clone string) (lab.Lab, error) { return lab.Read(clone, Folder+"/track.json") }

// IsID reports whether id refers to "Build your own etcd" or to one of its stages, rather than to a lab.
func IsID(id string) bool { return id == ID || strings.HasPrefix(id, ID+".") }

// Stage returns the number of the stage with the given ID, starting at 1.
func Stage(l lab.Lab, id string) (int, error) {
	i := slices.IndexFunc(l.Tasks, func(t lab.Task) bool { return t.ID == id })
	if i < 0 {
		return 0, texts.Errorf(texts.NoStage, len(l.Tasks))
	}
	return i + 1, nil
}

// Find returns the root of the "Build your own etcd" workspace that contains dir, or "" if there is none.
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

// starter returns the starter code that a student receives for the given programming language.
// A language that a teacher has added may have no starter code.
func starter(clone, language string) (Files, error) {
	files, _ := sources(os.DirFS(filepath.Join(clone, Folder, "starter", language)), "")
	if language != "go" {
		return files, nil
	}

	// The Go starter code imports this project's package node. Give the student a copy of that package instead.
	protocol, err := os.ReadFile(filepath.Join(clone, Folder, "node", "protocol.go"))
	if err != nil {
		return nil, err
	}
	files["node/protocol.go"] = protocol
	files["main.go"] = []byte(strings.Replace(string(files["main.go"]), "insideetcd/labs/own/node", "myetcd/node", 1))
	return files, nil
}

const goMod = "module myetcd\n\n" + module.GoDirective

// writeGoModule writes go.mod and go.sum files to dir. They let a student's node import packages from the
// given clone of this project.
func writeGoModule(dir, clone string) error {
	sums, err := os.ReadFile(filepath.Join(clone, "go.sum"))
	if err != nil {
		return err
	}
	mod := fmt.Appendf(nil, "%s\nrequire insideetcd v0.0.0\n\nreplace insideetcd => %q\n", goMod, filepath.ToSlash(clone))
	return write(dir, Files{"go.mod": mod, "go.sum": sums})
}

// Start creates a workspace in dir. If dir is already a workspace, Start keeps the student's files and
// progress, and only connects the workspace to the clone again, as is necessary on another machine, or once
// the clone requires a later Go.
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

	if err := addCommand(ctx, dir, s.Clone); err != nil {
		return err
	}

	old, _ := lab.ReadState(os.DirFS(dir)) // a new workspace has no state yet
	s.Lab = ID
	s.Commit = module.Commit(s.Clone)
	s.Student = cmp.Or(s.Student, old.Student)
	s.Lang = cmp.Or(s.Lang, old.Lang)
	s.Done, s.Hints, s.Failed, s.Checked = old.Done, old.Hints, old.Failed, old.Checked
	return s.Write(dir)
}

// commandFolder is the folder of a workspace that holds the labs command. It is not part of the node.
const commandFolder = "labs"

// goWork is the format of a workspace's go.work file, whose argument is the path of the clone.
//
// The student's go.mod names the clone too, but git takes that file to machines where the clone has another path. The
// replace lines override it. Go demands that they name a version, and the second is the one that `go mod tidy` writes.
const goWork = module.GoDirective + `
replace insideetcd v0.0.0 => %[1]q
replace insideetcd v0.0.0-00010101000000-000000000000 => %[1]q

use %[1]q
use ./labs
`

// addCommand makes `go run ./labs` work in the workspace dir, as it does in the clone and in a lab's
// workspace. The command is a module of its own, whose path allows it to import our internal packages,
// and a go.work file tells Go to find those packages in the clone.
func addCommand(ctx context.Context, dir, clone string) error {
	main, err := os.ReadFile(filepath.Join(clone, Folder, "main.go"))
	if err != nil {
		return err
	}
	work := fmt.Sprintf(goWork, filepath.ToSlash(clone))
	if _, err := os.Stat(filepath.Join(dir, "go.mod")); err == nil {
		work += "use .\n"
	}

	err = write(dir, Files{
		"go.work":      []byte(work),
		"labs/go.mod":  []byte("module insideetcd/labs/workspace\n\n" + module.GoDirective),
		"labs/main.go": main,
	})
	if err != nil {
		return err
	}

	// If the student's go.mod asks for a later version of Go, go.work must do so too.
	raise := exec.CommandContext(ctx, "go", "-C", dir, "work", "use")
	raise.Env = append(raise.Environ(), useGoWork)
	_ = raise.Run() // the student's next command reports any mistake in go.mod
	return nil
}

// create writes the starter code to a new workspace, and makes the workspace a git repository if possible.
func create(ctx context.Context, dir, language, clone string) error {
	if err := lab.CheckNewDir(clone, dir); err != nil {
		return err
	}
	all, err := ReadLanguages(clone)
	if err != nil {
		return err
	}
	if _, known := all[language]; !known && language != noLanguage {
		return texts.Errorf(texts.NoStarter, language, all.names())
	}

	files, err := starter(clone, language)
	if err != nil {
		return err
	}
	files[NodeFile] = []byte(language + "\n")
	files[".gitignore"] = []byte("/labs\n/go.work*\n/.lab.json\n/.cache/\n/*.zip\n/*.html\n/storm-*\n/target/\n__pycache__/\n")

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

// Files maps slash-separated paths to the contents of files.
type Files map[string][]byte

// write writes files to dir. It rejects any file name that would escape from dir.
func write(dir string, files Files) error {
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

// These constants limit the number and the total size of the source files of a student's node.
const (
	maxFiles = 200
	maxBytes = 2 << 20
)

// toolFolders lists the folders that package managers and build tools fill with code.
var toolFolders = []string{"vendor", "venv", "node_modules", "CMakeFiles"}

// isSkipped reports whether a folder is hidden, holds installed libraries, or is generated, like __pycache__.
func isSkipped(folder string) bool {
	base := path.Base(folder)
	isHidden := strings.HasPrefix(base, ".") || strings.HasPrefix(base, "__")
	return isHidden || slices.Contains(toolFolders, base) || folder == commandFolder
}

// isSource reports whether the name of a file ends with one of the suffixes, and neither the file nor any folder
// above it is skipped.
func isSource(name string, suffixes []string) bool {
	if !slices.ContainsFunc(suffixes, func(suffix string) bool { return strings.HasSuffix(name, suffix) }) {
		return false
	}
	for folder := path.Dir(name); folder != "."; folder = path.Dir(folder) {
		if isSkipped(folder) {
			return false
		}
	}
	return !strings.HasPrefix(path.Base(name), ".")
}

// venvFile marks a folder as a virtual environment of Python, which holds installed libraries and can have any name.
const venvFile = "pyvenv.cfg"

// sources returns the files in a tree that satisfy [isSource], except for those in virtual environments.
func sources(tree fs.FS, suffixes ...string) (Files, error) {
	files := Files{}
	size := 0
	isTooLarge := func() bool { return size > maxBytes || len(files) > maxFiles }
	err := fs.WalkDir(tree, ".", func(name string, d fs.DirEntry, err error) error {
		if err != nil || name == "." {
			return err
		}

		if d.IsDir() {
			if _, err := fs.Stat(tree, path.Join(name, venvFile)); err == nil || isSkipped(name) {
				return fs.SkipDir
			}
		}
		if d.IsDir() || !isSource(name, suffixes) {
			return nil
		}

		files[name] = nil // beyond the limits, a file is only counted
		if !isTooLarge() {
			files[name], err = lab.ReadFile(tree, name)
			size += len(files[name])
		}
		return err
	})
	if isTooLarge() {
		limit := texts.Errorf(texts.TooLarge, maxFiles, maxBytes>>20)
		return files, texts.Errorf(texts.FullestFolder, limit, files.fullestFolder())
	}
	return files, err
}

// fullestFolder returns the folder at the top of the tree that has the most files, or "." for the top itself.
func (f Files) fullestFolder() (fullest string) {
	counts := map[string]int{}
	for _, name := range slices.Sorted(maps.Keys(f)) {
		folder, _, _ := strings.Cut(path.Dir(name), "/")
		counts[folder]++
		if counts[folder] > counts[fullest] {
			fullest = folder
		}
	}
	return fullest
}
