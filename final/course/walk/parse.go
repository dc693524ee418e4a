package walk

import (
	"regexp"
	"slices"
	"strconv"
	"strings"

	"insideetcd/ch01-intro/support/lang"
)

var (
	// BugHeading is the beginning of the heading of a section of kind [Bug]. The subject follows it.
	BugHeading = lang.Text{EN: "A bug in etcd 3.3: ", ZH: "etcd 3.3的缺陷："}

	headings = map[Kind]lang.Text{
		TryIt:       {EN: "Try it", ZH: "試試看"},
		Without:     {EN: "Without this rule", ZH: "去掉這條規則"},
		Differences: {EN: "How this project differs from etcd", ZH: "本專案與etcd的不同"},
		Think:       {EN: "Think", ZH: "想一想"},
	}
	answerBegin = lang.Text{
		EN: "\n\n<details><summary>Answer</summary>\n\n",
		ZH: "\n\n<details><summary>答案</summary>\n\n",
	}
)

var (
	pageID      = regexp.MustCompile(`^(\d(?:\.\d)*)(?:[a-z]|-[a-z0-9-]+)?$`)
	stopHeading = regexp.MustCompile("^(\\d+)\\. (.+?)(?: · `([^`]+)`)?$")
	stopComment = regexp.MustCompile(`^<!-- (ours|differs|recording|no excerpt|code)(?:: (.+))? -->$`)
	question    = regexp.MustCompile(`(?m)^- (.*[?？])(?: ?[(（].*)?$`)
	numbered    = regexp.MustCompile(`(?m)^\d+\. `)
	generated   = regexp.MustCompile(`(?s)<!-- generated[^>]*-->\n.*?<!-- end -->`)

	// codeBlock matches a code block, and captures the word after the opening backquotes and the contents.
	codeBlock = regexp.MustCompile("(?ms)^```(\\w*)\n(.*?)\n```$")

	// plainCommand matches a "go run" command that is simple enough to work unchanged in every shell.
	plainCommand = regexp.MustCompile(`^go run \./[\w./-]+( [\w./=:,@%+-]+)*$`)

	// ExcerptComment matches the comment with which a lesson shows code.
	ExcerptComment = regexp.MustCompile(`(?m)^<!-- excerpt(?:: (.+))? -->$`)
)

// NoExcerptComment is the comment that sets [Stop.NoExcerpt].
const NoExcerptComment = "<!-- no excerpt -->"

// A reader holds the state for parsing one page.
type reader struct {
	walk Walk
	mistakes
}

// Parse parses the Markdown text of a walk or a lesson. Only the Chapter, ID and In fields of w need to be
// set. If the text has mistakes, the error lists them one per line, with the file name and line number.
func Parse(w Walk, text string) (Walk, error) {
	r := reader{walk: Walk{Chapter: w.Chapter, ID: w.ID, In: w.In}, file: w.File()}
	text = WithoutGenerated(text)
	for i, chunk := range Chunks(text) {
		heading, body := chunk.trim().cutLine()
		s := Section{Heading: strings.TrimLeft(heading, "# "), Line: body.Line - 1, Text: body.trim()}
		switch {
		case i == 0:
			r.title(&s)
		case w.IsLesson():
			s.Kind = InLesson
		default:
			r.partOfWalk(&s)
		}

		if s.Text.Markdown == "" {
			r.add(s.Line, "no text")
		}
		r.walk.Sections = append(r.walk.Sections, s)
		r.codeBlocks(s)
	}

	r.comments(text)
	return r.walk, r.joined()
}

// WithoutGenerated replaces the generated parts of a page with empty lines, so that the other lines
// keep their numbers. It also removes the links that [LinkStops] has added.
func WithoutGenerated(page string) string {
	page = generated.ReplaceAllStringFunc(page, blankLines)
	return stopLink.ReplaceAllString(page, "$1")
}

// title parses the first heading of a page and the introduction that follows it.
func (r *reader) title(s *Section) {
	r.walk.Title, s.Heading = s.Heading, ""
	if r.walk.IsLesson() {
		if end := strings.LastIndex(s.Text.Markdown, "\n\n"); end >= 0 {
			r.walk.Layer = s.Text.Markdown[:end]
			s.Text = Text{Markdown: s.Text.Markdown[end:], Line: s.Text.LineAt(end)}.trim()
		}
		return
	}

	if r.walk.IsWhy() && strings.TrimRight(r.walk.Title, "?？") == r.walk.Title {
		r.add(s.Line, "the title is not a question")
	}
	if !r.walk.IsWhy() && !strings.HasPrefix(r.walk.Title, r.walk.ID+" ") {
		r.add(s.Line, "the title does not begin with # %s", r.walk.ID)
	}

	for _, m := range question.FindAllStringSubmatch(s.Text.Markdown, -1) {
		r.walk.Questions = append(r.walk.Questions, m[1])
	}
	if r.walk.Questions == nil {
		r.add(s.Line, "list the questions that the walk answers, each in one line: - Why …?")
	}
}

// partOfWalk works out the kind of a walk's section from its heading, and parses what is special about
// that kind.
func (r *reader) partOfWalk(s *Section) {
	s.Kind = kindOf(s.Heading, r.walk.In)
	previous := r.walk.Sections[len(r.walk.Sections)-1].Kind
	repeatable := s.Kind == AtStop || s.Kind == Bug

	switch {
	case s.Kind == Intro:
		r.add(s.Line, "a walk has no part %q: final/course/walk/walk.go shows the form", s.Heading)
	case s.Kind < previous || s.Kind == previous && !repeatable:
		r.add(s.Line, "%q comes too late", s.Heading)
	case s.Kind == AtStop:
		r.stop(s)
	case s.Kind == Think:
		r.think(s.Text)
	}
}

// kindOf returns the kind of section that a heading introduces, or Intro if the heading is not recognized.
func kindOf(heading string, l lang.Language) Kind {
	if stopHeading.MatchString(heading) {
		return AtStop
	}
	if strings.HasPrefix(heading, BugHeading.In(l)) {
		return Bug
	}
	for kind, text := range headings {
		if text.In(l) == heading {
			return kind
		}
	}
	return Intro
}

// stop parses the heading of a stop, and removes the comments about its code from the beginning of its text.
func (r *reader) stop(s *Section) {
	heading := stopHeading.FindStringSubmatch(s.Heading)
	s.Stop, s.Heading = len(r.walk.Stops)+1, heading[2]
	if heading[1] != strconv.Itoa(s.Stop) {
		r.add(s.Line, "stop %s is number %d", heading[1], s.Stop)
	}

	stop := Stop{EtcdSymbol: heading[3], Line: s.Line}
	for {
		first, rest := s.Text.cutLine()
		m := stopComment.FindStringSubmatch(first)
		if m == nil {
			break
		}
		s.Text = rest.trim()

		switch name, value := m[1], m[2]; name {
		case "ours":
			stop.Path, stop.Symbol, _ = strings.Cut(value, " ")
		case "differs":
			stop.Difference = value
		case "recording":
			stop.Recording = value
		case "no excerpt":
			stop.NoExcerpt = true
		case "code":
			stop.Spans = append(stop.Spans, parseSpan(value))
		}
	}

	if stop.Symbol == "" {
		r.add(s.Line, "name this project's declaration below the heading: <!-- ours: folder/file.go Type.method -->")
	}
	r.walk.Stops = append(r.walk.Stops, stop)
}

// think checks that each question in a walk's closing section has an answer.
func (r *reader) think(t Text) {
	begins := append(numbered.FindAllStringIndex(t.Markdown, -1), []int{len(t.Markdown)})
	answer := answerBegin.In(r.walk.In)
	for i, at := range begins[:len(begins)-1] {
		text := strings.TrimSpace(t.Markdown[at[0]:begins[i+1][0]])
		if !strings.Contains(text, answer) || !strings.HasSuffix(text, "\n\n</details>") {
			r.add(t.LineAt(at[0]), "a question without an answer: add %q", answer+"…\n\n</details>")
		}
		r.walk.Answers++
	}
}

// codeBlocks parses the commands in a section, and the pieces of output.
func (r *reader) codeBlocks(s Section) {
	runsBefore := len(r.walk.Runs)
	for _, at := range codeBlock.FindAllStringSubmatchIndex(s.Text.Markdown, -1) {
		mark := s.Text.Markdown[at[2]:at[3]]
		r.codeBlock(mark, Text{Markdown: s.Text.Markdown[at[4]:at[5]], Line: s.Text.LineAt(at[4])})
	}
	if at := strings.Index(s.Text.Prose(), "```"); at >= 0 {
		r.add(Text{s.Text.Prose(), s.Text.Line}.LineAt(at), "the code block is indented, or has no end")
	}

	runs := r.walk.Runs[runsBefore:]
	if s.Kind == TryIt && len(runs) == 0 {
		r.add(s.Line, "no command")
	}
	plantsBug := slices.ContainsFunc(runs, func(run Run) bool { return run.Planted() != "" })
	if (s.Kind == Without || s.Kind == Bug) && !plantsBug {
		r.add(s.Line, "the command %sBUG is missing", withoutCommand)
	}
}

// codeBlock parses the contents of one code block. The mark is the word after its opening backquotes.
func (r *reader) codeBlock(mark string, contents Text) {
	isCommand := strings.HasPrefix(contents.Markdown, "go run ")
	switch {
	case mark == "text":
	case mark != "" && mark != "try":
		r.add(contents.Line, `a code block marked %q: mark a sketch "text", and let go generate insert real code`, mark)
	case isCommand && !plainCommand.MatchString(contents.Markdown):
		r.add(contents.Line, "%q is not a single plain go run ./… with arguments", contents.Markdown)
	case isCommand:
		r.walk.Runs = append(r.walk.Runs, Run{Command: contents.Markdown, Line: contents.Line, ByHand: mark == "try"})
	case len(r.walk.Runs) == 0:
		r.add(contents.Line, "output without a command above it")
	default:
		run := &r.walk.Runs[len(r.walk.Runs)-1]
		run.Outputs = append(run.Outputs, contents)
	}
}

// comments parses the cues and the excerpt comments of a page.
func (r *reader) comments(text string) {
	for i, line := range strings.Split(text, "\n") {
		if m := CueComment.FindStringSubmatch(line); m != nil {
			r.cue(m[1] == "figure", m[2], i+1)
		}
		if m := ExcerptComment.FindStringSubmatch(line); m != nil {
			r.excerpt(m[1], i+1)
		}
	}
}

// excerpt parses the contents of an excerpt comment.
func (r *reader) excerpt(text string, line int) {
	if !r.walk.IsLesson() {
		r.add(line, "only a lesson has excerpt comments; a walk shows code at its stops")
		return
	}

	parts := strings.Split(text, " | ")
	stop := Stop{Line: line}
	stop.Path, stop.Symbol, _ = strings.Cut(parts[0], " ")
	for _, span := range parts[1:] {
		stop.Spans = append(stop.Spans, parseSpan(span))
	}
	r.walk.Stops = append(r.walk.Stops, stop)
}

// Prose returns the text with its code blocks, cues and excerpt comments replaced by empty lines.
func (t Text) Prose() string {
	prose := t.Markdown
	for _, other := range []*regexp.Regexp{codeBlock, CueComment, ExcerptComment} {
		prose = other.ReplaceAllStringFunc(prose, blankLines)
	}
	return prose
}

// LineAt returns the line number of the byte at the given offset in t.Markdown.
func (t Text) LineAt(offset int) int { return t.Line + strings.Count(t.Markdown[:offset], "\n") }

// blankLines returns only the line breaks of text.
func blankLines(text string) string { return strings.Repeat("\n", strings.Count(text, "\n")) }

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
