package class

import (
	"os"
	"strings"
	"testing"
	"testing/fstest"

	"insideetcd/ch01-intro/lang"
	"insideetcd/labs/grade"
	"insideetcd/labs/lab"

	"github.com/stretchr/testify/require"
)

func TestEveryStudentAndEveryFileHasARow(t *testing.T) {
	dir := t.TempDir()
	require.NoError(t, os.CopyFS(dir, fstest.MapFS{
		"ann/.lab.json":     {Data: []byte(`{"student": "bob"}`)},
		"first/.lab.json":   {Data: []byte(`{"student": "bob"}`)},
		"second/.lab.json":  {Data: []byte(`{"student": "bob"}`)},
		"cy/.lab.json":      {Data: []byte(`{"lab": "3.1"}`)},
		"unknown/.lab.json": {Data: []byte(`{"student": "zoe"}`)},
		"=1+1.zip":          {Data: []byte("no zip")},
		".DS_Store":         {},
	}))
	table, err := Class{Grader: grade.Grader{Lab: lab.Lab{ID: "2.1"}}, Students: []string{"ann", "bob", "cy"}}.collect(dir)
	require.NoError(t, err)
	var written strings.Builder
	require.NoError(t, table.CSV(&written, lang.English))
	require.Equal(t, "\ufeff"+`student,points,tasks,variant,seeds,mutants,questions,reference,other,with,file,notes
ann,0,0,0,0,0,0,0,0,,ann,
bob,,,,,,,,,,"first, second",Not graded: there are several submissions. Remove all but one.
cy,,,,,,,,,,,Nothing was handed in.
,,,,,,,,,,'=1+1.zip,This is neither a folder nor a zip file: zip: not a valid zip file
,,,,,,,,,,cy,"Not graded: it is for lab ""3.1""."
,,,,,,,,,,unknown,Not graded: it names no student of the class. Rename it to the student's ID.
`, written.String())
	require.Len(t, headings(lang.Chinese), len(table[0].cells()))
}
