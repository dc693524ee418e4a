package cli

import (
	"context"
	"fmt"
	"os"
	"slices"
	"strings"

	"insideetcd/labs/internal/cutter"
	"insideetcd/labs/internal/overlay"
	"insideetcd/labs/internal/texts"

	"github.com/pmezard/go-difflib/difflib"
)

// runReveal compares the learner's files with the reference. Tasks whose tests have not passed are emptied on
// both sides, so they do not differ.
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
		_ = l.Cut(mine, t.ID) // if the learner's file does not parse, it is shown as it is
	}
	files, err := l.Editable(state.Clone)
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

// difference returns a unified diff of one file. The line ends of Windows do not count, nor does the starter's comment.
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
		A: lines(a), B: lines(b), FromFile: "yours/" + file, ToFile: "reference/" + file, Context: 3,
	})
}
