package grade

import (
	"bytes"
	"io/fs"
	"path"
	"slices"
	"strings"

	"insideetcd/final/course/overlay"
	"insideetcd/labs/internal/lab"
	"insideetcd/labs/internal/module"
	"insideetcd/labs/internal/report"
	"insideetcd/labs/internal/texts"
)

// notes returns the remarks about a submission that accompany the points in its report.
func (g Grader) notes(s Submission) (notes []string) {
	state, _ := lab.ReadState(s.Files) // the state file is optional
	if state.FromOtherCommit(g.Root) {
		notes = append(notes, g.say(texts.OtherCommit, module.Commit(g.Root), state.Commit))
	}

	graded, _ := g.Lab.Submitted(g.Root) // addFiles reports this error
	if ignored := g.ignored(s.Files, graded); len(ignored) > 0 {
		note := g.say(texts.Ignored, strings.Join(ignored, ", "))
		notes = append(notes, note+g.say(texts.OnlyThese, strings.Join(graded, "\n  ")))
	}
	if warning, ok := texts.WeakSandbox[string(g.Sandbox)]; ok {
		notes = append(notes, g.say(warning))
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

// ignored returns the files that the student added or changed, perhaps expecting them to count, but
// that grading does not use. It considers go.mod and the Go files in the directories of graded files.
func (g Grader) ignored(submitted fs.FS, graded []string) []string {
	names := []string{"go.mod"}
	for _, file := range graded {
		siblings, _ := fs.Glob(submitted, path.Dir(file)+"/*.go") // the pattern is valid
		names = append(names, siblings...)
	}
	slices.Sort(names)

	given := overlay.New(g.Root)
	return slices.DeleteFunc(slices.Compact(names), func(name string) bool {
		content, err := lab.ReadFile(submitted, name)
		original, _ := given.Read(name) // empty for a new file
		return err != nil || slices.Contains(graded, name) || bytes.Equal(content, original)
	})
}
