package explain

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"insideetcd/ch01-intro/support/lang"
)

// fakeTest is a testing.TB that records its log, and panics when it fails.
type fakeTest struct {
	testing.TB
	logged []string
}

func (e *fakeTest) Helper()         {}
func (e *fakeTest) Log(args ...any) { e.logged = append(e.logged, fmt.Sprint(args...)) }
func (e *fakeTest) Logf(format string, args ...any) {
	e.logged = append(e.logged, fmt.Sprintf(format, args...))
}
func (e *fakeTest) Fatalf(format string, args ...any) { panic(fmt.Sprintf(format, args...)) }

// subject is an object under test.
type subject struct{ *Story }

func TestAFailureShowsTheStorySoFar(t *testing.T) {
	e := &fakeTest{}
	s := subject{Begin(e)}
	s.Tell("seed %d", 7)
	s.Tell("it rains")
	Expect(s, "umbrella: (book §1)", "wet", 1, uint64(1))
	require.PanicsWithValue(t, "\ngiven     seed 7\n          it rains\nexpected  wet: true\ngot       wet: false\nrule      umbrella: (book §1)\n",
		func() { Expect(s, "umbrella: (book §1)", "wet", true, false) })
	require.Equal(t, []string{"", "seed 7", "it rains"}, e.logged) // an empty line begins each story

	other := s.Branch()
	other.Tell("the sun shines")
	s.Tell("it snows")
	require.Equal(t, "seed 7\nit rains\nthe sun shines", other.Text(), "a branch has its own lines")
	// A long story is shortened to its first line, a note about the omitted lines, and its last 29 lines.
	for i := range 40 {
		s.Tell("day %d", i)
	}
	require.Equal(t, 1+1+30-1, len(strings.Split(s.Given(), "\n")), "a failure stays short")
	require.Regexp(t, `^seed 7\n… 13 lines omitted\nday 11\n(.*\n)*day 39$`, s.Given())
}

func TestSprintfAcceptsATextOrAString(t *testing.T) {
	defer func(before lang.Language) { language = before }(language)
	term := lang.Text{EN: "term %d", ZH: "任期%d"}
	for in, want := range map[lang.Language]string{lang.English: "term 7", lang.Traditional: "任期7"} {
		language = in
		require.Equal(t, want, Sprintf(term, 7))
		require.Equal(t, "term 7", Sprintf("term %d", 7))
	}
}

// Run turns a panic about an invariant into a test failure with an explanation, and passes any other panic on. A
// failure of a fakeTest is itself a panic, whose value is the message.
func TestABrokenInvariantIsExplained(t *testing.T) {
	s := subject{Begin(&fakeTest{})}
	rule := func(panicked string) string { return "the rule of " + panicked }
	require.PanicsWithValue(t, "\ngiven     it ticks\nexpected  the numbered invariants hold\ngot       invariant P2 is broken\nrule      the rule of invariant P2 is broken\n",
		func() { s.Run("it ticks", rule, func() { panic("invariant P2 is broken") }) })
	require.PanicsWithValue(t, "still to be written", func() {
		s.Run("it ticks", rule, func() { panic("still to be written") })
	})
	s.Run("it ticks", rule, func() {})
}

// Ask logs a trace, and then the correct answers to the questions about it as JSON. Silent discards what is logged.
func TestAnswersAreTheLastLine(t *testing.T) {
	e := &fakeTest{}
	Ask(e, "what happened", 3, "b", true)
	require.Equal(t, []string{"\nwhat happened\n", `ANSWERS ["3","b","true"]`}, e.logged)
	Silent(e).Log("a secret")
	require.Len(t, e.logged, 2, "a silent test logs nothing")
}
