package main

import (
	"os"
	"testing"

	"github.com/stretchr/testify/require"
)

// The sample repository's lesson needs a recording of the demo "log". That demo prints a constant, which the test
// changes to see whether the demo has been recorded again.
func TestADemoIsRecordedAgainOnlyOnRequest(t *testing.T) {
	const recorded, unused = "ch02/book/recordings/log.json", "ch02/book/recordings/unused.json"
	t.Chdir(t.TempDir())
	require.NoError(t, os.CopyFS(".", repository()))
	require.NoError(t, write(output{"go.mod": []byte("module m\ngo 1.27"), unused: []byte("{}")}))

	demoPrints := func(json string) {
		program := "package main\nimport \"os\"\nfunc main() { os.Stdout.WriteString(`" + json + "`) }"
		require.NoError(t, write(output{"ch02/main.go": []byte(program)}))
	}
	saved := func() string {
		text, err := os.ReadFile(recorded)
		require.NoError(t, err)
		return string(text)
	}

	demoPrints(`{"n": 1}`)
	require.NoError(t, updateRecordings(nil))
	require.Equal(t, `{"n": 1}`, saved(), "a missing recording is made")
	require.NoFileExists(t, unused)

	demoPrints(`{"n": 2}`)
	require.NoError(t, updateRecordings(nil))
	require.Equal(t, `{"n": 1}`, saved(), "an existing recording is kept")
	require.NoError(t, updateRecordings([]string{"ch02"}))
	require.Equal(t, `{"n": 2}`, saved(), "the chapter was named")
	require.ErrorContains(t, updateRecordings([]string{"ch2"}), `"ch2" has no recordings`)

	// A demo that fails does not replace its recording, and the error names the page that needs it.
	demoPrints(`{"failure": "no leader"}`)
	require.ErrorContains(t, updateRecordings([]string{"ch02"}), "ch02/README.md:9: go run ./ch02 log -frames: no leader")
	require.Equal(t, `{"n": 2}`, saved())
}
