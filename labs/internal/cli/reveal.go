package cli

import (
	"context"
	"fmt"
	"os"
	"slices"
	"strings"

	"insideetcd/final/course/overlay"
	"insideetcd/labs/internal/cutter"
	"insideetcd/labs/internal/texts"

	"github.com/pmezard/go-difflib/difflib"
)

// runReveal implements the reveal command, which compares the student's files with the reference
// solution. The functions of tasks that have not passed yet are emptied in both versions, so that their
// solutions are not given away.
func runReveal(_ context.Context, p *program) error {
	l, state, err := p.workspace()
	if err != nil {
		return err
	}

	mine, reference := overlay.New(state.Clone), overlay.New(state.Clone)
	if err := l.AddFiles(mine, os.DirFS(p.root)); err != nil {
		return err
	}
	for _, t := range l.Tasks {
		if slices.Contains(state.Done, t.ID) {
			continue
		}
		p.say(texts.NotYet, p.title(t))
		if err := l.Cut(reference, t.ID); err != nil {
			return err
		}
		_ = l.Cut(mine, t.ID) // if the student's file does not parse, it is shown unchanged
	}

	files, err := l.Files(state.Clone)
	if err != nil {
		return err
	}
	all := ""
	for _, f := range files {
		text, err := difference(mine, reference, f.Path)
		if err != nil {
			return err
		}
		all += text
	}

	fmt.Fprint(p.out, all)
	if all == "" && len(state.Done) > 0 {
		p.say(texts.Same)
	}
	return nil
}

// difference returns a unified diff between the student's version of a file and the reference version.
// It ignores Windows line endings, and the comment in the starter code that lists optional tracing calls.
func difference(mine, reference *overlay.Overlay, file string) (string, error) {
	a, err := mine.Read(file)
	if err != nil {
		return "", err
	}
	b, err := reference.Read(file)
	if err != nil {
		return "", err
	}

	lines := func(src []byte) []string {
		text := strings.ReplaceAll(string(src), "\r\n", "\n")
		return difflib.SplitLines(cutter.Given.ReplaceAllString(text, ""))
	}
	return difflib.GetUnifiedDiffString(difflib.UnifiedDiff{
		A:        lines(a),
		B:        lines(b),
		FromFile: "yours/" + file,
		ToFile:   "reference/" + file,
		Context:  3,
	})
}
