package module

import (
	"os"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestWorkspacesRequireTheSameGoAsTheProject(t *testing.T) {
	mod, err := os.ReadFile("../../../go.mod")
	require.NoError(t, err)
	require.Contains(t, string(mod), "\n"+GoDirective)
}
