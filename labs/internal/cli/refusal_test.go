package cli

import (
	"context"
	"os"
	"strings"
	"testing"
	"testing/fstest"

	"insideetcd/labs/internal/sandbox"

	"github.com/stretchr/testify/require"
)

func TestUnreadableResultsAreRefused(t *testing.T) {
	for name, earlier := range map[string]string{
		"zero bytes":           "\ufeffstudent,points,tasks,file,notes\nann,80,80,ann.zip,\x00\x00\n",
		"a quote in the title": "Lab \"2A\"\n" + resultsWithPoints,
		"a quote in a row":     "student,points,tasks,file,notes\nann,80,80,ann.zip,a \"b\n",
		"a text table":         "student  points\nann      80\n\nann  ann.zip\nimports \"os\"\n",
	} {
		t.Run(name, func(t *testing.T) {
			runs := newCourseFolder(t)
			write(t, "points", "2A.CSV", []byte(earlier))
			for _, format := range []string{"csv", "text"} {
				said := runs(gradeInbox+" -format "+format, "points/2A.CSV")
				require.Regexp(t, `cannot be read.*zero bytes.*text table.*skips the comparison.*inbox`, said)
			}
			require.Equal(t, earlier, string(read(t, "points", "2A.CSV")))
			require.Contains(t, runs(makeGradebook, "book.csv"), "The report is in")
			require.FileExists(t, "points/2A.refused.txt")
		})
	}

	runs := newCourseFolder(t)
	write(t, ".", "2A.txt", []byte("\x00"))
	require.Contains(t, runs(gradeInbox, "2A.txt"), "The report is in")
}

func TestTheNameOfTheResultsChoosesTheirFormat(t *testing.T) {
	runs := newCourseFolder(t)
	withoutFormat := strings.Replace(gradeInbox, " -format csv", "", 1)
	for _, c := range []struct{ flags, file, want string }{
		{"", "a.csv", "student,points"},
		{"", "b.CSV", "student,points"},
		{"", "c.txt", "student  points"},
		{" -format text", "d.csv", "student  points"},
	} {
		runs(withoutFormat+c.flags, c.file)
		require.Contains(t, string(read(t, ".", c.file)), c.want)
	}

	require.NoError(t, os.Remove("inbox/visitor/answers.txt"))
	write(t, "inbox/visitor", "election.go", []byte("not Go, so nothing has to be compiled"))
	require.Contains(t, runs("grade -submission inbox/visitor -lab 2A -sandbox none", "one.csv"), "The report is in")
	require.NotContains(t, string(read(t, ".", "one.csv")), "lab,student", "a single report stays text")
}

func TestTheCommandForAReportNamesOnlyAnUnusualSandbox(t *testing.T) {
	g := grading{lab: "own.1", keyFile: "my course.key", sandbox: sandbox.Full}
	require.Equal(t, `go run ./labs grade -submission FILE -student ID -lab own.1 -key "my course.key"`, g.reportCommand())
}

func TestTheGradebookHoldsAnAssignmentUntilItsRefusalIsSettled(t *testing.T) {
	runs := newCourseFolder(t)
	write(t, ".", "timetable.md", []byte("| 2A | 50% |\n| exam | 50% |\n"))
	write(t, "points", "2A.csv", []byte(resultsWithPoints))
	book := func() string {
		runs(makeGradebook, "book.csv")
		return string(read(t, ".", "book.csv"))
	}
	require.Contains(t, book(), "Ann Lee,65.0,80,50")

	said := runs(gradeInbox, "points/2A.csv")
	require.Contains(t, said, `grade -submission FILE -student ID -lab 2A -key "secret" -sandbox none`)
	require.Regexp(t, `gradebook holds .*2A.refused.txt`, said)
	require.NotContains(t, string(read(t, "points", "2A.refused.txt")), "80")
	require.Contains(t, book(), "Ann Lee,held,held,50")

	require.NoError(t, os.Remove("points/2A.csv"))
	require.Contains(t, book(), "Ann Lee,held,held,50")

	// The gradebook cannot read a text table, and the other names are not those of these results.
	require.NoError(t, os.Rename("points/2A.refused.txt", "points/2a.REFUSED.txt"))
	runs(gradeInbox+" -format text", "points/2A.csv")
	runs(gradeInbox, "points/2A.txt")
	runs(gradeInbox, "2A.csv")
	require.Contains(t, book(), "Ann Lee,held,held,50")

	runs(gradeInbox, "points/2A.csv")
	require.Contains(t, book(), "Ann Lee,25.0,,50")
}

func TestOnlyAFinishedGradingLeavesAMarker(t *testing.T) {
	runs := newCourseFolder(t)
	write(t, ".", "2A.csv", []byte("student,points,file,notes\nbob,80,b.zip,\n"))
	require.Contains(t, runs(gradeInbox, "2A.csv"), "most of its students")
	write(t, ".", "2A.csv", []byte(resultsWithRemark))
	require.Contains(t, runs(gradeInbox+" -all missing", "2A.csv"), "missing")
	write(t, ".", "2A.txt", []byte(resultsWithPoints))
	require.Contains(t, runs(gradeInbox, "2A.txt"), "was not replaced")
	require.NoFileExists(t, "2A.refused.txt")

	require.Contains(t, runs(gradeInbox+" -feedback class.csv", "2A.csv"), "gradebook holds")
	require.FileExists(t, "2A.refused.txt")
	require.Equal(t, resultsWithRemark, string(read(t, ".", "2A.csv")))
}

func TestARefusalIsShownEvenWithoutItsMarker(t *testing.T) {
	runs := newCourseFolder(t)
	write(t, ".", "2A.csv", []byte(resultsWithPoints))
	require.NoError(t, os.CopyFS(".", fstest.MapFS{"2A.refused.txt/in the way": {}}))
	require.Regexp(t, `ann 80 -> 0.*marker .* could not be written`, runs(gradeInbox, "2A.csv"))

	require.NoError(t, os.Remove("2A.csv"))
	require.Regexp(t, `The report is in.*Delete that marker`, runs(gradeInbox, "2A.csv"))
}

// An editingContext calls edit whenever a command watches it, which grading does while it works.
type editingContext struct {
	context.Context
	edit func()
}

func (c *editingContext) Done() <-chan struct{} {
	c.edit()
	return c.Context.Done()
}

func TestAnEditDuringTheGradingIsComparedAndCopied(t *testing.T) {
	for edited, want := range map[string]string{
		resultsWithRemark: "The report is in",
		resultsWithPoints: "ann  80 -> 0",
		"\x00":            "cannot be read",
	} {
		t.Run(want, func(t *testing.T) {
			clone := newLearner(t).clone
			newCourseFolder(t)
			stderr := captureStderr(t)

			ctx := &editingContext{t.Context(), func() {
				if stderr() != "" { // grading has begun
					write(t, ".", "2A.csv", []byte(edited))
					write(t, ".", "class.csv", nil) // grading has already read it
				}
			}}
			var said strings.Builder
			if err := run(ctx, clone, &said, strings.Fields(gradeInbox+" -o 2A.csv")); err != nil {
				said.WriteString(err.Error())
				require.FileExists(t, "2A.refused.txt", said.String())
			}
			require.Contains(t, said.String(), want)
			require.Equal(t, map[string]string{"2A.1.csv": edited}, contents(t, "earlier"))
		})
	}
}
