// Package lab reads the description of the labs (lab.json), finds the files that belong to them, and creates
// workspaces.
//
// A lab is a list of tasks, and a task is a list of functions of the reference. The code that learners start
// with is the reference with these functions emptied.
package lab

import (
	"bytes"
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/labs/internal/cutter"
	"insideetcd/labs/internal/overlay"
	"insideetcd/labs/internal/runner"
	"insideetcd/labs/internal/texts"
)

// Lab is a folder such as labs/2a-election. Its own Go package holds the tests; it has no TestMain.
type Lab struct {
	ID        string    `json:"id"`    // e.g. "2A"
	Book      []string  `json:"book"`  // sections, e.g. "2.1"
	Hours     int       `json:"hours"` // an estimate, with the reading
	Tasks     []Task    `json:"tasks"`
	Variant   Variant   `json:"variant"`
	Hidden    Hidden    `json:"hidden"`
	Mutants   Mutants   `json:"mutants"`
	Questions Questions `json:"questions"`

	Folder string    `json:"-"` // from the module's root, with slashes
	Readme lang.Text `json:"-"`
	Title  lang.Text `json:"-"` // from Readme
}

// Task is a part of a lab.
type Task struct {
	ID string `json:"id"`

	Walks []string `json:"walks"`

	// Functions lists the functions that the student writes.
	Functions []Function `json:"functions"`

	// Data is set instead of Functions if the student writes a text file, which the tests embed.
	// It is the path of that file relative to the module root.
	Data string `json:"data"`

	Tests []Test `json:"tests"`

	// Hints holds three increasingly specific hints: a question, the invariant, and an outline.
	Hints []lang.Text `json:"hints"`

	// Bugs lists the IDs of planted bugs that represent typical mistakes in this task.
	Bugs []string `json:"bugs"`

	// Title and Text are taken from the task's section in the lab's README.
	Title, Text lang.Text `json:"-"`
}

// Function names a function of the reference; methods with their receiver.
type Function struct {
	Package string `json:"package"` // folder from the module's root
	Func    string `json:"func"`
}

// Test is one graded test.
type Test struct {
	Name   string `json:"name"`
	Points int    `json:"points"`
}

// Hidden is a test that is run with seeds which the student does not know. A seed gives points if this test
// and those of the variant pass with it.
type Hidden struct {
	Test   string `json:"test"` // takes -lab.seed
	Seeds  int    `json:"seeds"`
	Points int    `json:"points"` // for all seeds together
}

// Mutants are planted bugs that the learner's own test has to find.
type Mutants struct {
	File    string   `json:"file"` // in the lab's folder
	Test    string   `json:"test"`
	Helpers []string `json:"helpers"` // the only other test files that it is built with
	Bugs    []string `json:"bugs"`
	Drawn   int      `json:"drawn"`  // how many of them the teacher's key selects
	Points  int      `json:"points"` // for all that are graded together
}

// Questions are about the trace of a run. Each student has another one.
type Questions struct {
	Test   string      `json:"test"` // takes -lab.seed; prints the trace and then the answers
	File   string      `json:"file"` // in the lab's folder: the student's answers
	Asked  []lang.Text `json:"asked"`
	Points int         `json:"points"` // for all of them together
}

// Load reads all labs of the tree at root, in the order of the book.
func Load(root string) ([]Lab, error) {
	paths, err := filepath.Glob(filepath.Join(root, "labs", "*", "lab.json"))
	if err != nil {
		return nil, fmt.Errorf("lab: %w", err)
	}
	var labs []Lab
	for _, p := range paths {
		l, err := Read(root, path.Join("labs", filepath.Base(filepath.Dir(p)), "lab.json"))
		if err != nil {
			return nil, err
		}
		labs = append(labs, l)
	}
	slices.SortFunc(labs, func(a, b Lab) int { return strings.Compare(a.ID, b.ID) })
	return labs, nil
}

// Read reads a lab from its file, and the texts beside that.
func Read(root, file string) (Lab, error) {
	l := Lab{Folder: path.Dir(file)}
	text, err := os.ReadFile(filepath.Join(root, filepath.FromSlash(file)))
	if err != nil {
		return l, fmt.Errorf("lab: %w", err)
	}
	decoder := json.NewDecoder(bytes.NewReader(text))
	decoder.DisallowUnknownFields()
	if err := decoder.Decode(&l); err != nil {
		return l, fmt.Errorf("lab: %s: %w", file, err)
	}
	err = l.readTexts(root)
	return l, err
}

// Find returns the lab with this name in the tree at root. The case of the name does not matter.
func Find(root, id string) (Lab, error) {
	labs, err := Load(root)
	if err != nil {
		return Lab{}, err
	}
	for _, l := range labs {
		if strings.EqualFold(l.ID, id) {
			return l, nil
		}
	}
	if err := CheckName(id); err != nil {
		return Lab{}, err
	}
	return Lab{}, texts.Errorf(texts.NoLab, id)
}

// Checkpoint is the last step of a lab: the hidden test, with the seeds that all learners have.
func (l Lab) Checkpoint() Task {
	return Task{
		ID:    l.ID + ".c",
		Title: texts.Checkpoint,
		Text:  texts.CheckpointText,
		Hints: texts.CheckpointHints,
		Tests: []Test{{Name: l.Hidden.Test}},
	}
}

// Steps returns all that a learner's code has to pass, in order: the tasks, the variant, the checkpoint.
func (l Lab) Steps() []Task { return append(slices.Clone(l.Tasks), l.Variant.Task, l.Checkpoint()) }

// Task returns one task.
func (l Lab) Task(id string) (Task, error) {
	for _, t := range l.Tasks {
		if t.ID == id {
			return t, nil
		}
	}
	return Task{}, fmt.Errorf("lab %s has no task %q", l.ID, id)
}

// Points is the highest possible number of points.
func (l Lab) Points() int {
	sum := l.Hidden.Points + l.Mutants.Points + l.Questions.Points
	for _, t := range l.Steps() {
		sum += t.Points()
	}
	return sum
}

// Points is the sum for the tests of the task.
func (t Task) Points() (sum int) {
	for _, test := range t.Tests {
		sum += test.Points
	}
	return sum
}

// File is a file of the reference with functions that a learner writes.
type File struct {
	Path      string            // from the root, with slashes
	Functions map[string]string // the task of each function
}

// FunctionsOf returns the functions of one task, sorted.
func (f File) FunctionsOf(task string) []string {
	names := slices.Sorted(maps.Keys(f.Functions))
	return slices.DeleteFunc(names, func(name string) bool { return f.Functions[name] != task })
}

// Written returns all files that a learner of the lab writes in: Files, and then the data of the tasks. Such a
// file counts as one function without a name.
func (l Lab) Editable(root string) ([]File, error) {
	files, err := l.Files(root)
	for _, t := range l.Tasks {
		if t.Data != "" {
			files = append(files, File{Path: t.Data, Functions: map[string]string{"": t.ID}})
		}
	}
	return files, err
}

// Files returns the Go files that a learner of the lab writes in, sorted.
func (l Lab) Files(root string) ([]File, error) {
	byPath := map[string]File{}
	for _, t := range l.Tasks {
		for _, f := range t.Functions {
			p, err := fileOf(root, f)
			if err != nil {
				return nil, fmt.Errorf("task %s: %w", t.ID, err)
			}
			if byPath[p].Functions == nil {
				byPath[p] = File{Path: p, Functions: map[string]string{}}
			}
			byPath[p].Functions[f.Func] = t.ID
		}
	}
	byName := func(a, b File) int { return strings.Compare(a.Path, b.Path) }
	return slices.SortedFunc(maps.Values(byPath), byName), nil
}

// fileOf returns the path of the file that declares a function.
func fileOf(root string, f Function) (string, error) {
	paths, err := filepath.Glob(filepath.Join(root, filepath.FromSlash(f.Package), "*.go"))
	if err != nil {
		return "", err
	}
	name := f.Func[strings.Index(f.Func, ".")+1:] // without the receiver
	for _, p := range paths {
		src, err := os.ReadFile(p)
		if err != nil {
			return "", err
		}
		if !bytes.Contains(src, []byte(name+"(")) {
			continue
		}
		names, err := cutter.Functions(src)
		if err != nil {
			return "", fmt.Errorf("%s: %w", p, err)
		}
		if slices.Contains(names, f.Func) {
			return path.Join(f.Package, filepath.Base(p)), nil
		}
	}
	return "", fmt.Errorf("%s does not declare %s", f.Package, f.Func)
}

// Cut empties the functions of the named tasks in o, or of all tasks if none is named. An emptied function
// panics with runner.TodoMark and the ID of its task. Of a task's data only a comment is left.
func (l Lab) Cut(o *overlay.Overlay, tasks ...string) error {
	files, err := l.Editable(o.Root)
	if err != nil {
		return err
	}
	for _, f := range files {
		for _, t := range l.Tasks {
			if len(tasks) > 0 && !slices.Contains(tasks, t.ID) {
				continue
			}
			if err := empty(o, f, t); err != nil {
				return err
			}
		}
	}
	return nil
}

func empty(o *overlay.Overlay, f File, t Task) error {
	if f.Path == t.Data {
		o.Put(f.Path, fmt.Appendf(nil, "# %s %s · %s\n", t.ID, t.Title.EN, t.Title.ZH))
		return nil
	}
	names := f.FunctionsOf(t.ID)
	if len(names) == 0 {
		return nil
	}
	src, err := o.Read(f.Path)
	if err != nil {
		return err
	}
	src, err = cutter.Empty(src, names, runner.TodoMark+t.ID+", "+t.Title.EN)
	if err != nil {
		return fmt.Errorf("%s: %w", f.Path, err)
	}
	o.Put(f.Path, src)
	return nil
}

// Graft replaces the functions of the lab by those that another solution has, the file donor.
func (l Lab) Graft(o *overlay.Overlay, donor string) error {
	files, err := l.Files(o.Root)
	if err != nil {
		return err
	}
	from, err := os.ReadFile(donor)
	if err != nil {
		return fmt.Errorf("lab: %w", err)
	}
	donated, err := cutter.Functions(from)
	if err != nil {
		return err
	}
	for _, f := range files {
		var names []string
		for name := range f.Functions {
			if slices.Contains(donated, name) {
				names = append(names, name)
			}
		}
		if len(names) == 0 {
			continue
		}
		src, err := o.Read(f.Path)
		if err != nil {
			return fmt.Errorf("lab: %w", err)
		}
		if src, err = cutter.Graft(src, from, names); err != nil {
			return err
		}
		o.Put(f.Path, src)
	}
	return nil
}

// CutMutant empties the learner's own test.
func (l Lab) CutMutant(o *overlay.Overlay) error {
	if l.Mutants.File == "" {
		return nil
	}
	p := path.Join(l.Folder, l.Mutants.File)
	src, err := o.Read(p)
	if err != nil {
		return err
	}
	src, err = cutter.Empty(src, []string{l.Mutants.Test}, runner.TodoMark+l.ID+", kill the mutants")
	if err != nil {
		return fmt.Errorf("%s: %w", p, err)
	}
	o.Put(p, src)
	return nil
}
