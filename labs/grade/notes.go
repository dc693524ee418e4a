package grade

import (
	"bytes"
	"io/fs"
	"maps"
	"path"
	"slices"
	"strings"

	"insideetcd/labs/lab"
	"insideetcd/labs/module"
	"insideetcd/labs/overlay"
	"insideetcd/labs/sandbox"
	"insideetcd/labs/texts"
)

// notes returns what the reader of a report has to know besides the points.
func (g Grader) notes(s Submission) []string {
	notes := g.differences(s)
	if len(s.Values) == 0 && g.Sandbox != sandbox.Trusted {
		notes = append(notes, g.say(texts.NoVariant))
	}
	graded, _ := g.Lab.Submitted(g.Root) // addFiles reports the error
	if ignored := g.ignored(s.Files, graded); len(ignored) > 0 {
		notes = append(notes, g.say(texts.Ignored, strings.Join(ignored, ", "))+g.say(texts.OnlyThese, strings.Join(graded, "\n  ")))
	}
	if warning, ok := texts.WeakSandbox[string(g.Sandbox)]; ok {
		notes = append(notes, g.say(warning))
	}
	return notes
}

// differences returns notes if the student has worked with another variant or commit than is graded.
func (g Grader) differences(s Submission) (notes []string) {
	state, err := lab.ReadState(s.Files)
	if err != nil {
		return nil
	}
	if !maps.Equal(state.Values, s.Values) {
		notes = append(notes, g.say(texts.OtherValues, s.Values, state.Values))
	}
	if commit := module.Commit(g.Root); commit != "" && state.Commit != "" && commit != state.Commit {
		notes = append(notes, g.say(texts.OtherCommit, commit, state.Commit))
	}
	return notes
}

// ignored returns the new and the changed files that a student may expect to count: go.mod, and the code
// beside the graded files.
func (g Grader) ignored(submitted fs.FS, graded []string) []string {
	given := overlay.New(g.Root)
	state, _ := lab.ReadState(submitted)  // a submission needs none
	_ = g.Lab.Assign(given, state.Values) // wrong values have their own message
	names := []string{"go.mod"}
	for _, file := range graded {
		beside, _ := fs.Glob(submitted, path.Dir(file)+"/*.go") // the pattern is valid
		names = append(names, beside...)
	}
	slices.Sort(names)
	return slices.DeleteFunc(slices.Compact(names), func(name string) bool {
		content, err := lab.ReadFile(submitted, name)
		original, _ := given.Read(name) // empty for a new file
		return err != nil || slices.Contains(graded, name) || bytes.Equal(content, original)
	})
}
