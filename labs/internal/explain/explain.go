// Package explain formats the failures of the labs' tests: the situation, the expected and the actual
// result, and the rule, with its place in the paper and the book. The labs program finds them in the output
// of a test.
package explain

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"insideetcd/ch01-intro/support/lang"
)

// Case is one failure. Rule begins with the name of the rule and a colon, and ends with its source:
// "one vote a term: … (Raft Figure 2, RequestVote 2; book §2.1.1)".
type Case struct {
	Given, Expected, Got string

	// Rule is the rule that was broken. It begins with the rule's name and a colon, and ends with its
	// source in parentheses, as in "log matching: … (Raft §5.3; book §2.2)".
	Rule string
}

// language is that of the environment. Only what is shown depends on it, never a value that is compared, so the
// points do not.
var language = lang.Preferred()

// Rule returns a rule in the language of the environment.
func Rule(text lang.Text) string { return text.In(language) }

// Words are a lang.Text, or a string that is shown in both languages: a name from the code, a phrase that is
// already formatted, or what students write in their own test.
type Words any

// Phrase returns words in the language of the environment.
func Phrase(words Words) string {
	if text, ok := words.(lang.Text); ok {
		return text.In(language)
	}
	return fmt.Sprint(words)
}

// Sprintf is fmt.Sprintf with the format in the language of the environment.
func Sprintf(format Words, args ...any) string { return fmt.Sprintf(Phrase(format), args...) }

// names are the labels of the parts, in the order in which they are printed.
var names = []string{"given", "expected", "got", "rule"}

const indent = "          "

// String prints the parts below each other.
func (c Case) String() string {
	var b strings.Builder
	for i, text := range []string{c.Given, c.Expected, c.Got, c.Rule} {
		fmt.Fprintf(&b, "%-10s%s\n", names[i], strings.ReplaceAll(strings.TrimSpace(text), "\n", "\n"+indent))
	}
	return b.String()
}

// That fails the test with c unless ok is true.
func That(t testing.TB, ok bool, c Case) {
	t.Helper()
	if !ok {
		t.Fatalf("\n%s", c)
	}
}

// Equal fails the test with c unless both values are equal. It adds them to Expected and Got.
func Equal[V comparable](t testing.TB, expected, got V, c Case) {
	t.Helper()
	c.Expected += fmt.Sprint(expected)
	c.Got += fmt.Sprint(got)
	That(t, expected == got, c)
}

// Before returns what a test has printed before its first case.
func Before(output string) string {
	before, _, _ := strings.Cut(output, fmt.Sprintf("\n        %-10s", names[0]))
	return before[:strings.LastIndex(before, "\n")+1] // the last line has only the place of the case
}

// Find returns the first case in a test's output, false if there is none.
func Find(output string) (c Case, found bool) {
	parts := []*string{&c.Given, &c.Expected, &c.Got, &c.Rule}
	var part *string
	for line := range strings.Lines(output) {
		line = strings.TrimRight(strings.TrimPrefix(line, "        "), "\r\n")
		width := min(len(indent), len(line))
		label, text := line[:width], line[width:]

		switch at := slices.Index(names, strings.TrimSpace(label)); {
		case at == 0 && part == nil, at > 0 && part != nil:
			part = parts[at]
			*part = text
		case part != nil && label == indent:
			*part += "\n" + text
		case part != nil:
			return c, true
		}
	}
	return c, part != nil
}
