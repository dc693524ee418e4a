package walk

import (
	"cmp"
	"fmt"
	"go/scanner"
	"go/token"
	"slices"
	"strings"
)

// A Span selects a range of lines, from the first line that contains First to the next line that
// contains Last. If Last is empty, the Span selects a single line. Unlike line numbers, a Span stays
// valid when nearby code changes.
type Span struct{ First, Last string }

// parseSpan parses the notation "first … last", or just "first".
func parseSpan(text string) Span {
	first, last, _ := strings.Cut(text, " … ")
	return Span{First: first, Last: last}
}

// String returns the span in the notation of a walk.
func (s Span) String() string { return strings.TrimSuffix(s.First+" … "+s.Last, " … ") }

// Lines returns the line numbers, within the file, at which a span begins and ends. ok is false if
// the span does not match.
func (d Declaration) Lines(s Span) (first, last int, ok bool) {
	code := withoutComments(d.Source)
	first = indexFrom(code, 0, s.First)
	last = indexFrom(code, first, cmp.Or(s.Last, s.First))
	return d.FirstLine + first, d.FirstLine + last, last < len(code)
}

// longestExcerpt is the maximum number of lines of code in an excerpt, not counting comments and empty lines.
const longestExcerpt = 30

// LineKind describes how a line of source code is treated in an excerpt.
type LineKind uint8

// These are the ways in which an excerpt can treat a line.
const (
	Omitted LineKind = iota
	Shown
	Gap // the first of a run of lines of code that are left out
)

// Select decides how each line of d.Source is treated in an excerpt. It shows the spans, or all of the
// code if there are none. It adds the lines that are needed to make the excerpt valid Go, the comments
// on the code that is shown, and the first paragraph of the doc comment.
func (d Declaration) Select(spans []Span) ([]LineKind, error) {
	code := withoutComments(d.Source)
	shown := slices.Repeat([]bool{spans == nil}, len(code))
	next := 0 // line at which the search for the next span starts
	for _, s := range spans {
		first := indexFrom(code, next, s.First)
		last := indexFrom(code, first, cmp.Or(s.Last, s.First))
		if last == len(code) {
			return nil, fmt.Errorf("the code has no lines %q … %q, in this order and outside comments", s.First, s.Last)
		}
		for next = first; next <= last; next++ {
			shown[next] = true
		}
	}
	return d.complete(code, shown), nil
}

// SelectAround is like [Declaration.Select], but shows the lines with the given numbers and a few that follow each.
func (d Declaration) SelectAround(lines []int) []LineKind {
	const following, shortestGap = 3, 6

	code := withoutComments(d.Source)
	shown := make([]bool, len(code))
	for _, line := range lines {
		first := line - d.FirstLine
		for i := first; i <= min(first+following, len(code)-1); i++ {
			shown[i] = true
		}
	}

	kinds := d.complete(code, shown)
	for _, line := range lines {
		kinds[line-d.FirstLine] = Shown // it may be a comment on code that is left out
	}

	// Leave out only longer runs of lines, and begin each with a gap, even if it consists of comments.
	for first := 0; first < len(kinds); first++ {
		end := first
		for end < len(kinds) && kinds[end] != Shown {
			end++
		}
		if end-first < shortestGap {
			copy(kinds[first:], slices.Repeat([]LineKind{Shown}, end-first))
		} else {
			clear(kinds[first:end])
			kinds[first] = Gap
		}
		first = end
	}
	return kinds
}

// complete extends a selection of the lines in code, which is d.Source without comments, to a readable excerpt.
func (d Declaration) complete(code []string, shown []bool) []LineKind {
	needs := dependencies(code)
	var show func(line int)
	show = func(line int) {
		shown[line] = true
		for _, other := range needs[line] {
			if !shown[other] {
				show(other)
			}
		}
	}
	for line := range code {
		if shown[line] && code[line] != "" {
			show(line)
		}
	}
	return lineKinds(strings.Split(d.Source, "\n"), code, shown)
}

// dependencies returns, for each line of code, the other lines without which it would not be valid Go
// or would be misleading. These are the lines with the matching and the enclosing brackets, the rest of
// an expression that is broken after an operator, and the label of the enclosing case.
func dependencies(code []string) map[int][]int {
	source := []byte(strings.Join(code, "\n"))
	file := token.NewFileSet().AddFile("", -1, len(source))
	var s scanner.Scanner
	s.Init(file, source, nil, 0)

	needs := map[int][]int{}
	join := func(a, b int) {
		needs[a] = append(needs[a], b)
		needs[b] = append(needs[b], a)
	}
	type bracket struct{ line, label int } // label is the line of the latest case, if there is one
	var open []bracket

	for pos, kind, text := s.Scan(); kind != token.EOF; pos, kind, text = s.Scan() {
		line := file.Line(pos) - 1
		switch {
		case len(open) == 0:
		case kind == token.RBRACE || kind == token.RPAREN || kind == token.RBRACK:
			join(line, open[len(open)-1].line)
			open = open[:len(open)-1]
		case kind == token.CASE || kind == token.DEFAULT:
			open[len(open)-1].label = line
			needs[line] = append(needs[line], open[len(open)-1].line)
		default:
			needs[line] = append(needs[line], open[len(open)-1].label)
		}

		switch {
		case kind == token.LBRACE || kind == token.LPAREN || kind == token.LBRACK:
			open = append(open, bracket{line: line, label: line})
		case kind == token.STRING:
			join(line, line+strings.Count(text, "\n"))
		case continues(kind, code[line]):
			join(line, line+1)
		}
	}
	return needs
}

// continues reports whether a line ends with the given token, and must therefore be continued on the
// next line.
func continues(kind token.Token, line string) bool {
	isCase := strings.HasPrefix(strings.TrimSpace(line), "case ")
	needsOperand := kind.Precedence() > token.LowestPrec || kind == token.PERIOD || kind == token.COMMA && isCase
	return needsOperand && strings.HasSuffix(line, kind.String())
}

// lineKinds extends a selection of lines of code to the comments and the empty lines between them. The
// slices hold the lines of the source, the same lines without comments, and whether each one is selected.
func lineKinds(source, code []string, shown []bool) []LineKind {
	kinds := make([]LineKind, len(code))
	previous := -1 // the previous line of code
	for i := range code {
		if code[i] == "" {
			continue
		}
		afterShown := previous >= 0 && shown[previous]
		if shown[i] {
			kinds[i] = Shown
		} else if afterShown {
			kinds[i] = Gap
		}

		// A comment belongs to the code below it. An empty line is kept if it is next to anything that is shown.
		for j := previous + 1; j < i; j++ {
			if previous < 0 && source[j] == "//" && !strings.HasSuffix(source[j-1], ":") {
				break // the end of the doc comment's first paragraph, and of any list that it introduces
			}
			if shown[i] || afterShown && source[j] == "" {
				kinds[j] = Shown
			}
		}
		previous = i
	}
	return kinds
}

// Excerpt returns the lines that [Declaration.Select] marks as shown. Each run of omitted code is
// replaced by the comment "// ...".
func (d Declaration) Excerpt(spans []Span) (lines []string, err error) {
	kinds, err := d.Select(spans)
	source, code := strings.Split(d.Source, "\n"), withoutComments(d.Source)
	count := 0
	for i, kind := range kinds {
		switch kind {
		case Shown:
			lines = append(lines, source[i])
			if code[i] != "" {
				count++
			}
		case Gap:
			indentation := strings.TrimSuffix(source[i], strings.TrimLeft(source[i], "\t "))
			lines = append(lines, indentation+"// ...")
		}
	}
	if count > longestExcerpt {
		return nil, fmt.Errorf("%d lines of code: choose at most %d, with <!-- code: first text … last text -->",
			count, longestExcerpt)
	}
	return lines, err
}

// indexFrom returns the index of the first line at or after begin that contains text, or len(lines)
// if none does.
func indexFrom(lines []string, begin int, text string) int {
	for begin < len(lines) && !strings.Contains(lines[begin], text) {
		begin++
	}
	return begin
}

// withoutComments splits source into lines and removes the comments, leaving the number of lines
// unchanged. It also works for .proto files, whose comments have the same syntax as Go's.
func withoutComments(source string) []string {
	var s scanner.Scanner
	file := token.NewFileSet().AddFile("", -1, len(source))
	s.Init(file, []byte(source), nil, scanner.ScanComments)

	code, end := "", 0
	for pos, kind, text := s.Scan(); kind != token.EOF; pos, kind, text = s.Scan() {
		if kind == token.COMMENT {
			code += strings.TrimRight(source[end:file.Offset(pos)], "\t ") + blankLines(text)
			end = file.Offset(pos) + len(text)
		}
	}
	return strings.Split(code+source[end:], "\n")
}
