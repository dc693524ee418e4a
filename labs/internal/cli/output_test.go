package cli

import (
	"context"
	"encoding/json"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/fstest"

	"insideetcd/labs/internal/course"
	"insideetcd/labs/internal/lab"
	"insideetcd/labs/internal/track"

	"github.com/stretchr/testify/require"
)

// These commands use the files that [newCourseFolder] creates. Nobody in the class has handed anything in, so
// grading takes no time.
const (
	makeGradebook = "gradebook -class class.csv -timetable timetable.md points"
	gradeInbox    = "grade -all inbox -lab 2A -key secret -class class.csv -format csv -sandbox none"
	refusal       = "Give -o another"
)

// newCourseFolder changes to a new folder with the files of a course. It returns a function that runs a command
// there with the given value of -o, and returns what the command printed as one line.
func newCourseFolder(t *testing.T) (runs func(command, output string) string) {
	teacher := newLearner(t)
	t.Chdir(t.TempDir())
	for name, content := range map[string]string{
		"class.csv":                 "id,name\nann,Ann Lee\n",
		"timetable.md":              "| exam | 100% |\n",
		"secret":                    "a key that the teacher has made up",
		"points/exam.csv":           "ann,50\n",
		"elsewhere/Decisions.CSV":   "id,assignment,points\nann,exam,60\n",
		"inbox/stranger.zip":        "a submission",
		"inbox/visitor/election.go": "package paper",
		"inbox/visitor/answers.txt": "1. Yes.",
	} {
		require.NoError(t, os.MkdirAll(filepath.Dir(name), 0o755))
		write(t, ".", name, []byte(content))
	}
	require.NoError(t, course.CreateKey("created"))

	return func(command, output string) string {
		return strings.Join(strings.Fields(teacher.runs(command, "-o", output)), " ")
	}
}

func TestTheOutputNeverReplacesATeachersFile(t *testing.T) {
	for _, c := range []struct{ command, file string }{
		{makeGradebook, "class.csv"},
		{makeGradebook, "timetable.md"},
		{makeGradebook, "points/exam.csv"},
		{makeGradebook, "created"},
		{makeGradebook, "elsewhere/Decisions.CSV"},
		{gradeInbox, "class.csv"},
		{gradeInbox, "secret"},
		{gradeInbox, "created"},
		{gradeInbox, "elsewhere/Decisions.CSV"},
		{gradeInbox, "inbox/stranger.zip"},
		{gradeInbox, "inbox/visitor/answers.txt"},
		{"grade -submission inbox/stranger.zip", "inbox/stranger.zip"},
		{"grade -submission inbox/visitor", "inbox/visitor/answers.txt"},
	} {
		t.Run(c.file, func(t *testing.T) {
			runs := newCourseFolder(t)
			before := string(read(t, ".", c.file))
			require.Contains(t, runs(c.command, c.file), refusal)
			require.Equal(t, before, string(read(t, ".", c.file)))

			if !strings.HasPrefix(c.file, "elsewhere") { // only its name protects that file
				require.NoError(t, os.Link(c.file, "link"))
				require.Contains(t, runs(c.command, "link"), refusal)
			}
		})
	}
}

func TestTheAutograderNeverReplacesAKey(t *testing.T) {
	runs := newCourseFolder(t)
	require.Contains(t, runs("export gradescope 2A", "created"), refusal)
}

// The next run would take such a file for an assignment or a submission.
func TestTheOutputIsNotWrittenIntoAFolderThatTheCommandReads(t *testing.T) {
	runs := newCourseFolder(t)
	require.Contains(t, runs(makeGradebook, "points/book.csv"), refusal)
	require.NoFileExists(t, "points/book.csv")
	require.Contains(t, runs(gradeInbox, "inbox/2A.csv"), refusal)
	require.NoFileExists(t, "inbox/2A.csv")
}

func TestTheOutputReplacesAnEarlierOne(t *testing.T) {
	runs := newCourseFolder(t)
	for range 2 {
		require.Contains(t, runs(makeGradebook, "book.csv"), "The report is in")
		require.Contains(t, runs(gradeInbox, "points/2A.csv"), "The report is in")
	}
	require.Contains(t, string(read(t, ".", "book.csv")), "2A")
}

// The class list is missing too, which grading would report first of all.
func TestABadOutputIsRefusedBeforeGrading(t *testing.T) {
	runs := newCourseFolder(t)
	require.NoError(t, os.Remove("class.csv"))
	for _, output := range []string{"secret", "points", "missing/2A.csv"} {
		require.Contains(t, runs(gradeInbox, output), refusal)
	}

	require.Contains(t, runs(gradeInbox, "2A.csv"), "class.csv")
	require.NoFileExists(t, "2A.csv")
}

func TestTheOutputNeverReplacesAStudentsWork(t *testing.T) {
	judge = lenientJudge{}
	t.Cleanup(func() { judge = nil })
	student := newLearner(t)
	student.workspace = t.TempDir()
	t.Chdir(student.workspace)

	state := lab.State{Clone: student.clone, Lab: track.ID, Failed: "own.1/short", Files: []string{"answers.txt"}}
	require.NoError(t, state.Write("."))
	failure, err := json.Marshal(track.Failure{})
	require.NoError(t, err)
	require.NoError(t, os.MkdirAll(".cache/labs", 0o755))
	write(t, ".cache/labs", "failure.json", failure)
	write(t, ".", track.NodeFile, []byte("python"))
	write(t, ".", "main.py", []byte("print()"))
	write(t, ".", "answers.txt", []byte("1. Yes."))
	write(t, ".", "helper.go", []byte("package main"))

	for _, file := range []string{"main.py", "answers.txt", "helper.go", track.NodeFile, lab.StateFile} {
		before := string(read(t, ".", file))
		for _, command := range []string{"trace", "grade"} {
			require.Regexp(t, `Give\s+-o\s+another`, student.runs(command, "-o", file))
			require.Equal(t, before, string(read(t, ".", file)))
		}
	}
	for range 2 {
		require.Contains(t, student.runs("trace -o failure.html"), "The report is in")
	}
}

func TestTheResultsAreNotNamedAfterAnotherAssignment(t *testing.T) {
	runs := newCourseFolder(t)
	for _, file := range []string{"points/2B.csv", "points/own.3.csv", "points/Oral.CSV", "midterm.csv"} {
		require.Contains(t, runs(gradeInbox, file), "2A.csv")
		require.NoFileExists(t, file)
	}
	for _, command := range []string{gradeInbox, "grade -submission inbox/visitor -lab 2A -sandbox none"} {
		require.Contains(t, runs(command, "points/exam.csv"), "2A.csv")
		require.Equal(t, "ann,50\n", string(read(t, "points", "exam.csv")))
	}
	for _, file := range []string{"points/2a.CSV", "2B.txt", "late.csv"} {
		require.Contains(t, runs(gradeInbox, file), "The report is in")
	}
}

// Ann's submission is not in the inbox, as if that were a second folder with only the late work.
func TestTheResultsDoNotDropAStudentsPoints(t *testing.T) {
	runs := newCourseFolder(t)
	for _, earlier := range []string{"student,points\nANN,80\n", "学号,总分\nann,0\n", "ann,?\n"} {
		write(t, "points", "2A.csv", []byte(earlier))
		require.Regexp(t, `: ann .*one folder.*delete points/2A.csv`, runs(gradeInbox, "points/2A.csv"))
		require.Equal(t, earlier, string(read(t, "points", "2A.csv")))
	}

	require.NoError(t, os.RemoveAll("inbox/visitor"))
	require.NoError(t, os.Rename("inbox/stranger.zip", "stranger.zip"))
	for _, earlier := range []string{"student,points,tasks\nann,\ndropout,80,80\n", "no points"} {
		write(t, "points", "2A.csv", []byte(earlier))
		require.Contains(t, runs(gradeInbox, "points/2A.csv"), "The report is in")
	}
}

// Ann's new version cannot be opened, so it is held, and grading would set her report aside.
func TestARefusalChangesNeitherTheResultsNorTheReports(t *testing.T) {
	runs := newCourseFolder(t)
	const command = gradeInbox + " -feedback elsewhere"
	write(t, "points", "2A.csv", []byte("ann,80\n"))
	write(t, "elsewhere", "ann.txt", []byte("80 of 100 points"))
	require.NoError(t, os.Rename("inbox/stranger.zip", "inbox/ann.zip"))

	require.Contains(t, runs(command, "points/2A.csv"), "ann 80 -> ?")
	require.Equal(t, "ann,80\n", string(read(t, "points", "2A.csv")))
	require.FileExists(t, "elsewhere/ann.txt")

	require.NoError(t, os.Remove("points/2A.csv"))
	require.Contains(t, runs(command, "points/2A.csv"), "The report is in")
	require.NoFileExists(t, "elsewhere/ann.txt")
}

// Ann is the whole class, and the earlier results are those of another section.
func TestTheResultsDoNotReplaceThoseOfAnotherClass(t *testing.T) {
	runs := newCourseFolder(t)
	for _, earlier := range []string{
		"\ufeffstudent,points,file,notes\nbob,80,b.zip,\n",
		"student;points;file;notes\nbob;80;b.zip;\n",
		"学号,总分,文件,备注\nann,,,\nbob,?,b.rar,\ncy,,,\n",
	} {
		write(t, "points", "2A.csv", []byte(earlier))
		require.Regexp(t, `2A.csv .* class.csv.*another folder.*merge`, runs(gradeInbox, "points/2A.csv"))
		require.Equal(t, earlier, string(read(t, "points", "2A.csv")))
	}

	write(t, ".", "class.csv", []byte("id\n007\n"))
	write(t, "points", "2A.csv", []byte("student,points,file,notes\nbob,,,\n"))
	require.Contains(t, runs(gradeInbox, "points/2A.csv"), "The report is in", "nobody has points")
	write(t, "points", "2A.csv", []byte("student,points,tasks,file,notes\n7,80,80,a.zip,\n"))
	require.Contains(t, runs(gradeInbox, "points/2A.csv"), "007 80 -> 0", "it is this class, without its zeros")

	// Half of the class has dropped out. That is refused only while a file without an owner may be Bob's.
	write(t, "points", "2A.csv", []byte("student,points,tasks,file,notes\n007,,,,\nbob,80,80,b.zip,\n,,,c.zip,\n"))
	require.Regexp(t, `leave them out: bob .* stranger.zip visitor`, runs(gradeInbox, "points/2A.csv"))
	require.NoError(t, os.Remove("inbox/stranger.zip"))
	require.NoError(t, os.RemoveAll("inbox/visitor"))
	require.Contains(t, runs(gradeInbox, "points/2A.csv"), "The report is in")
}

func TestOneReportDoesNotReplaceTheResultsOfAClass(t *testing.T) {
	runs := newCourseFolder(t)
	for _, language := range []string{"en", "zh-CN", "zh-TW"} {
		runs(gradeInbox+" -lang "+language, "points/2A.csv")
		require.Contains(t, runs("grade -submission inbox/visitor -lab 2A -sandbox none", "points/2A.csv"), "whole class")
	}
}

// An interrupted grader cannot start Python, which must not be taken for a machine without it.
func TestAnInterruptedGradingReplacesNothing(t *testing.T) {
	judge = lenientJudge{}
	t.Cleanup(func() { judge = nil })
	clone := newLearner(t).clone
	newCourseFolder(t)
	require.NoError(t, os.CopyFS(".", fstest.MapFS{
		"go.mod":             {Data: []byte("module insideetcd\n")},
		"inbox/ann/node.txt": {Data: []byte("python")},
		"inbox/ann/main.py":  {},
		"own.1.csv":          {Data: []byte("ann,80")},
		"feedback/ann.txt":   {},
	}))
	require.NoError(t, lab.State{Clone: clone}.Write("."))

	ctx, interrupt := context.WithCancel(t.Context())
	interrupt()
	command := "grade -all inbox -lab own.1 -key secret -class class.csv -sandbox none -feedback feedback -o own.1.csv"
	require.ErrorContains(t, run(ctx, ".", io.Discard, strings.Fields(command)), "interrupted")
	require.Equal(t, "ann,80", string(read(t, ".", "own.1.csv")))
	require.FileExists(t, "feedback/ann.txt")
	require.FileExists(t, "own.1.refused.txt")
}
