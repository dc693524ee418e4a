package grade

import (
	"bytes"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path"
	"slices"
	"strings"

	"insideetcd/ch01-intro/support/overlay"
	"insideetcd/labs/internal/cutter"
	"insideetcd/labs/internal/lab"
	"insideetcd/labs/internal/module"
	"insideetcd/labs/internal/report"
	"insideetcd/labs/internal/texts"
)

// notes returns the remarks about a submission that accompany the points in its report.
func (g Grader) notes(s Submission) []string {
	notes := g.differences(s)
	if s.unassigned() {
		notes = append(notes, g.say(texts.NoVariant))
	}

	graded, _ := g.Lab.Submitted(g.Root) // addFiles reports this error
	if ignored := g.ignored(s.Files, graded); len(ignored) > 0 {
		note := g.say(texts.Ignored, strings.Join(ignored, ", "))
		notes = append(notes, note+g.say(texts.OnlyThese, strings.Join(graded, "\n  ")))
	}
	if places := g.unusual(s.Files, graded); len(places) > 0 {
		notes = append(notes, g.say(texts.Unusual, strings.Join(places, ", ")))
	}
	if warning, ok := texts.WeakSandbox[string(g.Sandbox)]; ok {
		notes = append(notes, g.say(warning))
	}
	return notes
}

// differences compares the student's parameter values and the commit that the student worked on with the
// ones that the grader is using. It returns a note for the report about each mismatch.
func (g Grader) differences(s Submission) (notes []string) {
	state, err := lab.ReadState(s.Files)
	if err != nil {
		return nil
	}
	if !maps.Equal(state.Values, s.Values) {
		notes = append(notes, g.say(texts.OtherValues, s.Values, state.Values))
	}
	if state.FromOtherCommit(g.Root) {
		notes = append(notes, g.say(texts.OtherCommit, module.Commit(g.Root), state.Commit))
	}
	return notes
}

// renamed returns a note if the grader refused to run code that was written for a different commit of the
// project. That may not be the student's fault, because files or functions may have been renamed since.
func (g Grader) renamed(s Submission, items []report.Item) []string {
	state, _ := lab.ReadState(s.Files) // the state file is optional
	refused := slices.ContainsFunc(items, func(i report.Item) bool { return i.Status == statusRefused })
	if !refused || !state.FromOtherCommit(g.Root) {
		return nil
	}
	return []string{g.say(texts.Renamed, state.Commit)}
}

// unusual returns the positions of constructs such as init functions and go statements (see
// [cutter.Unusual]), except where the reference solution has the same construct in the same function. An
// honest solution rarely needs such constructs, but an attack on the tests does.
func (g Grader) unusual(submitted fs.FS, graded []string) (places []string) {
	constructs := func(tree fs.FS, file string) []cutter.Construct {
		src, _ := lab.ReadFile(tree, file)
		found, _ := cutter.Unusual(src) // a file that is missing or does not parse is never run
		return found
	}

	for _, file := range graded {
		usual := constructs(os.DirFS(g.Root), file)
		for _, c := range constructs(submitted, file) {
			same := func(u cutter.Construct) bool { return u.Kind == c.Kind && u.In == c.In }
			if !slices.ContainsFunc(usual, same) {
				places = append(places, fmt.Sprintf("%s:%d %s", path.Base(file), c.Line, c.Kind))
			}
		}
	}
	return places
}

// ignored returns the files that the student added or changed, perhaps expecting them to count, but
// that grading does not use. It considers go.mod and the Go files in the directories of graded files.
func (g Grader) ignored(submitted fs.FS, graded []string) []string {
	// The start command wrote the student's parameter values into the tests. That is not a student's edit.
	given := overlay.New(g.Root)
	state, _ := lab.ReadState(submitted)  // the state file is optional
	_ = g.Lab.Assign(given, state.Values) // invalid values are reported elsewhere

	names := []string{"go.mod"}
	for _, file := range graded {
		siblings, _ := fs.Glob(submitted, path.Dir(file)+"/*.go") // the pattern is valid
		names = append(names, siblings...)
	}
	slices.Sort(names)

	return slices.DeleteFunc(slices.Compact(names), func(name string) bool {
		content, err := lab.ReadFile(submitted, name)
		original, _ := given.Read(name) // empty for a new file
		return err != nil || slices.Contains(graded, name) || bytes.Equal(content, original)
	})
}
