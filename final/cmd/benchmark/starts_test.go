package main

import (
	"bytes"
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"insideetcd/ch01-intro/support/testenv"
)

func TestTheTableOfRestartsShowsMedians(t *testing.T) {
	round := func(seconds int, mib int64) startCost {
		return startCost{elapsed: time.Duration(seconds) * time.Second, anonymous: mib << 20}
	}
	var out bytes.Buffer
	printStarts(&out, restart.columns[1:], []server{{name: "ours"}, {name: "etcd"}},
		[][]startCost{{round(1, 50), round(2, 50), round(4, 50)}, {round(1, 100), round(1, 100), round(1, 100)}})
	require.Equal(t, []string{
		"server serves after s CPU s anonymous MiB RSS MiB",
		"ours 2.00 n/a 50.00 n/a",
		"etcd 1.00 n/a 100.00 n/a",
		"ours / etcd 2.00 n/a 0.50 n/a",
	}, rowsOf(out.String()))
}

// TestStartsOfRealServers compares Debian's etcd with itself: it tests the commands, not the speed.
func TestStartsOfRealServers(t *testing.T) {
	etcd := testenv.Reference(t)
	for _, kind := range []startKind{restart, join, defrag} {
		t.Run(kind.name, func(t *testing.T) {
			t.Parallel()
			dir := t.TempDir()
			var out, log bytes.Buffer
			cmd := command()
			args := []string{kind.name, "--ours", etcd, "--reference", etcd, "--dir", dir, "--rounds", "2", "--key-space-size", "300", "--value-size", "256"}
			if kind.name == defrag.name {
				args = append(args, "--total", "5")
			}
			cmd.SetArgs(args)
			cmd.SetOut(&out)
			cmd.SetErr(&log)
			require.NoError(t, cmd.ExecuteContext(t.Context()), log.String())
			require.Equal(t, 4, strings.Count(log.String(), " round "), log.String())
			require.Contains(t, out.String(), "300 keys, values of 256 bytes\n")
			require.Regexp(t, fmt.Sprintf(`(?m)^ +ours / etcd \S+( +[0-9./na]+){%d}$`, len(kind.columns)), out.String())

			left, err := os.ReadDir(dir)
			require.NoError(t, err)
			require.Empty(t, left, "the data directories are gone")
		})
	}
}
