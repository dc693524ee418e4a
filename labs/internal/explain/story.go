package explain

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"insideetcd/ch01-intro/support/lang"
)

// Story records what a test has done so far, so that a failure can show how the situation came about.
// A test usually embeds a Story in its wrapper for the object under test, such as a server or a log.
type Story struct {
	T     testing.TB
	lines []string
}

// Begin returns an empty story for the test t.
func Begin(t testing.TB) *Story { return &Story{T: t} }

// Tell adds a line to the story in the user's language, and also logs the line. A test may have many
// stories, so Tell logs an empty line at the start of each story to separate them.
func (s *Story) Tell(format Words, args ...any) {
	s.T.Helper()
	if len(s.lines) == 0 {
		s.T.Log()
	}
	line := Sprintf(format, args...)
	s.lines = append(s.lines, line)
	s.T.Log(line)
}

// Branch returns a new story that begins with the same lines as s and continues independently.
func (s *Story) Branch() *Story {
	return &Story{T: s.T, lines: s.lines[:len(s.lines):len(s.lines)]}
}

// Text returns the whole story.
func (s *Story) Text() string { return strings.Join(s.lines, "\n") }

// givenLines is roughly the maximum number of lines of a story that a failure shows.
const givenLines = 30

// Given returns the text of the story for use as [Case.Given]. If the story is long, Given keeps only the
// first line, which may mention the test's seed, and about the last 30 lines.
func (s *Story) Given() string {
	omitted := len(s.lines) - givenLines
	if omitted <= 1 {
		return s.Text()
	}
	format := lang.Text{EN: "%s\n… %d lines omitted\n%s", ZH: "%s\n……省略%d行\n%s"}
	return Sprintf(format, s.lines[0], omitted, strings.Join(s.lines[1+omitted:], "\n"))
}

// Run performs one step of a test by calling input. The what argument describes the step.
//
// If the code under test panics because it violated one of its numbered invariants, Run fails the test
// with an explanation. Run calls rule with the panic message to find out which rule to cite. Any other
// panic, such as one from a function that is not written yet, is propagated.
func (s *Story) Run(what Words, rule func(panicked string) string, input func()) {
	s.T.Helper()
	defer func() {
		s.T.Helper()
		found := recover()
		if text := fmt.Sprint(found); found != nil && strings.Contains(text, "invariant ") {
			expected := Phrase(lang.Text{EN: "the numbered invariants hold", ZH: "程式碼中帶編號的不變量全部成立"})
			given := s.Given() + "\n" + Phrase(what)
			That(s.T, false, Case{Given: given, Expected: expected, Got: text, Rule: rule(text)})
		} else if found != nil {
			panic(found)
		}
	}()
	input()
}

// Storyteller is implemented by *Story and by any type that embeds one.
type Storyteller interface{ story() *Story }

func (s *Story) story() *Story { return s }

// Expect compares got with want, as formatted by [fmt.Sprint]. If they differ, it fails the test with an
// explanation that lists the test's steps so far and cites rule. The what argument says what is being
// compared.
func Expect(of Storyteller, rule string, what Words, want, got any) {
	s := of.story()
	s.T.Helper()
	label := Sprintf(lang.Text{EN: "%s: ", ZH: "%s："}, Phrase(what))
	Equal(s.T, fmt.Sprint(want), fmt.Sprint(got), Case{Given: s.Given(), Expected: label, Got: label, Rule: rule})
}

// silent wraps a test and discards calls to Log.
type silent struct{ testing.TB }

func (silent) Log(...any) {}

// Silent returns a version of t whose Log method prints nothing. Tests use it to hide the steps whose
// outcome the student is asked to predict.
func Silent(t testing.TB) testing.TB { return silent{t} }

// AnswersMark is the prefix of the last line that [Ask] prints. The rest of that line holds the correct
// answers as a JSON list of strings. The labs command removes the line before the student sees the output.
const AnswersMark = "ANSWERS "

// Ask prints a trace about which the student has to answer questions. It then prints the correct
// answers, which only the labs command reads.
func Ask(t testing.TB, trace string, answers ...any) {
	t.Helper()
	texts := []string{}
	for _, a := range answers {
		texts = append(texts, fmt.Sprint(a))
	}
	line, err := json.Marshal(texts)
	if err != nil {
		panic(err) // a list of strings can always be encoded
	}

	t.Logf("\n%s\n", trace)
	t.Logf("%s%s", AnswersMark, line)
}
