package grade

import (
	"bytes"
	"io/fs"
	"path"
	"slices"
	"strings"
	"time"

	"insideetcd/final/course/overlay"
	"insideetcd/labs/internal/lab"
	"insideetcd/labs/internal/module"
	"insideetcd/labs/internal/report"
	"insideetcd/labs/internal/sandbox"
	"insideetcd/labs/internal/texts"
)

// notes returns the remarks about a submission that accompany the points in its report.
func (g Grader) notes(s Submission) (notes []string) {
	state, _ := lab.ReadState(s.Files) // the state file is optional
	if state.FromOtherCommit(g.Root) {
		notes = append(notes, g.say(texts.OtherCommit, module.Commit(g.Root), state.Commit))
	}
	if note := g.traceNote(s); note != "" {
		notes = append(notes, note)
	}
	if note := g.Ignored(s.Files); note != "" {
		notes = append(notes, note)
	}
	if warning, ok := texts.WeakSandbox[string(g.Sandbox)]; ok {
		notes = append(notes, g.say(warning))
	}
	return notes
}

// traceNote returns a note if the student may have answered the questions about another trace than the one that
// grading uses. Otherwise it returns "".
func (g Grader) traceNote(s Submission) string {
	state, _ := lab.ReadState(s.Files) // the state file is optional

	// Readers who grade their own workspace need no ID, and then answer the questions without one.
	switch {
	case state.Student == "" && g.Sandbox != sandbox.Trusted:
		return g.say(texts.UnknownStudent, lab.StateFile)
	case state.Student != "" && !strings.EqualFold(state.Student, s.Student):
		return g.say(texts.OtherTrace, state.Student, s.Student)
	}
	return ""
}

// renamed returns a note if the grader refused to run code that was written for a different commit of the
// project. That may not be the student's fault, because files or functions may have been renamed since.
func (g Grader) renamed(s Submission, items []report.Item) []string {
	state, _ := lab.ReadState(s.Files) // the state file is optional
	isRefusedCode := func(i report.Item) bool { return i.Status == report.Refused && i.Part != report.Question }
	if !slices.ContainsFunc(items, isRefusedCode) || !state.FromOtherCommit(g.Root) {
		return nil
	}
	return []string{g.say(texts.Renamed, state.Commit)}
}

// Ignored returns a note that names the files that the student added or changed, perhaps expecting them to count,
// but that are not taken from a workspace or a submission. It considers go.mod and all Go files, and returns "" if
// there is nothing to report.
func (g Grader) Ignored(submitted fs.FS) string {
	state, _ := lab.ReadState(submitted) // the state file is optional
	graded, _ := g.Lab.Submitted(g.Root) // building the code reports this error

	var ignored []string
	_ = fs.WalkDir(submitted, ".", func(name string, d fs.DirEntry, err error) error {
		if err != nil || name == "." {
			return nil // what cannot be read is left out of the note
		}
		isHidden := strings.HasPrefix(d.Name(), ".")
		if isHidden && d.IsDir() {
			return fs.SkipDir
		}

		isCode := !isHidden && (name == "go.mod" || path.Ext(name) == ".go")
		if isCode && !slices.Contains(graded, name) && g.isEdited(submitted, name, state.Started) {
			ignored = append(ignored, name)
		}
		return nil
	})

	if len(ignored) == 0 {
		return ""
	}
	return g.say(texts.Ignored, strings.Join(ignored, ", ")) + g.say(texts.OnlyThese, strings.Join(graded, "\n  "))
}

// isEdited reports whether the student has added or changed a file since the given time. A file that is older can
// also differ from the clone's version, but only because the clone has been updated.
func (g Grader) isEdited(submitted fs.FS, name string, since time.Time) bool {
	info, err := fs.Stat(submitted, name)
	if err != nil || info.ModTime().Before(since) {
		return false
	}

	original, err := overlay.New(g.Root).Read(name)
	if err != nil {
		return true // the file is new
	}
	content, err := lab.ReadFile(submitted, name)
	return err == nil && !bytes.Equal(content, original)
}
