package grade

import (
	"os"
	"testing"

	"insideetcd/labs/internal/cutter"
	"insideetcd/labs/internal/lab"

	"github.com/stretchr/testify/require"
)

// FuzzSubmittedFiles submits the same text as the code, the state file and the answers. It calls every function
// that reads a submission in the grader's own process, where a panic would abort the grading of the whole
// class.
func FuzzSubmittedFiles(f *testing.F) {
	for _, seed := range []string{
		solution,
		"package code\nfunc () helper() {}",
		"package code\nfunc (a, b *T[K, V]) Do() {}\nfunc ((T)) f()\nfunc (x.T) init() { go func() {}() }",
		"package code\nimport (. `fmt`; _ \"\")\nvar _, x = f(), func() { time.AfterFunc(0, nil) }",
		"\ufeffpackage code\r\n//line other.go:1000000000\r\nfunc Do() { /*line :7:1*/ _ = `\r` }\r\n//go:noinline",
		`{"student": "=3+3", "answers": [null, {}, 1e999]}`,
	} {
		f.Add(seed)
	}
	task := lab.Task{Functions: []lab.Function{{Package: "code", Func: "Do"}}}
	g := Grader{Root: f.TempDir(), Lab: lab.Lab{Tasks: []lab.Task{task}}}
	require.NoError(f, os.CopyFS(g.Root, files{"code/do.go": solution}.tree()))
	f.Fuzz(func(t *testing.T, text string) {
		defer func() { require.Nil(t, recover(), "no submission makes the grader panic") }()
		submitted := files{"code/do.go": text, lab.StateFile: text, "answers.json": text}.tree()
		g.addFiles(submitted)
		g.notes(Submission{Files: submitted})
		_, _ = readAnswers(submitted, "answers.json")
		_, _ = cutter.Empty([]byte(text), []string{"Do"}, "todo")
	})
}
