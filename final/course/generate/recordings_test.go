package main

import (
	"os"
	"testing"

	"github.com/stretchr/testify/require"
)

// A scene is a small demo program, and its recording is its saved output. The scene must run again only if its code
// has changed, or if its recording is missing or was edited.
//
// The test edits a page so that it needs a recording of the scene "log". That scene prints a constant from a
// package that it imports, and creates the file "ran" to show that it has run.
func TestADemoIsRecordedOnlyWhenItIsOutOfDate(t *testing.T) {
	const recorded = "ch02/book/recordings/log.json"
	top := repository()
	edit(top, "ch02/book/en/2.2.md", "Two.", "Two.\n\n<!-- cue: It grows. | log | grown -->")
	t.Chdir(t.TempDir())
	require.NoError(t, os.CopyFS(".", top))

	changeAndRecord := func(files output) (ran bool) {
		require.NoError(t, write(files))
		require.NoError(t, updateRecordings())
		return os.Remove("ran") == nil
	}
	picture := func(json string) []byte { return []byte("package log\nconst Picture = `" + json + "`") }

	require.True(t, changeAndRecord(output{
		"go.mod":              []byte("module m\ngo 1.26"),
		"ch02/log/picture.go": picture(`{"n": 1}`),
		"ch02/main.go": []byte(`package main
			import ("os"; "m/ch02/log")
			func main() { os.WriteFile("ran", nil, 0o644); os.Stdout.WriteString(log.Picture) }`),
	}), "the first time")
	require.False(t, changeAndRecord(nil), "nothing has changed")
	require.False(t, changeAndRecord(output{"ch02/log/log_test.go": []byte("package log")}), "only a test has changed")
	require.True(t, changeAndRecord(output{recorded: []byte("{}")}), "the recording was edited")
	require.True(t, changeAndRecord(output{"ch02/log/picture.go": picture(`{"n": 2}`)}),
		"an imported package has changed")

	// A scene that fails does not replace its recording.
	// The error names the first page that needs it, which is the chapter's README.
	require.NoError(t, write(output{"ch02/log/picture.go": picture(`{"failure": "no leader"}`)}))
	require.ErrorContains(t, updateRecordings(), "ch02/README.md:9: go run ./ch02 log -frames: no leader")
	text, err := os.ReadFile(recorded)
	require.NoError(t, err)
	require.Equal(t, `{"n": 2}`, string(text))
}
