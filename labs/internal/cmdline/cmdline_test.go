package cmdline

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestACommandMayHaveVariablesQuotesAndBackslashes(t *testing.T) {
	words, err := Split(`SEED=1  "C:\Program Files\node.exe" -dir=C:\data`)
	require.NoError(t, err)

	variables, command := CutVariables(words)
	require.Equal(t, []string{"SEED=1"}, variables)
	require.Equal(t, []string{`C:\Program Files\node.exe`, `-dir=C:\data`}, command)
}
