package walk

import (
	"strings"
	"testing"
	"testing/fstest"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// Each case makes one replacement in a correct table of paths, and expects an error.
func TestAMistakeInAPathIsReported(t *testing.T) {
	const table = "header\n" +
		"put\tleader\tmain\t\t3.1\ta.go:f:1\tOne.\t甲\n" +
		"put\tleader\tloop\tc from 1\t3.1\ta.go:g:2\tTwo.\t乙\n" +
		"get\tleader\tmain\t\t3.1\ta.go:f:1\tThree.\t丙\n"
	read := func(table string) error {
		_, err := ReadPaths(fstest.MapFS{"ch03-x/book/en/3.1.md": {}, PathsFile: file(table)})
		return err
	}
	require.NoError(t, read(table))

	for _, c := range []struct{ old, new, want string }{
		{"Two.\t乙", "\t", "paths.tsv:3: the step needs a note"},
		{"乙", "", "a note in both languages"},
		{"Three.", "One.", "paths.tsv:4: the step needs a note"},
		{"丙", "甲", "paths.tsv:4: the step needs a note"},
		{"from 1", "from 2", "does not come from an earlier step"},
	} {
		assert.ErrorContains(t, read(strings.Replace(table, c.old, c.new, 1)), c.want)
	}
}
