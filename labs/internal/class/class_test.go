package class

import (
	"context"
	"io"
	"io/fs"
	"os"
	"strings"
	"testing"
	"testing/fstest"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/labs/internal/grade"
	"insideetcd/labs/internal/lab"
	"insideetcd/labs/internal/report"
	"insideetcd/labs/internal/similar"
	"insideetcd/labs/internal/texts"

	"github.com/stretchr/testify/require"
)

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
	table, err := Class{Subject: &Lab{Grader: grade.Grader{Lab: lab.Lab{ID: "2A"}}}, Students: []string{"ann", "bob", "cy"}}.collect(dir)
	require.NoError(t, err)
	var written strings.Builder
	require.NoError(t, table.CSV(&written, lang.English))
	require.Equal(t, "\ufeff"+`student,points,tasks,variant,seeds,mutants,questions,reference,other,with,file,notes
ann,0,0,0,0,0,0,0,0,,ANN,
bob,0,0,0,0,0,0,0,0,,first,2 submissions claim to be from this student. Remove or rename the wrong ones.
bob,0,0,0,0,0,0,0,0,,second,2 submissions claim to be from this student. Remove or rename the wrong ones.
cy,,,,,,,,,,,Nothing was handed in.
,,,,,,,,,,'=1+1.zip,This is neither a directory nor a zip file: zip: not a valid zip file
,,,,,,,,,,cy,"Not graded: it is for lab ""3A""."
,,,,,,,,,,unknown,Not graded: it does not match any student in the class. Rename it to the student's ID.
`, written.String())
	require.Len(t, headings(lang.Traditional), len(table[0].cells()))
}

func TestASubmissionCannotSendEscapeSequences(t *testing.T) {
	var written strings.Builder
	require.NoError(t, Table{{File: "\x1b[2J.zip", Problem: "\x1b[A"}}.Text(&written, lang.English))
	require.NotContains(t, written.String(), "\x1b")
}

func TestAFlaggedSubmissionIsHeld(t *testing.T) {
	full := report.Report{Items: []report.Item{{Points: 100}}}
	flagged := similar.Share{Percent: notablePercent}
	table := Table{{Report: full, InReference: flagged}, {Report: full, InClosest: flagged}, {InClosest: flagged}}
	for i, want := range []string{"100?", "100?", "0"} {
		require.Equal(t, want, table[i].cells()[1])
	}
}

// slowOnce is a subject that runs out of time when it first grades a submission.
type slowOnce struct {
	Lab
	tried bool
}

func (s *slowOnce) Grade(context.Context, fs.FS, string) (r report.Report, err error) {
	if !s.tried {
		err = texts.Errorf(texts.StageTooSlow, "a while")
	}
	s.tried = true
	return report.Report{Items: []report.Item{{Points: 40}}}, err
}

func TestAnUnfinishedSubmissionIsHeldAndGradedAgain(t *testing.T) {
	c := Class{Subject: &slowOnce{}, Root: "../../..", Journal: t.TempDir() + "/journal", Progress: io.Discard}
	for _, want := range []string{"?", "40"} {
		row := &Row{Student: "ann"}
		require.NoError(t, c.gradeAll(t.Context(), t.TempDir(), Table{row}))
		require.Equal(t, want, row.points())
	}
}
