package journal

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"
)

// The journal reuses a result only if its computation succeeded with the same version and inputs, and the file is
// intact. Each expected string shows which call computed the value, whether the value came from the journal, and the
// error.
func TestOnlyFinishedWorkOfTheSameVersionIsResumed(t *testing.T) {
	file, calls := filepath.Join(t.TempDir(), "new", "journal.json"), 0
	do := func(version, inputs string, failure error) string {
		return fmt.Sprint(Open[int](file, version).Do(inputs, func() (int, error) { calls++; return calls, failure }))
	}
	require.Equal(t, "1 false <nil>", do("v1", "a", nil))
	require.Equal(t, "2 false interrupted", do("v1", "b", errors.New("interrupted")))
	require.Equal(t, "3 false <nil>", do("v1", "b", nil))
	require.Equal(t, "1 true <nil>", do("v1", "a", nil))
	require.Equal(t, "4 false <nil>", do("v2", "a", nil))
	require.NoError(t, os.Truncate(file, 30))
	require.Equal(t, "5 false <nil>", do("v2", "a", nil))
}
