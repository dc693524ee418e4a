package walk

import (
	"cmp"
	"regexp"
	"strconv"
	"strings"

	"insideetcd/ch01-intro/lang"
)

// part is what a heading begins, in the order in which the parts follow each other.
type part int

const (
	intro part = iota
	tryIt
	stops
	without
	differs
	think
)

// The headings of the parts that are not stops.
var (
	TryHeading     = lang.Text{EN: "Try it", ZH: "試試看"}
	WithoutHeading = lang.Text{EN: "Without this rule", ZH: "沒有這條規則"}
	DiffersHeading = lang.Text{EN: "Differs from the book", ZH: "與書中不同"}
	ThinkHeading   = lang.Text{EN: "Think", ZH: "想一想"}
)

var headings = map[part]lang.Text{tryIt: TryHeading, without: WithoutHeading, differs: DiffersHeading, think: ThinkHeading}

var stopHeading = regexp.MustCompile("^(\\d+)\\. (\\S+)(?: `([^`]+)`)?$")

// partOf returns the part with a heading; ok is false if there is none.
func partOf(heading string, l lang.Language) (p part, ok bool) {
	if stopHeading.MatchString(heading) {
		return stops, true
	}
	for p, text := range headings {
		if text.In(l) == heading {
			return p, true
		}
	}
	return 0, false
}

// reader reads one file.
type reader struct {
	walk Walk
	mistakes
}

func parse(name, number, text string, l lang.Language) (Walk, error) {
	r := reader{walk: Walk{File: name}, mistakes: mistakes{file: name}}
	last := intro
	for i, chunk := range chunks(text) {
		if i == 0 {
			r.title(chunk, number, l)
			continue
		}
		heading, body := chunk.cutLine()
		heading = strings.TrimPrefix(heading, "## ")
		kind, ok := partOf(heading, l)
		switch {
		case !ok:
			r.add(chunk.Line, "a walk has no part %q", heading)
			continue
		case kind < last || kind == last && kind != stops:
			r.add(chunk.Line, "%q comes too late", heading)
		}
		last = kind
		r.part(kind, heading, body, chunk.Line)
	}
	if r.walk.Without.Line == 0 {
		r.add(1, "no part %q: if nothing can be shown, it says why", headings[without].In(l))
	}
	for _, line := range r.walk.Try.Output {
		if line.Stop > len(r.walk.Stops) {
			r.add(r.walk.Try.Line, "the output names stop %d, there are %d", line.Stop, len(r.walk.Stops))
		}
	}
	return r.walk, r.joined()
}

// title reads "# 2.1 Leader選舉 · Leader election" and the introduction.
func (r *reader) title(chunk Text, number string, l lang.Language) {
	heading, body := chunk.cutLine()
	title, ok := strings.CutPrefix(heading, "# "+number+" ")
	if !ok {
		r.add(1, "the first line is not # %s and the title", number)
	}
	original, translated, both := strings.Cut(title, " · ")
	if both && l == lang.Chinese {
		r.add(1, "a translated title in Chinese")
	}
	r.walk.BookTitle, r.walk.Title = original, cmp.Or(translated, original)
	r.walk.Intro = r.prose(body)
}

func (r *reader) part(kind part, heading string, body Text, line int) {
	switch kind {
	case tryIt:
		r.walk.Try = r.example(body, line)
	case stops:
		m := stopHeading.FindStringSubmatch(heading)
		if m[1] != strconv.Itoa(len(r.walk.Stops)+1) {
			r.add(line, "stop %s is number %d", m[1], len(r.walk.Stops)+1)
		}
		r.walk.Stops = append(r.walk.Stops, Stop{Path: m[2], Symbol: m[3], Line: line, Text: r.prose(body)})
	case without:
		r.walk.Without = r.example(body, line)
		if len(r.walk.Without.Bugs()) != len(r.walk.Without.Commands) {
			r.add(line, "the commands are %sBUG", takeAway)
		}
	case differs:
		r.walk.Differs = r.prose(body)
	case think:
		r.walk.Think = r.prose(body)
	}
}

// prose reads a part that is only text.
func (r *reader) prose(t Text) Text {
	if t.trim().Markdown == "" {
		r.add(t.Line, "no text")
	}
	t = t.trim()
	if before, _, found := strings.Cut("\n"+t.Markdown, "\n```"); found {
		r.add(t.Line+strings.Count(before, "\n"), "a code block within the text: name the code, the source is beside it")
	}
	return t
}

// plainCommand works in every shell.
var plainCommand = regexp.MustCompile(`^go run \./[\w./-]+( [\w./=:,@%+-]+)*$`)

// example reads a fence with commands and one with their output, and then the text. Without the
// fences it is only text.
func (r *reader) example(t Text, line int) Example {
	e := Example{Line: line}
	mark, commands, rest, ok := r.cutFence(t)
	if !ok {
		e.Text = r.prose(t)
		return e
	}
	e.Commands, e.ByHand = strings.Split(commands.Markdown, "\n"), mark == "try"
	for i, c := range e.Commands {
		if !e.ByHand && !plainCommand.MatchString(c) {
			r.add(commands.Line+i, "%q is not a plain go run ./… with arguments", c)
		}
	}
	_, output, rest, ok := r.cutFence(rest)
	if !ok {
		r.add(rest.Line, "the output of the commands is missing")
	}
	for line := range strings.SplitSeq(output.Markdown, "\n") {
		e.Output = append(e.Output, readLine(line))
	}
	e.Text = r.prose(rest)
	return e
}

var explained = regexp.MustCompile(`^(.*?)\s+← ([1-9]\d*)$`)

func readLine(line string) Line {
	if m := explained.FindStringSubmatch(line); m != nil {
		stop, _ := strconv.Atoi(m[2])
		return Line{Text: m[1], Stop: stop}
	}
	return Line{Text: strings.TrimRight(line, " ")}
}

// cutFence returns the code block at the beginning of t; ok is false if there is none.
func (r *reader) cutFence(t Text) (mark string, inside, rest Text, ok bool) {
	t = t.trim()
	first, after := t.cutLine()
	mark, ok = strings.CutPrefix(first, "```")
	if !ok {
		return "", Text{}, t, false
	}
	code, remaining, closed := strings.Cut(after.Markdown, "\n```\n")
	if !closed {
		code, closed = strings.CutSuffix(after.Markdown, "\n```")
	}
	if !closed {
		r.add(t.Line, "the code block has no end")
	}
	inside = Text{Markdown: code, Line: after.Line}
	return mark, inside, Text{Markdown: remaining, Line: after.Line + strings.Count(code, "\n") + 2}, true
}

// chunks cuts a file before each heading "## ", except in code blocks.
func chunks(text string) (found []Text) {
	fenced := false
	start := Text{Line: 1}
	for i, line := range strings.Split(text, "\n") {
		if strings.HasPrefix(line, "```") {
			fenced = !fenced
		}
		if !fenced && strings.HasPrefix(line, "## ") {
			found = append(found, start)
			start = Text{Line: i + 1}
		}
		start.Markdown += line + "\n"
	}
	return append(found, start)
}

// cutLine returns the first line, and what follows it.
func (t Text) cutLine() (first string, rest Text) {
	first, after, _ := strings.Cut(t.Markdown, "\n")
	return first, Text{Markdown: after, Line: t.Line + 1}
}

// trim removes empty lines at the beginning and at the end.
func (t Text) trim() Text {
	trimmed := strings.TrimLeft(t.Markdown, "\n")
	return Text{Markdown: strings.TrimRight(trimmed, "\n "), Line: t.Line + len(t.Markdown) - len(trimmed)}
}
