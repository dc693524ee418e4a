package walk

import (
	"regexp"
	"strconv"
	"strings"

	"insideetcd/ch01-intro/support/lang"
)

// A part identifies a kind of section in a walk. The constants are in the order in which the sections
// must appear.
type part int

const (
	intro part = iota
	tryIt
	stops
	without
	bugs
	think
)

// These are the fixed headings of a walk. WhyTitle and BugHeading are prefixes, which are followed
// by a subject.
var (
	WhyTitle     = lang.Text{EN: "Why so? ", ZH: "為什麼："}
	BugHeading   = lang.Text{EN: "A bug of the book's etcd: ", ZH: "書中etcd的錯誤："}
	ThinkHeading = lang.Text{EN: "Think", ZH: "想一想"}

	headings = map[part]lang.Text{
		tryIt:   {EN: "Try it", ZH: "試試看"},
		without: {EN: "Without this rule", ZH: "沒有這條規則"},
		think:   ThinkHeading,
	}
	answerBegin = lang.Text{
		EN: "\n\n<details><summary>Answer</summary>\n\n",
		ZH: "\n\n<details><summary>答案</summary>\n\n",
	}
)

var (
	walkID      = regexp.MustCompile(`^(\d(?:\.\d)+)(?:[a-z]|-[a-z0-9-]+)?$`)
	stopHeading = regexp.MustCompile("^(\\d+)\\. (.+) · \\[?([^] ]+)\\S* `([^`]+)`$") // the path may be a link
	spanComment = regexp.MustCompile(`^<!-- code: (.+?)(?: … (.+))? -->$`)
	question    = regexp.MustCompile(`(?m)^- (.*[?？])(?: ?[(（].*)?$`)
	numbered    = regexp.MustCompile(`(?m)^\d+\. `)
	generated   = regexp.MustCompile(`(?s)<!-- generated[^>]*-->\n.*?<!-- end -->`)
)

// partOf returns the kind of section that a heading introduces. ok is false if the heading is not
// recognized.
func partOf(heading string, l lang.Language) (p part, ok bool) {
	if stopHeading.MatchString(heading) {
		return stops, true
	}
	for p, text := range headings {
		if text.In(l) == heading {
			return p, true
		}
	}
	return bugs, strings.HasPrefix(heading, BugHeading.In(l))
}

// A reader holds the state for parsing one walk.
type reader struct {
	walk Walk
	mistakes
}

// Parse parses the Markdown text of a walk. Only the Chapter, ID and In fields of w need to be set. If
// the text has mistakes, the error lists them one per line, with the file name and line number.
func Parse(w Walk, text string) (Walk, error) {
	r := reader{walk: Walk{Chapter: w.Chapter, ID: w.ID, In: w.In}, mistakes: mistakes{file: w.File()}}
	text = WithoutGenerated(text)
	last := intro
	for i, chunk := range Chunks(text) {
		if i == 0 {
			r.title(chunk.trim())
			continue
		}

		heading, body := chunk.cutLine()
		heading = strings.TrimPrefix(heading, "## ")
		kind, ok := partOf(heading, w.In)
		switch {
		case !ok:
			r.add(chunk.Line, "a walk has no part %q: ch01-intro/support/walk/walk.go shows the form", heading)
			continue
		case kind < last || kind == last && kind != stops && kind != bugs:
			r.add(chunk.Line, "%q comes too late", heading)
		}
		last = kind
		r.part(kind, heading, body, chunk.Line)
	}

	r.marks()
	r.cues(text)
	return r.walk, r.joined()
}

// WithoutGenerated replaces the generated parts of a page with empty lines, so that the other lines
// keep their numbers.
func WithoutGenerated(page string) string {
	return generated.ReplaceAllStringFunc(page, blankLines)
}

// title parses the first heading of a walk and the introduction that follows it.
func (r *reader) title(chunk Text) {
	heading, body := chunk.cutLine()
	begin := r.walk.ID + " "
	if r.walk.IsWhy() {
		begin = WhyTitle.In(r.walk.In)
	}
	if !strings.HasPrefix(heading, "# "+begin) {
		r.add(chunk.Line, "the title does not begin with # %s", begin)
	}

	r.walk.Title = strings.TrimPrefix(heading, "# ")
	r.walk.Intro = r.prose(body)
	for _, m := range question.FindAllStringSubmatch(body.Markdown, -1) {
		r.walk.Questions = append(r.walk.Questions, m[1])
	}
	if r.walk.Questions == nil {
		r.add(chunk.Line, "list the questions that the walk answers, each in one line: - Why …?")
	}
}

func (r *reader) part(kind part, heading string, body Text, line int) {
	switch kind {
	case tryIt:
		r.walk.Try = r.example(heading, body, line)
	case stops:
		r.stop(stopHeading.FindStringSubmatch(heading), body, line)
	case without, bugs:
		e := r.example(heading, body, line)
		if len(e.Planted()) != len(e.Commands) {
			r.add(line, "the commands are %sBUG", withoutCommand)
		}
		if kind == without {
			r.walk.Without = e
		} else {
			r.walk.Bugs = append(r.walk.Bugs, e)
		}
	case think:
		r.think(r.prose(body))
	}
}

func (r *reader) stop(heading []string, body Text, line int) {
	if heading[1] != strconv.Itoa(len(r.walk.Stops)+1) {
		r.add(line, "stop %s is number %d", heading[1], len(r.walk.Stops)+1)
	}

	s := Stop{Subject: heading[2], Path: heading[3], Symbol: heading[4], Line: line}
	for {
		first, rest := body.trim().cutLine()
		m := spanComment.FindStringSubmatch(first)
		if m == nil {
			break
		}
		s.Spans = append(s.Spans, Span{First: m[1], Last: m[2]})
		body = rest
	}
	s.Text = r.prose(body)
	r.walk.Stops = append(r.walk.Stops, s)
}

// think parses the questions in a walk's closing "Think" section, and checks that each has an answer.
func (r *reader) think(t Text) {
	r.walk.Think = t
	begins := append(numbered.FindAllStringIndex(t.Markdown, -1), []int{len(t.Markdown)})
	answer := answerBegin.In(r.walk.In)
	for i, at := range begins[:len(begins)-1] {
		text := strings.TrimSpace(t.Markdown[at[0]:begins[i+1][0]])
		if !strings.Contains(text, answer) || !strings.HasSuffix(text, "\n\n</details>") {
			line := t.Line + strings.Count(t.Markdown[:at[0]], "\n")
			r.add(line, "a question without an answer: add %q", answer+"…\n\n</details>")
		}
		r.walk.Answers++
	}
}

// marks checks the "← N" marks in the output of the walk's "Try it" section. Each N must be the number
// of an existing [Stop], and the numbers must be in ascending order.
func (r *reader) marks() {
	last := 0
	for _, line := range r.walk.Try.Output {
		if line.Stop > len(r.walk.Stops) {
			r.add(r.walk.Try.Line, "the output names stop %d, there are %d", line.Stop, len(r.walk.Stops))
		} else if line.Stop != 0 && line.Stop < last {
			r.add(r.walk.Try.Line, "the output names stop %d after stop %d", line.Stop, last)
		}
		last = max(last, line.Stop)
	}
}

var drawing = regexp.MustCompile("(?ms)^```text\n.*?^```$")

// Prose returns the text with its diagrams and cues replaced by empty lines.
func (t Text) Prose() string {
	withoutCues := cueComment.ReplaceAllString(t.Markdown, "")
	return drawing.ReplaceAllStringFunc(withoutCues, blankLines)
}

// blankLines returns only the line breaks of text.
func blankLines(text string) string { return strings.Repeat("\n", strings.Count(text, "\n")) }

// prose checks that t is not empty and contains no code blocks other than diagrams. It returns t
// without leading and trailing empty lines.
func (r *reader) prose(t Text) Text {
	if t.trim().Markdown == "" {
		r.add(t.Line, "no text")
	}
	t = t.trim()
	if before, _, found := strings.Cut("\n"+t.Prose(), "\n```"); found {
		line := t.Line + strings.Count(before, "\n")
		r.add(line, "a code block within the text: choose lines with <!-- code: first … last -->")
	}
	return t
}

// plainCommand matches a "go run" command that is simple enough to work unchanged in every shell.
var plainCommand = regexp.MustCompile(`^go run \./[\w./-]+( [\w./=:,@%+-]+)*$`)

// example parses a code block of commands, a code block of their output, and the text around them.
func (r *reader) example(heading string, t Text, line int) Example {
	e := Example{Heading: heading, Line: line}
	before, _, _ := strings.Cut(t.Markdown, "```")
	e.Before = Text{Markdown: before, Line: t.Line}.trim()

	after := Text{Markdown: t.Markdown[len(before):], Line: t.Line + strings.Count(before, "\n")}
	mark, commands, rest, ok := r.cutFence(after)
	if !ok {
		r.add(line, "no commands")
		return e
	}
	e.Commands = strings.Split(commands.Markdown, "\n")
	e.ByHand = mark == "try"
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

// cutFence splits off the code block at the beginning of t. mark is the word after the opening
// backquotes, if any. ok is false if t does not begin with a code block.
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

// Chunks splits a document before each second-level heading, ignoring any that are inside code
// blocks.
func Chunks(text string) (found []Text) {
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

// cutLine splits t into its first line and the rest.
func (t Text) cutLine() (first string, rest Text) {
	first, after, _ := strings.Cut(t.Markdown, "\n")
	return first, Text{Markdown: after, Line: t.Line + 1}
}

// trim removes empty lines at the beginning and at the end.
func (t Text) trim() Text {
	trimmed := strings.TrimLeft(t.Markdown, "\n")
	return Text{Markdown: strings.TrimRight(trimmed, "\n "), Line: t.Line + len(t.Markdown) - len(trimmed)}
}

var (
	firstHeading = regexp.MustCompile(`(?m)^# (.*)`)
	languageLine = regexp.MustCompile(`(?s)\A<!-- generated -->\n.*?<!-- end -->\n+`)
)

// TitleOf returns the first top-level heading of a Markdown document.
func TitleOf(markdown string) string {
	return strings.TrimPrefix(firstHeading.FindString(markdown), "# ")
}

// WithoutLanguages removes the links to other languages that go generate puts at the top of a
// document.
func WithoutLanguages(markdown string) string { return languageLine.ReplaceAllString(markdown, "") }
