package main

import (
	"fmt"
	"strings"

	"insideetcd/ch01-intro/lang"
	"insideetcd/labs/texts"
)

// say prints a sentence in the user's language.
func (p *program) say(text lang.Text, args ...any) { p.show(fmt.Sprintf(text.In(p.in), args...)) }

// show prints text that is the same in both languages.
func (p *program) show(text string) { fmt.Fprintln(p.out, texts.Page(text)) }

const labelColumns = 10

// row prints a label, and text in the column beside it.
func (p *program) row(label lang.Text, text string) {
	first := lang.Pad(label.In(p.in), labelColumns)
	for line := range strings.Lines(text + "\n") {
		for _, part := range lang.Fold(strings.TrimSuffix(line, "\n"), texts.PageColumns-labelColumns) {
			fmt.Fprintln(p.out, first+part)
			first = strings.Repeat(" ", labelColumns)
		}
	}
}

// typed is row for commands and paths, which are never folded: they are to be copied.
func (p *program) typed(label lang.Text, lines ...string) {
	for _, line := range lines {
		fmt.Fprintln(p.out, lang.Pad(label.In(p.in), labelColumns)+line)
		label = lang.Text{}
	}
}
