//go:build deploy

package deploy

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"
)

// A server is one of the servers on which the runbook and the alerts are tested.
type server string

const (
	ours   server = "ours"
	etcd34 server = "3.4" // Debian's package
	etcd37 server = "3.7"
)

// forEachServer runs a parallel subtest for each server.
func forEachServer(t *testing.T, test func(*testing.T, server)) {
	t.Parallel()
	for _, s := range []server{ours, etcd34, etcd37} {
		t.Run(string(s), func(t *testing.T) {
			t.Parallel()
			test(t, s)
		})
	}
}

// program returns the path of the server's "etcd", "etcdctl" or "etcdutl".
func (s server) program(t *testing.T, name string) string {
	if name == "etcdutl" && s != etcd37 {
		name = "etcdctl"
	}
	switch s {
	case ours:
		return filepath.Join(staticPrograms(t), name)
	case etcd34:
		return filepath.Join("/usr/bin", name)
	}

	require.NoError(t, buildEtcd37())
	if name == "etcd" {
		name = "etcd37"
	}
	return filepath.Join(binaries, string(etcd37), name)
}

// staticPrograms builds our programs as the Dockerfile says, and returns their folder.
func staticPrograms(t *testing.T) string {
	require.NoError(t, buildOurs())
	return filepath.Join(binaries, string(ours))
}

var buildOurs = sync.OnceValue(func() error {
	return build(ours, "env", "CGO_ENABLED=0", "go", "build", "-C", "../cmd", "-buildvcs=true", "-trimpath",
		"-ldflags=-s", "-o", filepath.Join(binaries, string(ours))+"/",
		"./etcd", "./etcdctl", "../examples/undelete", "../../ch05-wal-snap/cmd/dumplogs")
})

var buildEtcd37 = sync.OnceValue(func() error {
	return build(etcd37, "go", "build", "-C", "../test/interop/etcd37", "-buildvcs=false",
		"-ldflags=-w", "-o", filepath.Join(binaries, string(etcd37))+"/", ".", "tool")
})

func build(s server, command ...string) error {
	output, err := exec.Command(command[0], command[1:]...).CombinedOutput()
	if err != nil {
		return fmt.Errorf("building the server %q: %w\n%s", s, err, output)
	}
	return nil
}

// binaries is the folder for the programs that the tests build.
var binaries string

func TestMain(m *testing.M) {
	var err error
	binaries, err = os.MkdirTemp("", "deploy-bin-")
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
	defer os.RemoveAll(binaries)
	m.Run()
}
