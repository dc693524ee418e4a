package lang

import (
	"fmt"
	"io"
	"strings"
)

// A Story prints the output of a demo. It interleaves explanations, which are in the
// user's language, with events, which are not translated.
type Story struct {
	Out     io.Writer
	In      Language
	Picture *Picture // collects the frames of the animation; nil if no animation is needed
	Brief   bool     // whether to omit what is printed through [Story.Detail]
}

// Detail returns a Story for output that a lesson does not show. It prints nothing if s is brief.
// Do not begin a section with it, because the paragraphs of the output would change their numbers.
func (s Story) Detail() Story {
	if s.Brief {
		s.Out = io.Discard
	}
	return s
}

const indent = "   "

// Title starts a new section of the output by printing its headline.
func (s Story) Title(headline Text, args ...any) {
	fmt.Fprintf(s.Out, "\n"+headline.In(s.In)+"\n", args...)
}

// Explain prints text as an indented paragraph in the user's language.
func (s Story) Explain(text Text, args ...any) {
	for line := range strings.Lines(fmt.Sprintf(text.In(s.In), args...)) {
		s.lines(Fold(strings.TrimSuffix(line, "\n"), pageWidth), "")
	}
}

// Show prints one line of untranslated output, wrapping the line if it is too long.
func (s Story) Show(format string, args ...any) {
	line := fmt.Sprintf(format, args...)
	parts := Fold(line, pageWidth)
	if len(parts) > 1 { // leave room for the extra indentation of continuation lines
		parts = Fold(line, pageWidth-len(indent))
	}
	s.lines(parts, indent)
}

func (s Story) lines(parts []string, hang string) {
	for i, part := range parts {
		if i > 0 {
			part = hang + part
		}
		fmt.Fprintln(s.Out, indent+part)
	}
}
