package lang

import (
	"fmt"
	"io"
	"strings"
)

// Story prints a demonstration: explanations in the reader's language, and between them the events,
// which are the same in both languages.
type Story struct {
	Out     io.Writer
	In      Language
	Picture *Picture // gets the frames; nil if none are wanted
}

const indent = "   "

// Scene begins a new scene with its headline.
func (s Story) Scene(headline Text, args ...any) {
	fmt.Fprintf(s.Out, "\n"+headline.In(s.In)+"\n", args...)
}

// Explain prints an explanation below the headline.
func (s Story) Explain(text Text, args ...any) {
	for line := range strings.Lines(fmt.Sprintf(text.In(s.In), args...)) {
		s.lines(Fold(strings.TrimSuffix(line, "\n"), pageWidth), "")
	}
}

// Show prints an event. A line that is too long is folded.
func (s Story) Show(format string, args ...any) {
	line := fmt.Sprintf(format, args...)
	parts := Fold(line, pageWidth)
	if len(parts) > 1 { // the parts after the first have another indent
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
