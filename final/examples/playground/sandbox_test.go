package playground

import (
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestAFailedStartReturnsItsError(t *testing.T) {
	missing := filepath.Join(t.TempDir(), "missing")
	t.Setenv("TMPDIR", missing)
	t.Setenv("TMP", missing) // for Windows

	_, err := Start()
	require.ErrorContains(t, err, "missing")
}
