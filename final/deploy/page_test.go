//go:build deploy

package deploy

import (
	"cmp"
	"fmt"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// pages hands out the command blocks of some documents, and remembers which ones a test has asked for.
type pages struct {
	t      *testing.T
	blocks map[string]string // the commands after the line ```sh NAME, by name
	unused map[string]bool
}

// newPages reads the documents. A block may appear more than once, but then always with the same commands.
func newPages(t *testing.T, files ...string) pages {
	p := pages{t, map[string]string{}, map[string]bool{}}
	for _, file := range files {
		for _, block := range findIn(t, file, "(?ms)^```(.*?)^```") {
			name, commands, _ := strings.Cut(strings.TrimPrefix(block, "sh "), "\n")
			require.Equal(t, cmp.Or(p.blocks[name], commands), commands, "two blocks have the name %s", name)
			p.blocks[name], p.unused[name] = commands, true
		}
	}
	return p
}

func (p pages) block(name string) string {
	require.NotEmpty(p.t, p.blocks[name], "there is no block %s", name)
	delete(p.unused, name)
	return p.blocks[name]
}

func (p pages) requireAllUsed() { require.Empty(p.t, p.unused, "these blocks were never run") }

// damage returns a script that overwrites the start of a value in a database file with XXXX. It writes in place, so
// a member that is running sees the change too.
//
// The script pauses the member that has the file open, and waits until all its threads have stopped. Otherwise a
// commit could reuse a page between grep and dd, and XXXX would land on something else, such as a record's header.
// The signals may fail, because the member may be down, or about to exit.
func damage(database, value string) string {
	return fmt.Sprintf(`member=$(find -L /proc/[0-9]*/fd -maxdepth 1 -samefile %[2]s 2>/dev/null | cut -d/ -f3 | uniq)
	kill -STOP $member 2>/dev/null || true
	while ps -L -o state= -p "$member" 2>/dev/null | grep -q '[RSD]'; do sleep 0.01; done
	for offset in $(grep -abo %[1]s %[2]s | cut -d: -f1); do
		printf XXXX | dd of=%[2]s bs=1 seek=$offset conv=notrunc status=none
	done
	kill -CONT $member 2>/dev/null || true`, value, database)
}

// printLogOnFailure makes a shell print the log of the scratch member if its script fails.
const printLogOnFailure = `trap '[ $? = 0 ] || cat scratch.log >&2' EXIT`

// rebuildLine matches the line that the operator carries from the block "prepare" to the block "restore".
var rebuildLine = regexp.MustCompile(`REBUILD=\S+`)

// printRevision is a filter that extracts the revision from the output of "etcdctl -w fields".
const printRevision = `awk '/^"Revision"/ {print $3}'`
