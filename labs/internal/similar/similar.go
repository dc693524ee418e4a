// Package similar finds the code that two solutions share.
//
// It compares runs of tokens, wherever they are in a file. Comments, layout, literals and the names of
// variables do not count, because they are easy to change in a copy. Short functions have few good
// solutions, so a high share is a reason to talk to a student, not a proof.
package similar

import (
	"fmt"
	"go/scanner"
	"go/token"
	"hash/maphash"
	"maps"
	"path"
	"regexp"
	"slices"
	"strings"
)

const (
	runTokens = 16 // the shortest run that counts as shared: about two lines
	fewTokens = 64 // less code than this is too little for a share of 100 %
)

// Files are source files by path. They need not parse.
type Files map[string][]byte

// runs is a set of hashes, each of runTokens tokens.
type runs map[uint64]bool

var hashSeed = maphash.MakeSeed()

// Baseline is the code that says nothing about its author.
type Baseline struct{ runs runs }

// NewBaseline takes the code that all students are given, and two independent solutions. What both of
// these contain, any solution is likely to contain.
func NewBaseline(starter, one, other Files) Baseline {
	var none Baseline
	common := none.Read(one).runs
	others := none.Read(other).runs
	maps.DeleteFunc(common, func(run uint64, _ bool) bool { return !others[run] })
	maps.Copy(common, none.Read(starter).runs)
	return Baseline{common}
}

// Code is one solution. Its own tokens are those outside the baseline.
type Code struct {
	files []file
	runs  runs
	own   int
}

// file has an element for each token.
type file struct {
	name     string
	lines    []int
	runs     []uint64 // the run that begins at the token; the last tokens have none
	baseline []bool
}

// Read reads a solution.
func (b Baseline) Read(files Files) Code {
	c := Code{runs: runs{}}
	for _, name := range slices.Sorted(maps.Keys(files)) {
		tokens, lines := scan(files[name])
		if path.Ext(name) != ".go" {
			tokens, lines = scanOther(files[name])
		}
		f := file{name: name, lines: lines}
		for i := 0; i+runTokens <= len(tokens); i++ {
			run := maphash.Comparable(hashSeed, [runTokens]string(tokens[i:]))
			f.runs = append(f.runs, run)
			c.runs[run] = true
		}
		f.baseline = f.covered(b.runs)
		for _, given := range f.baseline {
			if !given {
				c.own++
			}
		}
		c.files = append(c.files, f)
	}
	return c
}

var declarations = []token.Token{token.CONST, token.TYPE, token.VAR, token.FUNC}

// scan returns the normalized tokens of a file, and the line of each.
func scan(src []byte) (tokens []string, lines []int) {
	positions := token.NewFileSet().AddFile("", -1, len(src))
	var s scanner.Scanner
	s.Init(positions, src, nil, 0)
	previous := token.ILLEGAL
	for {
		pos, kind, text := s.Scan()
		switch {
		case kind == token.EOF:
			return tokens, lines
		case kind == token.SEMICOLON || kind == token.COMMA: // they depend on line breaks
			continue
		case tokens == nil && !slices.Contains(declarations, kind): // the package clause and the imports
			continue
		case kind != token.IDENT || previous != token.PERIOD: // fields and methods keep their names
			text = kind.String()
		}
		tokens = append(tokens, text)
		lines = append(lines, positions.PositionFor(pos, false).Line)
		previous = kind
	}
}

// otherToken matches a comment, a string, a field or method, a word that is in most languages, another word, or a sign.
var otherToken = regexp.MustCompile(`(#.*|//.*)` + // a comment
	`|("[^"]*"|'[^']*')` + // a string
	`|\.\w+` + // a field or method
	`|\b(?:if|elif|else|for|while|return|def|and|or|not|in)\b` + // a common keyword
	`|([\pL\w]+)` + // any other word
	`|[^\s,;]`) // an operator or bracket

// scanOther is scan for Python and similar languages.
func scanOther(src []byte) (tokens []string, lines []int) {
	for i, line := range strings.Split(string(src), "\n") {
		for _, m := range otherToken.FindAllStringSubmatch(line, -1) {
			text, comment, literal, word := m[0], m[1], m[2], m[3]
			if comment != "" {
				continue
			}
			if literal != "" || word != "" {
				text = "x"
			}
			tokens = append(tokens, text)
			lines = append(lines, i+1)
		}
	}
	return tokens, lines
}

// covered reports for each token whether it is in one of the known runs.
func (f file) covered(known runs) []bool {
	covered := make([]bool, len(f.lines))
	end := 0 // the end of the latest known run
	for i := range covered {
		if i < len(f.runs) && known[f.runs[i]] {
			end = i + runTokens
		}
		covered[i] = i < end
	}
	return covered
}

// Share is the part of one solution that is also in another.
type Share struct {
	Percent int      // of the own tokens of the shorter solution, so that padding does not hide a copy
	Lines   []string // such as "election.go:20-31"
}

// In returns the part of c that is also in other.
func (c Code) In(other Code) (share Share) {
	type span struct{ first, last int }
	shared := 0
	for _, f := range c.files {
		var spans []span
		for i, found := range f.covered(other.runs) {
			if !found || f.baseline[i] {
				continue
			}
			shared++
			if len(spans) == 0 || spans[len(spans)-1].last+1 < f.lines[i] {
				spans = append(spans, span{first: f.lines[i]})
			}
			spans[len(spans)-1].last = f.lines[i]
		}
		for _, s := range spans {
			share.Lines = append(share.Lines, fmt.Sprintf("%s:%d-%d", path.Base(f.name), s.first, s.last))
		}
	}
	share.Percent = min(100, 100*shared/max(fewTokens, min(c.own, other.own)))
	return share
}
