package lab

import (
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestFormerNumbersLeadToLabsAndWalksThatExist(t *testing.T) {
	const root = "../../.."
	for number, name := range renamed {
		_, err := Find(root, name)
		require.NoError(t, err, "the former lab %s", number)
	}
	for number, walks := range removed {
		for _, walk := range walks {
			files, err := filepath.Glob(filepath.Join(root, "ch*", "book", "en", walk+".md"))
			require.NoError(t, err)
			require.Len(t, files, 1, "walk %s, for the former lab %s", walk, number)
		}
	}
}
