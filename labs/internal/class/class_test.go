package class

import (
	"context"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/fstest"
	"testing/synctest"
	"time"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/labs/internal/grade"
	"insideetcd/labs/internal/lab"
	"insideetcd/labs/internal/report"
	"insideetcd/labs/internal/texts"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// A submission belongs to the student after whom it is named, or else to the student in its .lab.json. Students
// without a submission and files that cannot be graded get a row with a note. Only hidden files are skipped.
func TestEveryStudentAndEveryFileHasARow(t *testing.T) {
	dir := t.TempDir()
	require.NoError(t, os.CopyFS(dir, fstest.MapFS{
		"ANN/.lab.json":     {Data: []byte(`{"student": "bob"}`)},
		"first/.lab.json":   {Data: []byte(`{"student": "bob"}`)},
		"second/.lab.json":  {Data: []byte(`{"student": "Bob"}`)},
		"cy/.lab.json":      {Data: []byte(`{"lab": "3A"}`)},
		"unknown/.lab.json": {Data: []byte(`{"student": "zoe"}`)},
		"=1+1.zip":          {Data: []byte("no zip")},
		".DS_Store":         {},
	}))
	c := Class{Subject: &Lab{Grader: grade.Grader{Lab: lab.Lab{ID: "2A"}}}, Students: []string{"ann", "bob", "cy"}}
	table, err := c.collect(dir)
	require.NoError(t, err)
	var written strings.Builder
	require.NoError(t, table.CSV(&written, lang.English))
	require.Equal(t, "\ufeff"+`student,points,file,notes
ann,0,ANN,"The name of the submission says ann, but the ID inside it is bob. Check whose work it is. The ID inside counts, unless the name is only an ID, such as ann.zip."
bob,0,first,2 submissions claim to be from this student. Remove or rename the wrong ones.
bob,0,second,2 submissions claim to be from this student. Remove or rename the wrong ones.
cy,,,Nothing was handed in.
,,'=1+1.zip,"Not graded: it does not match any student in the class. Add its student to the class list, or rename it to their ID, and grade again. If they have dropped out, remove it. If it holds the whole class's work, unpack it, so that each submission is directly in this folder."
,,cy,"Not graded: it is for lab ""3A""."
,,unknown,"Not graded: it does not match any student in the class. Add its student to the class list, or rename it to their ID, and grade again. If they have dropped out, remove it. If it holds the whole class's work, unpack it, so that each submission is directly in this folder."
`, written.String())
	require.Len(t, headings(nil, lang.Traditional), len(table[0].cells(nil)))
}

// Learning platforms and students put the ID into a longer name. Such a name decides only if nothing else does, and
// the teacher gets a note whenever the name was needed, or contradicts the ID inside the submission.
func TestAnIDThatIsPartOfAName(t *testing.T) {
	const guessed, conflict, nobody = "only because", "Check whose work", "does not match any student"
	for _, c := range []struct{ name, recorded, owner, says string }{
		{"2024008_name_lab.zip", "", "2024008", guessed},
		{"张三2024008实验.zip", "", "2024008", guessed},
		{"lab-2A-B01.zip", "not-in-class", "b01", guessed},
		{"b01 (1).rar", "", "b01", guessed},
		{"lab-2A-b01.zip", "b01", "b01", "^$"},
		{"b01.zip", "not-in-class", "b01", "^$"},
		{"b01.zip", "2024008", "b01", conflict},
		{"lab-2A-b01.zip", "2024008", "2024008", conflict},
		{"20240081_lab.zip", "", "", nobody},
		{"lab01.zip", "", "", nobody},
		{"b01_2024008.zip", "", "", nobody},
		{"b01_report.docx", "", "", nobody}, // as a submission, it would hold b01's points
		{"whole class.zip", "", "", "unpack it"},
	} {
		dir := t.TempDir()
		packed := files{lab.StateFile: `{"student": "` + c.recorded + `"}`}.zipped()
		require.NoError(t, os.WriteFile(filepath.Join(dir, c.name), []byte(packed), 0o644))
		table, err := Class{Subject: &Lab{}, Students: []string{"2024008", "b01"}}.collect(dir)
		require.NoError(t, err)

		row := table[slices.IndexFunc(table, func(r *Row) bool { return r.File != "" })]
		assert.Equal(t, c.owner, row.Student, c.name)
		assert.Regexp(t, c.says, strings.Join(row.notes(lang.English), "\n"), c.name)
	}
}

// The code is refused in all of its tests, which takes one note. That must not hide that the student's own test is
// missing.
func TestEachReasonForARefusalIsNotedOnce(t *testing.T) {
	row := Row{Report: report.Report{Items: []report.Item{
		{Number: "2A.1", Status: "refused", Output: "the code does not compile"},
		{Number: "2A.h1", Status: "refused", Output: "the code does not compile"},
		{Number: "2A.m1", Status: "refused", Output: "the test is missing"},
	}}}
	require.Equal(t, []string{"2A.1: the code does not compile", "2A.m1: the test is missing"}, row.notes(lang.English))
}

func TestASubmissionCannotSendEscapeSequences(t *testing.T) {
	var written strings.Builder
	require.NoError(t, Table{{File: "\x1b[2J.zip", Problem: "\x1b[A"}}.Text(&written, lang.English))
	require.NotContains(t, written.String(), "\x1b")
}

// failsOnce is a subject that returns err when it first grades ann's submission.
type failsOnce struct {
	Lab
	err error
}

func (s *failsOnce) Find(*lab.Upload) (fs.FS, error) { return fstest.MapFS{}, nil }

func (s *failsOnce) Grade(_ context.Context, _ fs.FS, student string) (r report.Report, err error) {
	if student == "ann" {
		err = s.err
		s.err = nil
	}
	return report.Report{Items: []report.Item{{Points: 40}}}, err
}

// The class is graded twice, and every submission is worth 40 points. The first time, ann's grading cannot finish, so
// her points are shown as "?", while bob gets his. That failure must not be saved in the journal, so the second time
// ann gets her points too.
func TestAnUnfinishedSubmissionHoldsOnlyItsRowAndIsGradedAgain(t *testing.T) {
	for name, err := range map[string]error{
		"too slow":        texts.Errorf(texts.StageTooSlow, "a while"),
		"no interpreter":  texts.Errorf(texts.NoRuntime, "perl", "not found", "perl"),
		"broken compiler": texts.Errorf(texts.StarterFails, "rust", "the linker failed"),
	} {
		c := Class{
			Subject: &failsOnce{err: err}, Root: "../../..", Journal: t.TempDir() + "/journal", Progress: io.Discard,
		}
		for _, want := range []string{"?", "40"} {
			ann, bob := &Row{Student: "ann"}, &Row{Student: "bob"}
			require.NoError(t, c.gradeAll(t.Context(), t.TempDir(), Table{ann, bob}), name)
			require.Equal(t, want, ann.points(), name)
			require.Equal(t, "40", bob.points(), name)
		}
	}
}

// The teacher has renamed a submission with a wrong ID, but in a way that leaves the points with the wrong student.
func TestADoubtAboutTheOwnerIsShownWhileGrading(t *testing.T) {
	dir := t.TempDir()
	require.NoError(t, os.CopyFS(dir, fstest.MapFS{"lab-2A-ann/.lab.json": {Data: []byte(`{"student": "bob"}`)}}))
	var shown strings.Builder
	c := Class{
		Subject: &failsOnce{}, Students: []string{"ann", "bob"},
		Root: "../../..", Journal: t.TempDir() + "/journal", Progress: &shown,
	}
	_, err := c.Grade(t.Context(), dir)
	require.NoError(t, err)
	require.Regexp(t, `bob  lab-2A-ann  .*such as ann.zip`, shown.String())
}

// The table has one column for the points of each check, here "put" and "ranges". Ann's grading has not finished, so
// her cells in those columns are empty.
func TestEachCheckOfAStageHasAColumn(t *testing.T) {
	table := Table{
		{Student: "ann", unfinished: true},
		{Student: "bob", Report: report.Report{Items: []report.Item{{Part: "put", Points: 20}, {Part: "ranges"}}}},
	}
	var written strings.Builder
	require.NoError(t, table.CSV(&written, lang.English))
	require.Equal(t, "\ufeff"+`student,points,put,ranges,file,notes
ann,?,,,,
bob,20,20,0,,
`, written.String())
}

// Bob has three submissions, and gets feedback on the one with 85 points. Ann's grading has not finished, and Cy
// and Di have no submission, so their feedback from an earlier run, if any, is set aside.
func TestEachStudentGetsFeedbackOnTheBestSubmission(t *testing.T) {
	bob := func(points int) *Row {
		item := report.Item{Points: points, Max: 100, Status: "failed", Output: "a write was lost"}
		return &Row{Student: "bob", Report: report.Report{Items: []report.Item{item}}}
	}
	table := Table{
		{Student: "ann", unfinished: true},
		bob(0), bob(85), bob(0),
		{Student: "bob", unfinished: true},
		{Student: "cy", Problem: "missing"},
		{Student: "di", Problem: "missing"},
		{File: "stranger.zip", Problem: "no owner"},
	}
	t.Chdir(t.TempDir())
	for _, name := range []string{"ann.txt", "bob.txt", "cy.txt", "dropout.txt", ".txt"} {
		require.NoError(t, os.WriteFile(name, []byte("about an earlier version"), 0o644))
	}

	for range 2 {
		require.NoError(t, table.WriteFeedback(".", lang.English))
		files, err := filepath.Glob("*")
		require.NoError(t, err)
		require.Equal(t, []string{".txt", "ann.txt.old", "bob.txt", "cy.txt.old", "dropout.txt"}, files)
	}

	old, err := os.ReadFile("cy.txt.old")
	require.NoError(t, err)
	require.Equal(t, "about an earlier version", string(old))
	feedback, err := os.ReadFile("bob.txt")
	require.NoError(t, err)
	require.Regexp(t, "(?s)85 of 100 points.*a write was lost", string(feedback))
}

// interrupted is a subject whose grading is interrupted, and which reports that as the submission's own failure.
type interrupted struct {
	failsOnce
	interrupt func()
}

func (s *interrupted) Grade(context.Context, fs.FS, string) (report.Report, error) {
	s.interrupt()
	return report.Report{}, s.err
}

// The signal stops the student's program a little before it cancels the context.
func TestAnInterruptedResultIsNeitherUsedNorSaved(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for _, err := range []error{nil, texts.Errorf(texts.NoRuntime, "perl", "killed", "perl")} {
			ctx, cancel := context.WithCancel(t.Context())
			subject := &interrupted{failsOnce{err: err}, func() { time.AfterFunc(20*time.Millisecond, cancel) }}
			c := Class{Subject: subject, Root: "../../..", Journal: t.TempDir() + "/journal", Progress: io.Discard}
			assert.ErrorIs(t, c.gradeAll(ctx, t.TempDir(), Table{{Student: "ann"}}), context.Canceled)
			assert.NoFileExists(t, c.Journal)
		}
	})
}
