// Package lab reads the description of each lab (lab.json), finds the files that belong to it, and
// creates workspaces and submissions.
//
// The finished code of the chapters is called the reference. A lab is a list of tasks, and each task
// names a few functions of the reference. The starter code is the reference with the bodies of those
// functions removed.
//
// Three trees of files are involved. The clone is an unmodified checkout of the project, which
// supplies the tests and the reference. A workspace is a copy of the clone that contains the starter
// code, and is where a student works. A submission is the part of a workspace that the student hands
// in.
package lab

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/final/course/overlay"
	"insideetcd/labs/internal/cutter"
	"insideetcd/labs/internal/runner"
	"insideetcd/labs/internal/texts"
)

// Lab describes one lab, which lives in a directory such as labs/2a-election. The Go package in that
// directory holds the lab's tests.
type Lab struct {
	ID        string    `json:"id"`    // for example "2A"
	Book      []string  `json:"book"`  // the sections of the book that the lab covers, such as "2.1"
	Hours     int       `json:"hours"` // estimated time to finish, including the reading
	Tasks     []Task    `json:"tasks"`
	Hidden    Hidden    `json:"hidden"`
	Mutants   Mutants   `json:"mutants"`
	Questions Questions `json:"questions"`

	Folder string    `json:"-"` // the lab's directory, slash-separated and relative to the module root
	Readme lang.Text `json:"-"` // the full text of the lab's README
	Title  lang.Text `json:"-"` // taken from the README
}

// Task is one part of a lab: something to write, and the tests that check it.
type Task struct {
	// ID is the ID of the lab followed by a suffix, for example "2A.1".
	ID string `json:"id"`

	// Lessons lists the folders of the lessons to read first, such as "ch02-raft".
	Lessons []string `json:"lessons"`

	// Walks lists the walks that go into more detail, such as "ch02-raft/book/2.1".
	Walks []string `json:"walks"`

	// Functions lists the functions that the student writes.
	Functions []Function `json:"functions"`

	Tests []Test `json:"tests"`

	// Hints holds three increasingly specific hints: a question, the invariant, and an outline.
	Hints []lang.Text `json:"hints"`

	// Bugs lists the IDs of planted bugs that represent typical mistakes in this task.
	Bugs []string `json:"bugs"`

	// Title and Text are taken from the task's section in the lab's README.
	Title, Text lang.Text `json:"-"`
}

// Function identifies a function or method in the reference solution.
type Function struct {
	Package string `json:"package"` // the package's directory, relative to the module root
	Func    string `json:"func"`    // "Name" for a function, "Receiver.Name" for a method
}

// Test names a graded test and the points that it is worth.
type Test struct {
	Name   string `json:"name"`
	Points int    `json:"points"`
}

// Hidden describes a randomized test that the teacher runs with seeds that the student does not know.
// Each seed earns its share of the points if the test passes with it.
type Hidden struct {
	Test   string `json:"test"`   // the name of the test, which must honor the -lab.seed flag
	Seeds  int    `json:"seeds"`  // the number of seeds to run
	Points int    `json:"points"` // the total for all seeds

	// Bugs lists the IDs of the planted bugs that lose data or break the lab's central rule. Code with one
	// of these bugs must fail the test with every seed.
	Bugs []string `json:"bugs"`
}

// Mutants describes the part of a lab in which the student writes a test. That test has to detect
// mutants, which are versions of the reference solution with one planted bug each.
type Mutants struct {
	File    string   `json:"file"`    // the file in the lab's directory that contains the test
	Test    string   `json:"test"`    // the name of the test
	Helpers []string `json:"helpers"` // the only other test files that are compiled with the test
	Bugs    []string `json:"bugs"`    // the IDs of the planted bugs
	Drawn   int      `json:"drawn"`   // how many of Bugs the teacher's key selects for each student
	Points  int      `json:"points"`  // the total for all graded mutants
}

// Questions describes the part of a lab in which the student answers questions about an execution trace.
// Each student gets a different trace.
type Questions struct {
	Test   string     `json:"test"` // the test that prints the trace and the answers for a given -lab.seed
	File   string     `json:"file"` // the file in the lab's directory for the student's answers
	Asked  []Question `json:"asked"`
	Points int        `json:"points"` // the total for all questions
}

// Question is one question about an execution trace.
type Question struct {
	lang.Text

	// Form is a regular expression for the possible answers. If it is empty, the answer is a whole number.
	Form string `json:"form"`
}

// HasForm reports whether answer has the form that q asks for, ignoring case.
func (q Question) HasForm(answer string) bool {
	form := cmp.Or(q.Form, "0|[1-9][0-9]*")
	matches, _ := regexp.MatchString("(?i)^("+form+")$", answer) // the verify command finds an invalid Form
	return matches
}

// Load reads all labs in the tree at root and returns them sorted by ID, which is the book's order.
func Load(root string) ([]Lab, error) {
	paths, err := fs.Glob(os.DirFS(root), "labs/*/lab.json")
	if err != nil {
		return nil, fmt.Errorf("lab: %w", err)
	}

	var labs []Lab
	for _, p := range paths {
		l, err := Read(root, p)
		if err != nil {
			return nil, err
		}
		labs = append(labs, l)
	}

	slices.SortFunc(labs, func(a, b Lab) int { return strings.Compare(a.ID, b.ID) })
	return labs, nil
}

// Read reads a lab from the JSON description in file, and from the READMEs in the same directory. The
// file name is slash-separated and relative to root.
//
// Read ignores unknown fields, because a workspace has its own copy of this package, and uses it to read
// a clone that may be newer. The verify command reports such fields.
func Read(root, file string) (Lab, error) {
	l := Lab{Folder: path.Dir(file)}
	text, err := os.ReadFile(filepath.Join(root, filepath.FromSlash(file)))
	if err != nil {
		return l, fmt.Errorf("lab: %w", err)
	}

	if err := json.Unmarshal(text, &l); err != nil {
		return l, fmt.Errorf("lab: %s: %w", file, err)
	}

	err = l.readTexts(root)
	return l, err
}

// Find returns the lab with the given ID in the tree at root. The ID is not case-sensitive. Find reads only
// the folder whose name begins with the ID, so a change to another lab cannot make it fail.
func Find(root, id string) (Lab, error) {
	paths, _ := fs.Glob(os.DirFS(root), "labs/*/lab.json") // the pattern is well-formed
	for _, p := range paths {
		if strings.HasPrefix(p, "labs/"+strings.ToLower(id)+"-") {
			return Read(root, p)
		}
	}
	return Lab{}, texts.Errorf(texts.NoLab, id)
}

// Checkpoint returns the last step of a lab. That step runs the same randomized test as [Hidden], but with
// the public seeds that all students share.
func (l Lab) Checkpoint() Task {
	return Task{
		ID:    l.ID + ".c",
		Title: texts.Checkpoint,
		Text:  texts.CheckpointText,
		Hints: texts.CheckpointHints,
		Tests: []Test{{Name: l.Hidden.Test}},
	}
}

// Steps returns everything that a student's code has to pass, in order: the tasks, and then the final
// randomized test (see [Lab.Checkpoint]).
func (l Lab) Steps() []Task { return append(slices.Clone(l.Tasks), l.Checkpoint()) }

// Task returns the task with the given ID. It searches only l.Tasks, and not the other [Lab.Steps].
func (l Lab) Task(id string) (Task, error) {
	for _, t := range l.Tasks {
		if t.ID == id {
			return t, nil
		}
	}
	return Task{}, fmt.Errorf("lab %s has no task %q", l.ID, id)
}

// Points returns the maximum number of points for the lab.
func (l Lab) Points() int {
	sum := l.Hidden.Points + l.Mutants.Points + l.Questions.Points
	for _, t := range l.Steps() {
		sum += t.Points()
	}
	return sum
}

// Points returns the total number of points for the task's tests.
func (t Task) Points() (sum int) {
	for _, test := range t.Tests {
		sum += test.Points
	}
	return sum
}

// File describes a file that the student has to edit to complete a lab.
type File struct {
	Path      string            // slash-separated and relative to the module root
	Functions map[string]string // maps each function to be written to the ID of its task
}

// FunctionsOf returns the sorted names of the functions in f that belong to the given task.
func (f File) FunctionsOf(task string) []string {
	names := slices.Sorted(maps.Keys(f.Functions))
	return slices.DeleteFunc(names, func(name string) bool { return f.Functions[name] != task })
}

// Files returns the Go files that contain the functions that the student writes, sorted by path.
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

// Alternatives returns the paths of the lab's alternative solutions, which are the files alt_*.go in its
// folder below root. It is an error if there are none.
func (l Lab) Alternatives(root string) ([]string, error) {
	paths, _ := fs.Glob(os.DirFS(root), l.Folder+"/alt_*.go") // the pattern is well-formed
	if len(paths) == 0 {
		return nil, fmt.Errorf("%s has no alternative solution in a file alt_*.go", l.Folder)
	}

	for i := range paths {
		paths[i] = filepath.Join(root, paths[i])
	}
	return paths, nil
}

// fileOf returns the path of the file that declares f, relative to root.
func fileOf(root string, f Function) (string, error) {
	paths, err := fs.Glob(os.DirFS(root), path.Join(f.Package, "*.go"))
	if err != nil {
		return "", err
	}

	name := f.Func[strings.Index(f.Func, ".")+1:] // without the receiver
	for _, p := range paths {
		src, err := os.ReadFile(filepath.Join(root, p))
		if err != nil {
			return "", err
		}
		// Parsing every file would slow down the check command, so skip files that cannot declare f.
		if !bytes.Contains(src, []byte(name+"(")) {
			continue
		}

		names, err := cutter.Functions(src)
		if err != nil {
			return "", fmt.Errorf("%s: %w", p, err)
		}
		if slices.Contains(names, f.Func) {
			return p, nil
		}
	}
	return "", fmt.Errorf("%s does not declare %s", f.Package, f.Func)
}

// Cut turns the reference solution in o into starter code for the given tasks, or for all tasks if none
// are given. It replaces each function body with a panic whose message is [runner.TodoMark] followed by
// the ID of the task.
func (l Lab) Cut(o *overlay.Overlay, tasks ...string) error {
	files, err := l.Files(o.Root)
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

// empty turns the file f in o into starter code for task t, by removing that task's solution.
func empty(o *overlay.Overlay, f File, t Task) error {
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

// Graft replaces the lab's functions in o with those of an alternative solution, which it reads from
// the file named by donor. Functions that this file does not declare are left as they are.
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

// CutMutant empties the test that the student has to write (see [Mutants]), if the lab has one.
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
