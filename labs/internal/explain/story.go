package explain

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"insideetcd/ch01-intro/support/lang"
)

// Story lists what a test has done so far. Failures show it as the situation. The object under test (a
// server, a log, a member) embeds one.
type Story struct {
	T     testing.TB
	lines []string
}

// Begin begins a story.
func Begin(t testing.TB) *Story { return &Story{T: t} }

// Tell adds a line in the language of the environment, and logs it. A test may have many stories, so an empty
// line is logged before each.
func (s *Story) Tell(format Words, args ...any) {
	s.T.Helper()
	if len(s.lines) == 0 {
		s.T.Log()
	}
	line := Sprintf(format, args...)
	s.lines = append(s.lines, line)
	s.T.Log(line)
}

// Branch returns another story that begins with the lines of this one.
func (s *Story) Branch() *Story {
	return &Story{T: s.T, lines: s.lines[:len(s.lines):len(s.lines)]}
}

// Text returns all lines.
func (s *Story) Text() string { return strings.Join(s.lines, "\n") }

// givenLines is how many lines of a long story a failure shows.
const givenLines = 30

// Given returns the first line of the story, which may name the seed, and the last ones.
func (s *Story) Given() string {
	omitted := len(s.lines) - givenLines
	if omitted <= 1 {
		return s.Text()
	}
	format := lang.Text{EN: "%s\n… %d lines omitted\n%s", ZH: "%s\n……省略%d行\n%s"}
	return Sprintf(format, s.lines[0], omitted, strings.Join(s.lines[1+omitted:], "\n"))
}

// Run calls input. If that panics because a numbered invariant is broken, the test fails with the rule that
// belongs to the invariant. Other panics are passed on: a function is still to be written, or has another
// error.
func (s *Story) Run(what Words, rule func(panicked string) string, input func()) {
	s.T.Helper()
	defer func() {
		s.T.Helper()
		found := recover()
		if text := fmt.Sprint(found); found != nil && strings.Contains(text, "invariant ") {
			expected := Phrase(lang.Text{EN: "the numbered invariants hold", ZH: "有編號的不變量都成立"})
			given := s.Given() + "\n" + Phrase(what)
			That(s.T, false, Case{Given: given, Expected: expected, Got: text, Rule: rule(text)})
		} else if found != nil {
			panic(found)
		}
	}()
	input()
}

// Storyteller is a type that embeds a *Story.
type Storyteller interface{ story() *Story }

func (s *Story) story() *Story { return s }

// Expect fails the test with an explanation unless got and want are equal as fmt.Sprint prints them.
func Expect(of Storyteller, rule string, what Words, want, got any) {
	s := of.story()
	s.T.Helper()
	label := Sprintf(lang.Text{EN: "%s: ", ZH: "%s："}, Phrase(what))
	Equal(s.T, fmt.Sprint(want), fmt.Sprint(got), Case{Given: s.Given(), Expected: label, Got: label, Rule: rule})
}

// silent is a test that logs nothing.
type silent struct{ testing.TB }

func (silent) Log(...any) {}

// Silent returns t without its log. It is for stories whose end the learner is asked about.
func Silent(t testing.TB) testing.TB { return silent{t} }

// AnswersMark begins the last line of a trace. The correct answers follow, as a JSON list of strings. The
// labs program removes this line.
const AnswersMark = "ANSWERS "

// Ask prints a trace for the learner, and the answers for the labs program.
func Ask(t testing.TB, trace string, answers ...any) {
	t.Helper()
	texts := []string{}
	for _, a := range answers {
		texts = append(texts, fmt.Sprint(a))
	}
	line, err := json.Marshal(texts)
	if err != nil {
		panic(err) // cannot be: they are strings
	}
	t.Logf("\n%s\n", trace)
	t.Logf("%s%s", AnswersMark, line)
}
