//go:build deploy

package deploy

import (
	"fmt"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// page hands out the command blocks of a runbook, and remembers which ones a test has asked for.
type page struct {
	t    *testing.T
	file string
	used map[string]bool
}

func newPage(t *testing.T, file string) page { return page{t, file, map[string]bool{}} }

// block returns the commands after the line ```sh NAME.
func (p page) block(name string) string {
	p.used[name] = true
	return findIn(p.t, p.file, "(?ms)^```sh "+regexp.QuoteMeta(name)+"\n(.*?)^```")[0]
}

func (p page) requireAllUsed() {
	for _, name := range findIn(p.t, p.file, "(?m)^```(.+)") {
		require.True(p.t, p.used[strings.TrimPrefix(name, "sh ")], "block %q was never run", name)
	}
}

// The key "first" has firstValue, until damage changes it in one member's database.
const (
	firstValue   = "must-be-kept"
	damagedValue = "XXXX-be-kept"
)

// damage returns a script that overwrites firstValue in a database file. It writes in place, so a member
// that is running sees the change too.
func damage(database string) string {
	return fmt.Sprintf(`for offset in $(grep -abo %s %s | cut -d: -f1); do
		printf %s | dd of=%[2]s bs=1 seek=$offset conv=notrunc status=none
	done`, firstValue, database, damagedValue)
}

// printRevision is a filter that extracts the revision from the output of "etcdctl -w fields".
const printRevision = `awk '/^"Revision"/ {print $3}'`
