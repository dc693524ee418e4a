//go:build deploy

package deploy

import (
	"cmp"
	"fmt"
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

// The key "first" has firstValue, until damage changes it in one member's database.
const (
	firstValue   = "must-be-kept"
	damagedValue = "XXXX-be-kept"
)

// damage returns a script that overwrites the start of a value in a database file with XXXX. It writes in place, so
// a member that is running sees the change too.
func damage(database, value string) string {
	return fmt.Sprintf(`for offset in $(grep -abo %s %s | cut -d: -f1); do
		printf XXXX | dd of=%[2]s bs=1 seek=$offset conv=notrunc status=none
	done`, value, database)
}

// printRevision is a filter that extracts the revision from the output of "etcdctl -w fields".
const printRevision = `awk '/^"Revision"/ {print $3}'`

// The following functions return scripts for the tests of "Deleted keys". The argument is the command that runs
// etcdctl with its standard input.

// writeKeysToDelete writes awkward keys and values below "shop/deleted/", a key that will be changed, and a lock.
func writeKeysToDelete(ctl string) string {
	return fmt.Sprintf(`set -e
		%[1]s put shop/changed old
		%[1]s put shop/lock owner --lease $(%[1]s lease grant 3600 | cut -d' ' -f2)
		%[1]s put shop/deleted/empty ''
		%[1]s put -- shop/deleted/flag --lease=1
		%[1]s put $'shop/deleted/a "b") (\'c\'\n\\\xff' ' $(false) %%s 茶  '
		printf "$(printf '\\%%o' {0..255})\n\n" | %[1]s put shop/deleted/every-byte
		head -c 200000 /dev/zero | %[1]s put shop/deleted/longer-than-an-argument`, ctl)
}

// deleteKeys deletes all keys that writeKeysToDelete has written, except for one, which it changes.
func deleteKeys(ctl string) string {
	return fmt.Sprintf("%[1]s del shop/deleted/ --prefix && %[1]s del shop/lock && %[1]s put shop/changed new", ctl)
}

// printDeletedKeys prints the keys that have to come back, with a checksum of their values.
func printDeletedKeys(ctl string) string {
	return fmt.Sprintf("%[1]s get shop/deleted/ --prefix --keys-only; %[1]s get shop/deleted/ --prefix | cksum", ctl)
}

// requireSkipped checks that the block "undelete" has listed the two keys that must not come back.
func requireSkipped(t *testing.T, output string) {
	t.Helper()
	require.Contains(t, output, `skipped, exists: "shop/changed"`)
	require.Contains(t, output, `skipped, had a lease: "shop/lock"`)
}
