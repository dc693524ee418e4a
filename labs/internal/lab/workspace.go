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

	"insideetcd/labs/internal/module"
	"insideetcd/labs/internal/overlay"
	"insideetcd/labs/internal/texts"
)

// StateFile is the file that only a workspace has.
const StateFile = ".lab.json"

// State is the content of StateFile.
type State struct {
	Clone   string         `json:"clone,omitempty"` // root of the tree that it was made from
	Lab     string         `json:"lab"`
	Commit  string         `json:"commit,omitempty"` // of the clone at that time
	Student string         `json:"student,omitempty"`
	Values  Values         `json:"values,omitempty"` // of the student's variant
	Lang    string         `json:"lang,omitempty"`   // the -lang of start, if it had one
	Done    []string       `json:"done,omitempty"`   // steps whose tests passed at the last check
	Hints   map[string]int `json:"hints,omitempty"`  // how many were shown, by task
	Failed  string         `json:"failed,omitempty"` // the test that failed at the last check
}

// ErrNoWorkspace means that the tree has no StateFile.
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

// commitID keeps other text out of the command that texts.Renamed shows: a submission may say anything.
var commitID = regexp.MustCompile(`^[0-9a-f]{40,64}$`)

// OfOtherCommit reports whether the workspace is known to come from another commit than the clone is at.
func (s State) FromOtherCommit(clone string) bool {
	if !commitID.MatchString(s.Commit) {
		return false
	}
	current := module.Commit(clone)
	return current != "" && current != s.Commit
}

// Write writes the state of the workspace at root.
func (s State) Write(root string) error {
	text, err := json.MarshalIndent(s, "", "  ")
	if err != nil {
		return fmt.Errorf("lab: %w", err)
	}
	if err := os.WriteFile(filepath.Join(root, StateFile), append(text, '\n'), 0o644); err != nil {
		return fmt.Errorf("lab: %w", err)
	}
	return nil
}

// Start creates a workspace in dir, which must be empty or not exist: a copy of the tree at s.Clone, with the
// functions of this lab emptied. Its state is s, with the lab and the commit.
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
	if err := l.Assign(starter, s.Values); err != nil {
		return err
	}
	if err := l.cutExcerpts(starter); err != nil {
		return err
	}
	if err := copyTree(starter, dir); err != nil {
		return err
	}
	s.Lab = l.ID
	s.Commit = module.Commit(root)
	return s.Write(dir)
}

// CheckNewDir returns an error unless the absolute path dir can become a workspace of the clone at root.
func CheckNewDir(root, dir string) error {
	if entries, err := os.ReadDir(dir); err == nil && len(entries) > 0 {
		return texts.Errorf(texts.DirNotEmpty, dir)
	}
	if rel, err := filepath.Rel(root, dir); err == nil && filepath.IsLocal(rel) {
		return texts.Errorf(texts.DirInClone, dir, root)
	}
	return nil
}

// cutExcerpts removes from the walks the code that is a solution of this lab. go generate has marked it.
func (l Lab) cutExcerpts(o *overlay.Overlay) error {
	id := regexp.QuoteMeta(l.ID)
	solution := regexp.MustCompile(`(?s)<!-- generated solution of[^>]* ` + id + ` .*?<!-- end -->\n`)
	walks, _ := fs.Glob(os.DirFS(o.Root), "ch*/book/*/*.md") // the pattern is well-formed
	for _, file := range walks {
		text, err := o.Read(file)
		if err != nil {
			return fmt.Errorf("lab: %w", err)
		}
		o.Put(file, solution.ReplaceAll(text, nil))
	}
	return nil
}

// copyTree copies the source: no hidden folders except .ci, no built files, and no solutions.
func copyTree(o *overlay.Overlay, dir string) error {
	return filepath.WalkDir(o.Root, func(p string, d fs.DirEntry, err error) error {
		if err != nil {
			return fmt.Errorf("lab: %w", err)
		}
		rel, err := filepath.Rel(o.Root, p)
		if err != nil {
			return fmt.Errorf("lab: %w", err)
		}
		name := filepath.ToSlash(rel)
		switch {
		case d.IsDir() && name != "." && excluded(name):
			return filepath.SkipDir
		case d.IsDir():
			return os.MkdirAll(filepath.Join(dir, rel), 0o755)
		case !d.Type().IsRegular() || excluded(name):
			return nil
		}
		content, err := o.Read(name)
		if err != nil {
			return fmt.Errorf("lab: %w", err)
		}
		return os.WriteFile(filepath.Join(dir, rel), content, 0o644)
	})
}

// TraceFile is the file of a lab whose test prints the answers to the questions. No other file may need it.
const TraceFile = "trace_test.go"

// reveals matches the files that stay in the clone: other solutions, the solution of the variant, the answers,
// and planted bugs, which quote the reference.
var spoilers = regexp.MustCompile(`/(alt_.*|lab\.json|` + TraceFile + `|bugs/.*\.json)$`)

func excluded(p string) bool {
	base := path.Base(p)
	switch {
	case strings.HasPrefix(base, ".") && base != ".ci" && base != ".gitignore":
		return true
	case path.Dir(path.Dir(p)) == "labs" && spoilers.MatchString(p):
		return true
	case strings.HasPrefix(p, "labs/ANSWERS."):
		return true
	}
	return base == "bin" || slices.Contains([]string{".etcd", ".test", ".prof"}, path.Ext(base))
}

// AddFiles puts the learner's files over those of the clone: only the files of this lab's tasks.
func (l Lab) AddFiles(o *overlay.Overlay, workspace fs.FS) error {
	files, err := l.Editable(o.Root)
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

// LeftOut is the content of a file that a build ignores.
const LeftOut = "//go:build ignore\n\npackage ignored\n"

// AddOwnTest puts the learner's own test into o. It leaves the lab's tests out of the build, so that the
// learner's test cannot call them.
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
