// Package explain lets the labs' tests fail with an explanation that a student can learn from. Each
// failure shows the situation, the expected and the actual result, and the rule that was broken, with
// a reference to the Raft paper or the book. The labs command extracts these explanations from a test's
// output with [Find].
package explain

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"insideetcd/ch01-intro/support/lang"
)

// Case is the explanation of one failure.
type Case struct {
	// Given describes the situation, Expected what should have happened, and Got what did happen.
	Given, Expected, Got string

	// Rule is the rule that was broken. It begins with the rule's name and a colon, and ends with its
	// source in parentheses, as in "log matching: … (Raft §5.3; book §2.2)".
	Rule string
}

// language is the user's language, taken from the environment. The language affects only what is
// displayed and never a value that a test compares, so a student's points do not depend on it.
var language = lang.Preferred()

// Rule returns the text of a rule in the user's language.
func Rule(text lang.Text) string { return text.In(language) }

// Words is a message, which is either a [lang.Text] or a plain string. A plain string is shown unchanged
// in every language, so it is suitable for identifiers, for text that is already translated, and for the
// messages in a student's own test.
type Words any

// Phrase returns words in the user's language.
func Phrase(words Words) string {
	if text, ok := words.(lang.Text); ok {
		return text.In(language)
	}
	return fmt.Sprint(words)
}

// Sprintf is like [fmt.Sprintf], but uses the version of the format in the user's language.
func Sprintf(format Words, args ...any) string { return fmt.Sprintf(Phrase(format), args...) }

// names holds the labels for the parts of a Case, in the order in which they are printed.
var names = []string{"given", "expected", "got", "rule"}

// indent is as wide as the column in which [Case.String] prints its labels.
const indent = "          "

// String formats the parts of c one below the other, each preceded by its label.
func (c Case) String() string {
	var b strings.Builder
	for i, text := range []string{c.Given, c.Expected, c.Got, c.Rule} {
		fmt.Fprintf(&b, "%-10s%s\n", names[i], strings.ReplaceAll(strings.TrimSpace(text), "\n", "\n"+indent))
	}
	return b.String()
}

// That fails the test immediately unless ok is true. It prints c to explain the failure.
func That(t testing.TB, ok bool, c Case) {
	t.Helper()
	if !ok {
		t.Fatalf("\n%s", c)
	}
}

// Equal fails the test immediately if got differs from expected. It prints c to explain the failure, with
// the two values appended to c.Expected and c.Got.
func Equal[V comparable](t testing.TB, expected, got V, c Case) {
	t.Helper()
	c.Expected += fmt.Sprint(expected)
	c.Got += fmt.Sprint(got)
	That(t, expected == got, c)
}

// Before returns the part of a test's output that precedes the first explanation of a failure (see [Case]).
func Before(output string) string {
	before, _, _ := strings.Cut(output, fmt.Sprintf("\n        %-10s", names[0]))
	return before[:strings.LastIndex(before, "\n")+1] // drop the line with the failure's file:line
}

// Find parses the first [Case] in a test's output, and reports whether there is one.
func Find(output string) (c Case, found bool) {
	parts := []*string{&c.Given, &c.Expected, &c.Got, &c.Rule}
	var part *string // the part being read, or nil before the case begins
	for line := range strings.Lines(output) {
		// Package testing indents the lines of a message by eight spaces.
		line = strings.TrimRight(strings.TrimPrefix(line, "        "), "\r\n")
		width := min(len(indent), len(line))
		label, text := line[:width], line[width:]

		switch at := slices.Index(names, strings.TrimSpace(label)); {
		case at == 0 && part == nil, at > 0 && part != nil: // the first line of a part
			part = parts[at]
			*part = text
		case part != nil && label == indent: // a continuation line
			*part += "\n" + text
		case part != nil: // the first line after the case
			return c, true
		}
	}
	return c, part != nil
}
