package localcluster

import (
	"fmt"
	"os"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"go.uber.org/goleak"
)

// The test binary also serves as the member in TestOutputArrivesInWholeLines.
func TestMain(m *testing.M) {
	if slices.Contains(os.Args, "print-in-pieces") {
		fmt.Print("one\ntw")
		time.Sleep(50 * time.Millisecond)
		fmt.Print("o\r\n\nunfinished")
		return
	}
	goleak.VerifyTestMain(m)
}

// The process writes a line in two pieces, a Windows line ending, an empty line, and a last line without a newline.
// The empty line is dropped, and the others must arrive whole.
func TestOutputArrivesInWholeLines(t *testing.T) {
	var lines []string
	collect := func(_, line string) { lines = append(lines, line) }
	m := &Member{Name: "m1", proxy: &proxy{}, output: collect, Command: []string{os.Args[0], "print-in-pieces"}}
	require.NoError(t, m.Start())
	require.Equal(t, "exit status 0", m.ExitStatus())
	require.Equal(t, Ended, m.State())
	require.Equal(t, []string{"one", "two", "unfinished"}, lines)
}
