package cli

import (
	"context"
	"io"
	"os"
	"strings"
	"sync"
	"testing"
	"testing/fstest"
	"time"

	"insideetcd/labs/internal/sandbox"
	"insideetcd/labs/internal/texts"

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

func TestOnlyAGradingThatHasBegunLeavesAMarker(t *testing.T) {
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

func TestGradingRemovesOnlyItsOwnMarker(t *testing.T) {
	runs := newCourseFolder(t)
	others := []string{"2B.refused.txt", "12A.refused.txt", "2A.old.refused.txt"}
	for _, marker := range others {
		write(t, "points", marker, nil)
	}

	require.Contains(t, runs(gradeInbox, "points/2A.csv"), "The report is in")
	require.NoFileExists(t, "points/2A.refused.txt")
	for _, marker := range others {
		require.FileExists(t, "points/"+marker)
	}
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

// interruptGrading runs gradeInbox with the given flags, and presses Ctrl-C before the first submission has a grade.
// It returns the command's error, and whether a crash at that moment would have left the marker of 2A.
func interruptGrading(t *testing.T, clone, flags string) (said string, wasMarked bool) {
	stderr := captureStderr(t)
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	interrupt := sync.OnceFunc(func() {
		info, err := os.Stat("points/2A.refused.txt")
		wasMarked = err == nil && !info.IsDir()
		cancel()
	})
	watched := &editingContext{ctx, func() {
		if stderr() != "" { // grading has begun
			interrupt()
		}
	}}

	err := run(watched, clone, io.Discard, strings.Fields(gradeInbox+" "+flags))
	require.Error(t, err)
	return strings.Join(strings.Fields(err.Error()), " "), wasMarked
}

func TestLateWorkIsHeldFromTheMomentThatItsGradingBegins(t *testing.T) {
	clone := newLearner(t).clone
	runs := newCourseFolder(t)
	write(t, ".", "timetable.md", []byte("| 2A | 50% |\n| exam | 50% |\n"))
	runs(gradeInbox, "points/2A.csv")
	before := read(t, "points", "2A.csv")
	require.NoError(t, os.Mkdir("inbox/ann", 0o755))
	write(t, "inbox/ann", "election.go", []byte("not Go, so nothing has to be compiled"))

	said, wasMarked := interruptGrading(t, clone, "-o points/2A.csv")
	require.True(t, wasMarked)
	require.Regexp(t, `^Grading was interrupted.*gradebook holds .*2A.refused.txt`, said)
	require.Equal(t, 1, strings.Count(said, "gradebook holds"))
	require.Equal(t, before, read(t, "points", "2A.csv"))
	require.Contains(t, runs(makeGradebook, "book.csv"), "has not written its results")
	require.Contains(t, string(read(t, ".", "book.csv")), "Ann Lee,held,held,50")

	runs(gradeInbox, "points/2A.csv")
	runs(makeGradebook, "book.csv")
	require.Contains(t, string(read(t, ".", "book.csv")), "Ann Lee,25.0,0,50")
}

func TestTheMarkerOfALaterGradingStays(t *testing.T) {
	for _, marker := range []string{"2A.refused.txt", "2a.refused.txt"} {
		t.Run(marker, func(t *testing.T) {
			clone := newLearner(t).clone
			runs := newCourseFolder(t)
			write(t, ".", "timetable.md", []byte("| 2A | 50% |\n| exam | 50% |\n"))
			stderr := captureStderr(t)

			// Set the time, because two writes in quick succession may get the same one.
			later := time.Now().Add(time.Hour)
			ctx := &editingContext{t.Context(), func() {
				if stderr() != "" { // grading has begun
					write(t, "points", marker, nil)
					require.NoError(t, os.Chtimes("points/"+marker, later, later))
				}
			}}
			require.NoError(t, run(ctx, clone, io.Discard, strings.Fields(gradeInbox+" -o points/2A.csv")))
			require.FileExists(t, "points/2A.csv")
			require.Contains(t, runs(makeGradebook, "book.csv"), "has not written its results")
			require.Contains(t, string(read(t, ".", "book.csv")), "Ann Lee,held,held,50")
		})
	}
}

// Otherwise a grading that is still running could not tell that another has begun.
func TestAGradingRewritesAMarkerThatIsAlreadyThere(t *testing.T) {
	clone := newLearner(t).clone
	newCourseFolder(t)
	write(t, "points", "2A.refused.txt", []byte(texts.Marker.EN))
	earlier := time.Now().Add(-time.Hour)
	require.NoError(t, os.Chtimes("points/2A.refused.txt", earlier, earlier))

	interruptGrading(t, clone, "-o points/2A.csv")
	info, err := os.Stat("points/2A.refused.txt")
	require.NoError(t, err)
	require.Greater(t, info.ModTime(), earlier.Add(time.Minute))
}

func TestAnInterruptionWithoutAMarkerPromisesNoHold(t *testing.T) {
	for name, flags := range map[string]string{
		"a text table":           "-o points/2A.csv -format text",
		"another name":           "-o points/2A.txt",
		"an unwritable marker":   "-o points/results.csv",
		"results on the console": "",
	} {
		t.Run(name, func(t *testing.T) {
			clone := newLearner(t).clone
			newCourseFolder(t)
			require.NoError(t, os.Mkdir("points/results.refused.txt", 0o755))

			said, wasMarked := interruptGrading(t, clone, flags)
			require.False(t, wasMarked)
			require.Equal(t, texts.Interrupted.EN, said)
		})
	}
}
