package verify

import (
	"testing"

	"insideetcd/labs/internal/lab"

	"github.com/stretchr/testify/require"
)

// An edit to a chapter can make a lab's first task too long. This test notices that immediately,
// whereas verifying every lab takes most of an hour.
func TestEveryFirstTaskIsShort(t *testing.T) {
	const root = "../../.."
	labs, err := lab.Load(root)
	require.NoError(t, err)
	require.NotEmpty(t, labs)

	for _, l := range labs {
		t.Run(l.ID, func(t *testing.T) {
			lines, err := Verifier{Root: root, Lab: l}.firstTaskLines()
			require.NoError(t, err)
			require.LessOrEqual(t, lines, maxFirstTaskLines)
		})
	}
}
