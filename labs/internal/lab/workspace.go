package lab

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"insideetcd/final/course/overlay"
	"insideetcd/final/course/walk"
	"insideetcd/labs/internal/atomicfile"
	"insideetcd/labs/internal/module"
	"insideetcd/labs/internal/texts"
)

// StateFile is the name of the file that marks a tree as a workspace and holds its [State].
const StateFile = ".lab.json"

// State is the information that a student's workspace keeps between commands.
type State struct {
	Clone   string         `json:"clone,omitempty"`   // the root of the clone that the workspace was copied from
	Lab     string         `json:"lab"`               // the ID of the lab
	Commit  string         `json:"commit,omitempty"`  // the clone's commit when the workspace was created
	Started time.Time      `json:"started,omitzero"`  // when the last file of a lab's workspace had been copied
	Files   []string       `json:"files,omitempty"`   // the files to hand in (see [Lab.Submitted])
	Student string         `json:"student,omitempty"` // the student's ID, if known
	Lang    string         `json:"lang,omitempty"`    // the -lang flag of the start command, if any
	Done    []string       `json:"done,omitempty"`    // the steps that passed in the last check command
	Hints   map[string]int `json:"hints,omitempty"`   // the number of hints shown for each task
	Failed  string         `json:"failed,omitempty"`  // the test that failed in the last check command

	// Checked maps a command, such as "check own.3", to a hash of the files that the command last tested. It also
	// has the hash of the student's own test, once that has caught all mutants.
	Checked map[string]string `json:"checked,omitempty"`
}

// SetChecked records the hash of the files that a command has tested.
func (s *State) SetChecked(command, hash string) {
	if s.Checked == nil {
		s.Checked = map[string]string{}
	}
	s.Checked[command] = hash
}

// ErrNoWorkspace is returned by [ReadState] if the tree has no [StateFile].
var ErrNoWorkspace = texts.Errorf(texts.NoWorkspace)

// ReadState reads the state of a workspace or a submission.
func ReadState(files fs.FS) (State, error) {
	var s State
	text, err := ReadFile(files, StateFile)
	if errors.Is(err, fs.ErrNotExist) {
		return s, ErrNoWorkspace
	}
	if err == nil {
		err = json.Unmarshal(text, &s)
	}
	if err != nil {
		return s, fmt.Errorf("lab: %s: %w", StateFile, err)
	}
	return s, nil
}

// commitID matches a Git commit hash. State.Commit comes from an untrusted submission and ends up in
// a command that the teacher is told to run (see texts.Renamed), so State.Commit is used only
// if it matches this pattern.
var commitID = regexp.MustCompile(`^[0-9a-f]{40,64}$`)

// FromOtherCommit reports whether the given clone's current commit differs from the commit at which the
// workspace was created. It returns false if either commit is unknown.
func (s State) FromOtherCommit(clone string) bool {
	if !commitID.MatchString(s.Commit) {
		return false
	}
	current := module.Commit(clone)
	return current != "" && current != s.Commit
}

// FindLab reads the workspace's lab from the clone. It returns an error if the lab now consists of other
// files, or if this version of the package finds no tests for one of its steps. Either change could make
// a check pass without running the student's code.
func (s State) FindLab() (Lab, error) {
	l, err := Find(s.Clone, s.Lab)
	if err != nil {
		return Lab{}, err
	}
	files, err := l.Submitted(s.Clone)
	if err != nil {
		return Lab{}, err
	}

	isUntested := func(t Task) bool { return len(t.Tests) == 0 || t.Tests[0].Name == "" }
	if !slices.Equal(files, s.Files) || slices.ContainsFunc(l.Steps(), isUntested) {
		return Lab{}, texts.Errorf(texts.LabChanged, s.Lab)
	}
	return l, nil
}

// Write saves s as the state of the workspace at root.
func (s State) Write(root string) error {
	text, err := json.MarshalIndent(s, "", "  ")
	if err != nil {
		return fmt.Errorf("lab: %w", err)
	}
	return atomicfile.Write(filepath.Join(root, StateFile), append(text, '\n'), 0o644)
}

// Start creates a workspace in dir, which must be empty or not exist yet. The workspace is a copy of
// the clone at s.Clone with this lab's starter code in place of the solution. The workspace's initial
// state is s, with the Lab, Commit, Started and Files fields filled in.
func (l Lab) Start(dir string, s State) error {
	root := s.Clone
	dir, err := filepath.Abs(dir)
	if err != nil {
		return fmt.Errorf("lab: %w", err)
	}
	if err := CheckNewDir(root, dir); err != nil {
		return err
	}

	starter := overlay.New(root)
	if err := l.Cut(starter); err != nil {
		return err
	}
	if err := l.CutMutant(starter); err != nil {
		return err
	}
	if err := l.cutExcerpts(starter); err != nil {
		return err
	}
	if err := copyTree(starter, dir); err != nil {
		return err
	}

	// Go uses the nearest go.work file. If that were one of another project, `go run ./labs` would fail. A
	// workspace gets its own only then, because Go refuses GOFLAGS=-mod=mod below any such file.
	resolved, _ := filepath.EvalSymlinks(dir) // Go searches either path, depending on how it is started
	if isBelowGoWork(dir) || isBelowGoWork(resolved) {
		work := []byte(module.GoDirective + "\nuse .\n")
		if err := os.WriteFile(filepath.Join(dir, "go.work"), work, 0o644); err != nil {
			return fmt.Errorf("lab: %w", err)
		}
	}

	s.Lab = l.ID
	s.Commit = module.Commit(root)
	s.Started = time.Now()
	if s.Files, err = l.Submitted(root); err != nil {
		return err
	}
	return s.Write(dir)
}

// isBelowGoWork reports whether dir or a folder above it has a go.work file.
func isBelowGoWork(dir string) bool {
	_, err := os.Stat(filepath.Join(dir, "go.work"))
	return err == nil || dir != filepath.Dir(dir) && isBelowGoWork(filepath.Dir(dir))
}

// CheckNewDir returns an error if a workspace cannot be created at the absolute path dir, either
// because dir is not empty or because it is inside the clone at root or inside another workspace.
func CheckNewDir(root, dir string) error {
	if entries, err := os.ReadDir(dir); err == nil && len(entries) > 0 {
		return texts.Errorf(texts.DirNotEmpty, dir)
	}
	outer := enclosing(root, dir)
	if outer == "" {
		return nil
	}

	outside := filepath.Join(filepath.Dir(outer), filepath.Base(dir))
	inside := texts.Errorf(texts.DirInside, dir, outer, outside)
	state := filepath.Join(outer, StateFile)
	if _, err := os.Stat(state); err == nil {
		return texts.Errorf(texts.MarkedAsWorkspace, inside, state)
	}
	return inside
}

// enclosing returns the outermost folder above dir that is a workspace or the clone at root, or "" if there is none.
// Either path may lead through symbolic links.
func enclosing(root, dir string) (outer string) {
	clone, _ := os.Stat(root) // SameFile reports false for a folder that does not exist
	for ; dir != filepath.Dir(dir); dir = filepath.Dir(dir) {
		if resolved, err := filepath.EvalSymlinks(dir); err == nil {
			dir = resolved
		}
		folder, _ := os.Stat(dir)
		_, err := os.Stat(filepath.Join(dir, StateFile))
		if err == nil || os.SameFile(folder, clone) {
			outer = dir
		}
	}
	return outer
}

// cutExcerpts edits the chapters' lessons and walks in o to remove the code excerpts that would give away
// this lab's solution. It finds those excerpts by the lab's ID, which go generate has added
// to each such excerpt.
func (l Lab) cutExcerpts(o *overlay.Overlay) error {
	id := regexp.QuoteMeta(l.ID)
	solution := regexp.MustCompile(`(?s)<!-- generated code, a solution of[^>]* ` + id + ` .*?<!-- end -->\n`)
	placeholder := []byte("```go\n// This code is left out, because you write it in lab " + l.ID + ".\n```\n")
	walks, _ := fs.Glob(os.DirFS(o.Root), "ch*/book/*/*.md") // the patterns are well-formed
	lessons, _ := fs.Glob(os.DirFS(o.Root), "ch*/README*.md")
	for _, file := range append(walks, lessons...) {
		text, err := o.Read(file)
		if err != nil {
			return fmt.Errorf("lab: %w", err)
		}
		o.Put(file, solution.ReplaceAllLiteral(text, placeholder))
	}
	o.Put(walk.CommentsFile, nil) // it quotes the comments in the solution
	return nil
}

// copyTree copies the files under o.Root to dir, with the overlay o applied. It leaves out the files that
// do not belong in a student's workspace.
func copyTree(o *overlay.Overlay, dir string) error {
	// Unlike filepath.WalkDir, this also works if o.Root is a symbolic link.
	return fs.WalkDir(os.DirFS(o.Root), ".", func(name string, d fs.DirEntry, err error) error {
		if err != nil {
			return fmt.Errorf("lab: %w", err)
		}

		switch {
		case d.IsDir() && name != "." && excluded(name):
			return filepath.SkipDir
		case d.IsDir():
			return os.MkdirAll(filepath.Join(dir, name), 0o755)
		case !d.Type().IsRegular() || excluded(name):
			return nil
		}

		content, err := o.Read(name)
		if err != nil {
			return fmt.Errorf("lab: %w", err)
		}
		return os.WriteFile(filepath.Join(dir, name), content, 0o644)
	})
}

// TraceFile is the name of the test file in each lab that prints the answers to the lab's [Questions].
// Workspaces do not include this file, so no other file may depend on it.
const TraceFile = "trace_test.go"

// spoilers matches the files under labs that would give away a solution: the alternative solutions,
// lab.json (which contains the hints), [TraceFile], and the lists of planted bugs,
// which quote the reference solution.
var spoilers = regexp.MustCompile(`/(alt_.*|lab\.json|` + TraceFile + `|bugs/.*\.json)$`)

// excluded reports whether the file or directory p is left out of a workspace because it is hidden,
// gives away a solution, or was produced by building or running the code.
func excluded(p string) bool {
	base := path.Base(p)
	switch {
	case strings.HasPrefix(base, ".") && base != ".ci" && base != ".gitignore":
		return true
	case path.Dir(path.Dir(p)) == "labs" && spoilers.MatchString(p):
		return true
	case p == "labs/internal/cli/testdata": // has submissions, which grading could take for the student's
		return true
	case strings.HasPrefix(p, "labs/ANSWERS."):
		return true
	}
	return base == "bin" || slices.Contains([]string{".etcd", ".test", ".prof"}, path.Ext(base))
}

// AddFiles copies the student's versions of the files in [Lab.Files] from a workspace or submission
// into o. All other files are ignored, so editing the tests has no effect.
func (l Lab) AddFiles(o *overlay.Overlay, workspace fs.FS) error {
	files, err := l.Files(o.Root)
	if err != nil {
		return err
	}
	for _, f := range files {
		content, err := ReadFile(workspace, f.Path)
		if err != nil {
			return texts.Errorf(texts.FileMissing, err)
		}
		o.Put(f.Path, content)
	}
	return nil
}

// LeftOut is the content of a Go file that is never compiled. An overlay uses it to hide a file.
const LeftOut = "//go:build ignore\n\npackage ignored\n"

// AddOwnTest copies the test that the student wrote into o. It also hides all of the lab's test files
// except the helpers, so that the student's test cannot simply call the lab's tests.
func (l Lab) AddOwnTest(o *overlay.Overlay, workspace fs.FS) error {
	file := path.Join(l.Folder, l.Mutants.File)
	content, err := ReadFile(workspace, file)
	if err != nil {
		return texts.Errorf(texts.FileMissing, err)
	}

	tests, err := fs.Glob(os.DirFS(o.Root), l.Folder+"/*_test.go")
	for _, p := range tests {
		if !slices.Contains(l.Mutants.Helpers, path.Base(p)) {
			o.Put(p, []byte(LeftOut))
		}
	}
	o.Put(file, content)
	return err
}
