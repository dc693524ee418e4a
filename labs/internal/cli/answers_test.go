package cli

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"insideetcd/ch01-intro/support/testenv"
	"insideetcd/labs/internal/lab"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"golang.org/x/text/encoding/unicode"
)

const (
	fullWidthComma = `{"answers": ["1"，"2"]}`
	unreadable     = "answers.json cannot be read"
)

// unwrapped returns text on a single line, so that a test does not depend on where a message is wrapped.
func unwrapped(text string) string { return strings.Join(strings.Fields(text), " ") }

// Pack warns of exactly those answers that a teacher's grader cannot read, and creates the zip file in either case.
func TestPackWarnsOfAnswersThatCannotBeRead(t *testing.T) {
	utf16, err := unicode.UTF16(unicode.LittleEndian, unicode.UseBOM).NewEncoder().String(`{"answers": ["1"]}`)
	require.NoError(t, err)
	l := newLearner(t)
	l.starts("-student ann")

	for _, c := range []struct {
		name, text string
		warns      bool
	}{
		{"no answers yet", `{"answers": ["", ""]}`, false},
		{"numbers, and one answer left out", `{"answers": [1, null, 3]}`, false},
		{"UTF-16", utf16, false},
		{"a full-width comma", fullWidthComma, true},
		{"a full-width comma in GBK", "{\"answers\": [\"1\"\xa3\xac\"2\"]}", true},
		{"UTF-16 without a byte order mark", utf16[2:], true},
		{"an empty file", "", true},
		{"a misspelled name", `{"answer": ["1", "2"]}`, true},
		{"a string instead of the list", `{"answers": "1, 2"}`, true},
		{"a list inside the list", `{"answers": [["1", "2"]]}`, true},
		{"objects inside the list", `{"answers": [{"1": "yes"}]}`, true},
	} {
		write(t, l.workspace, answers, []byte(c.text))
		said := unwrapped(l.runs("pack"))
		assert.Contains(t, said, "Hand in this file", c.name)
		assert.Equal(t, c.warns, strings.Contains(said, unreadable), "%s: %s", c.name, said)
	}
}

// A correct number earns no points if it is followed by a unit, so pack must say so while there is time to fix it.
func TestPackWarnsOfAnAnswerThatIsNotANumber(t *testing.T) {
	l := newLearner(t)
	l.starts("-student ann")
	write(t, l.workspace, answers, []byte(`{"answers": ["1024字节", "１０２４", 0, "three", ""]}`))

	warnings := regexp.MustCompile(`Answer \d in answers.json is "[^"]*"`).FindAllString(unwrapped(l.runs("pack")), -1)
	assert.Equal(t, []string{`Answer 1 in answers.json is "1024字节"`, `Answer 4 in answers.json is "three"`}, warnings)
}

func TestPackNamesTheQuestionsWithoutAnAnswer(t *testing.T) {
	l := newLearner(t)
	l.starts("-student ann")
	assert.Contains(t, unwrapped(l.runs("pack")), "earn no points: 1 2 3 4 5 Run")

	write(t, l.workspace, answers, []byte(`{"answers": [1, null, 3, " "]}`))
	assert.Contains(t, unwrapped(l.runs("pack")), "earn no points: 2 4 5 Run")

	for _, text := range []string{`{"answers": [1, 2, 3, 4, 5]}`, fullWidthComma} {
		write(t, l.workspace, answers, []byte(text))
		assert.NotContains(t, unwrapped(l.runs("pack")), "have no answer")
	}
}

// Ann mistypes her ID, so she answers the questions about another trace. The teacher renames her file, and must
// learn why those answers earn no points. One of them also has a unit.
func TestTheTeacherIsToldWhyAnswersEarnNoPoints(t *testing.T) {
	testenv.Long(t)
	l := newLearner(t)
	l.starts("-student amn")
	write(t, l.workspace, answers, []byte(`{"answers": ["1", "2 servers"]}`))
	l.runs("pack")

	desk, inbox := t.TempDir(), t.TempDir()
	write(t, inbox, "ann.zip", read(t, l.workspace, "lab-2A-amn.zip"))
	write(t, desk, "key", classKey)
	write(t, desk, "class.csv", []byte("id\nann\n"))
	stderr := captureStderr(t)
	table := unwrapped(l.runs("grade -lab 2A -sandbox none", "-all", inbox,
		"-key", filepath.Join(desk, "key"), "-class", filepath.Join(desk, "class.csv")))
	assert.Contains(t, table, "The answers are about the trace for the ID amn, but were graded against the trace for ann")
	assert.Regexp(t, `ann.zip The answers are about the trace for the ID amn.*decisions.csv`, unwrapped(stderr()))
	assert.Contains(t, table, `2A.q2: Answer 2 in answers.json is "2 servers"`)
}

// Ann's answers have a full-width comma. Every command and every kind of report must say so, even though her own
// test is refused too. The clone has been updated since she started, but that cannot be the cause.
func TestEveryoneIsToldOfAnswersThatCannotBeRead(t *testing.T) {
	testenv.Long(t)
	l := newLearner(t)
	l.starts("-student ann")
	write(t, l.workspace, answers, []byte(fullWidthComma))
	state, err := lab.ReadState(os.DirFS(l.workspace))
	require.NoError(t, err)
	state.Commit = strings.Repeat("1", 40)
	require.NoError(t, state.Write(l.workspace))

	assert.Contains(t, unwrapped(l.runs("check")), unreadable)
	said := unwrapped(l.runs("grade"))
	assert.Contains(t, said, unreadable)
	assert.NotContains(t, said, "renamed")

	const packed = "lab-2A-ann.zip"
	desk, inbox := t.TempDir(), t.TempDir()
	write(t, l.workspace, ownTest, []byte("not Go"))
	l.runs("pack")
	write(t, inbox, packed, read(t, l.workspace, packed))
	for _, format := range []string{"csv", "gradescope"} {
		said := l.runs("grade -sandbox none -format "+format, "-submission", filepath.Join(inbox, packed))
		assert.Contains(t, said, unreadable, format)
	}

	write(t, desk, "key", classKey)
	write(t, desk, "class.csv", []byte("id\nann\n"))
	table := l.runs("grade -lab 2A -sandbox none -format csv", "-all", inbox, "-feedback", desk,
		"-key", filepath.Join(desk, "key"), "-class", filepath.Join(desk, "class.csv"))
	assert.Regexp(t, "2A.m1: .*does not parse.*\n2A.q1: "+unreadable, table)
	assert.Contains(t, unwrapped(string(read(t, desk, "ann.txt"))), unreadable)
}

// The questions depend on the student's ID, which Gradescope's autograder learns only from the state file. If that
// file cannot be read, correct answers look wrong, so the report has to say why.
func TestAReportSaysThatTheStudentIsUnknown(t *testing.T) {
	testenv.Long(t)
	l := newLearner(t)
	submission := t.TempDir()
	write(t, submission, "election.go", []byte("not Go"))
	write(t, submission, lab.StateFile, []byte(`{"student": "ann"，}`))

	said := l.runs("grade -lab 2A -sandbox none -format gradescope", "-submission", submission)
	require.Contains(t, said, "No student ID could be read")
}
