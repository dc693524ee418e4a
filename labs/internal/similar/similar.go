// Package similar finds the code that two solutions have in common.
//
// It compares runs of consecutive tokens, regardless of where they appear in a file. It ignores
// comments, layout, the values of literals and the names of variables, because those are easy to change
// in a copy. Short functions have only a few good solutions, so a high similarity is a reason to talk
// to a student, and not proof of copying.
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
	// runTokens is the length of the shortest sequence of tokens that counts as shared, about two lines.
	runTokens = 16

	// fewTokens is the smallest denominator for a percentage. Without this minimum, a tiny solution would be
	// reported as a complete copy because of one short function that has only one natural solution.
	fewTokens = 200
)

// Files maps paths to the contents of source files. The files do not have to be syntactically valid.
type Files map[string][]byte

// runs is a set of token sequences. Each sequence is runTokens long, and is represented by its hash.
type runs map[uint64]bool

var hashSeed = maphash.MakeSeed()

// Baseline is the code that comparisons ignore, because any solution is likely to contain it.
type Baseline struct{ runs runs }

// NewBaseline returns a baseline that consists of the starter code, which all students receive, plus any
// code that appears in both one and other. The arguments one and other should be
// independently written solutions.
func NewBaseline(starter, one, other Files) Baseline {
	var none Baseline
	common := none.Read(one).runs
	others := none.Read(other).runs
	maps.DeleteFunc(common, func(run uint64, _ bool) bool { return !others[run] })
	maps.Copy(common, none.Read(starter).runs)
	return Baseline{common}
}

// Code is a solution that has been prepared for comparison by [Baseline.Read].
type Code struct {
	files []file
	runs  runs // the token sequences of all files
	own   int  // the number of tokens that are not part of the baseline
}

// file is a tokenized source file. Its slices are indexed by token.
type file struct {
	name     string
	lines    []int    // the line that the token is on
	runs     []uint64 // the hash of the runTokens tokens that start here; the last few tokens have none
	baseline []bool   // whether the token is part of the Baseline, which comparisons ignore
}

// Read tokenizes a solution and marks the parts of it that belong to the baseline.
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

// scan returns the normalized tokens of a Go file, and the line number of each.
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
		case kind == token.SEMICOLON || kind == token.COMMA: // these depend on where lines are broken
			continue
		case tokens == nil && !slices.Contains(declarations, kind): // skip the package clause and imports
			continue
		case kind != token.IDENT || previous != token.PERIOD: // keep only the names of fields and methods
			text = kind.String()
		}
		tokens = append(tokens, text)
		lines = append(lines, positions.PositionFor(pos, false).Line)
		previous = kind
	}
}

// otherToken matches one token in a language other than Go.
var otherToken = regexp.MustCompile(`(#.*|//.*|/\*.*?(?:\*/|$))` + // a comment
	`|("[^"]*"|'[^']*')` + // a string
	`|\.\w+` + // a field or method
	`|\b(?:if|elif|else|for|while|return|def|and|or|not|in)\b` + // a common keyword
	`|([\pL\w]+)` + // any other word
	`|[^\s,;]`) // an operator or bracket

// scanOther is like scan, but for Python and for languages that resemble C. It scans each line separately,
// so that a string that it mistakes for the start of a comment cannot hide the rest of the file.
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

// covered returns a slice that says, for each token of f, whether the token is part of a sequence in known.
func (f file) covered(known runs) []bool {
	covered := make([]bool, len(f.lines))
	end := 0 // the end of the last known sequence found so far
	for i := range covered {
		if i < len(f.runs) && known[f.runs[i]] {
			end = i + runTokens
		}
		covered[i] = i < end
	}
	return covered
}

// Share describes the part of one solution that also appears in another.
type Share struct {
	// Percent is the number of shared tokens as a percentage of the shorter of the two solutions, not
	// counting the [Baseline]. Using the shorter solution means that extra code cannot hide a copy.
	Percent int

	// Lines lists the shared ranges of lines, such as "election.go:20-31".
	Lines []string
}

// In returns the part of c that also appears in other.
func (c Code) In(other Code) Share {
	// Count in both directions, because one solution may repeat an idiom that the other uses only once.
	inThis, lines := c.sharedWith(other)
	inOther, _ := other.sharedWith(c)
	percent := 100 * min(inThis, inOther) / max(fewTokens, min(c.own, other.own))
	return Share{Percent: percent, Lines: lines}
}

// sharedWith returns the number of tokens of c that also appear in other, and the lines that they are on.
func (c Code) sharedWith(other Code) (shared int, lines []string) {
	type span struct{ first, last int }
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
			lines = append(lines, fmt.Sprintf("%s:%d-%d", path.Base(f.name), s.first, s.last))
		}
	}
	return shared, lines
}
