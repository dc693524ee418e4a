// Package similar finds the code that two solutions share.
//
// It compares runs of tokens in the bodies of functions. Comments, layout, literals and the names of
// variables do not count, because they are easy to change in a copy. Short functions have few good
// solutions, so a high share is a reason to talk to a student, not a proof.
package similar

import (
	"fmt"
	"go/scanner"
	"go/token"

	"insideetcd/labs/cutter"
)

// runTokens is the shortest run that counts as shared: about two lines.
const runTokens = 16

// Code is the functions of one solution.
type Code struct{ bodies []body }

// body is the normalized tokens of a function, and the line of each.
type body struct {
	file   string
	tokens []string
	lines  []int
}

// Add adds those functions of a file that the learner has written. A file that does not parse adds nothing.
// Nor does a function that is shorter than a run: it could only lower the share of a copy.
func (c *Code) Add(file string, src []byte, written func(function string) bool) {
	bodies, _ := cutter.Bodies(src)
	for _, b := range bodies {
		if scanned := scan(file, b); written(b.Function) && len(scanned.tokens) >= runTokens {
			c.bodies = append(c.bodies, scanned)
		}
	}
}

func scan(file string, from cutter.Body) body {
	b, positions := body{file: file}, token.NewFileSet().AddFile("", -1, len(from.Text))
	var s scanner.Scanner
	s.Init(positions, from.Text, nil, 0)
	for previous := token.ILLEGAL; ; {
		pos, kind, text := s.Scan()
		switch {
		case kind == token.EOF:
			return b
		case kind == token.SEMICOLON || kind == token.COMMA: // they depend on line breaks
			continue
		case kind != token.IDENT || previous != token.PERIOD: // fields and methods keep their names
			text = kind.String()
		}
		b.tokens, b.lines = append(b.tokens, text), append(b.lines, from.Line+positions.Line(pos)-1)
		previous = kind
	}
}

// runs yields each run of the body, with the index of its first token.
func (b body) runs(yield func(int, [runTokens]string) bool) {
	for i := 0; i+runTokens <= len(b.tokens); i++ {
		if !yield(i, [runTokens]string(b.tokens[i:])) {
			return
		}
	}
}

// Share is the part of one solution that is also in another.
type Share struct {
	Percent int      // of the tokens
	Lines   []string // such as "election.go:20-31"
}

// In returns the part of c that is also in other.
func (c Code) In(other Code) (share Share) {
	known := map[[runTokens]string]bool{}
	for _, b := range other.bodies {
		for _, run := range b.runs {
			known[run] = true
		}
	}
	shared, all := 0, 0
	for _, b := range c.bodies {
		all += len(b.tokens)
		for _, s := range b.spans(known) {
			shared += s.end - s.begin
			share.Lines = append(share.Lines, fmt.Sprintf("%s:%d-%d", b.file, b.lines[s.begin], b.lines[s.end-1]))
		}
	}
	share.Percent = 100 * shared / max(all, 1)
	return share
}

// span is the tokens from begin up to, and without, end.
type span struct{ begin, end int }

// spans returns the parts of the body that known runs cover.
func (b body) spans(known map[[runTokens]string]bool) (spans []span) {
	for i, run := range b.runs {
		switch last := len(spans) - 1; {
		case !known[run]:
		case last >= 0 && spans[last].end >= i:
			spans[last].end = i + runTokens
		default:
			spans = append(spans, span{i, i + runTokens})
		}
	}
	return spans
}
