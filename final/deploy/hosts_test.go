//go:build deploy

package deploy

import (
	"bufio"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"testing"

	"github.com/stretchr/testify/require"

	"insideetcd/ch01-intro/support/testenv"
)

// Host n has the address 10.0.0.n. Host 0 is the operator's own machine, which also acts as the network
// switch.
const ownMachine = 0

var allHosts = []int{1, 2, 3}

// A runbook runs the command blocks of README.md and RUNBOOK.md on simulated hosts.
type runbook struct {
	pages
	server server
	hosts  string // a folder with a link to /proc/PID for each address

	acknowledged []string // the keys that write has written, and that no repair has lost
	written      int      // the number of keys that write has ever written
}

func newRunbook(t *testing.T, s server) *runbook {
	r := &runbook{pages: newPages(t, "README.md", "RUNBOOK.md"), server: s, hosts: t.TempDir()}
	r.boot(ownMachine)
	r.sh(ownMachine, "ip link add name switch up type bridge")
	for _, n := range allHosts {
		r.boot(n)
		const addCable = "ip link add name port%d up master switch type veth peer name eth0 netns %s/ns/net"
		r.sh(ownMachine, fmt.Sprintf(addCable, n, r.proc(n)))
		r.sh(n, fmt.Sprintf("ip address add 10.0.0.%d/24 dev eth0 && ip link set eth0 up", n))
	}

	outputOf(t, "cp", "etcd.service", "etcd.yml", r.path(ownMachine, "/root"))
	r.download(s)

	t.Cleanup(func() {
		for _, n := range allHosts {
			if t.Failed() {
				log, _, _ := runOnce(r.login(n, "journalctl"))
				t.Logf("the log of host %d:\n%s", n, log)
			}
		}
	})
	return r
}

func (r *runbook) proc(n int) string { return filepath.Join(r.hosts, fmt.Sprint("10.0.0.", n)) }

// missingIn34 matches the flags that the page says to leave out on etcd 3.4.
var missingIn34 = regexp.MustCompile(`--bump-revision .* --mark-compacted|--consistency s # omit.*`)

// block returns the commands of a block, for the tools of the server under test.
func (r *runbook) block(name string) string {
	if r.server == etcd34 {
		return missingIn34.ReplaceAllString(r.pages.block(name), "")
	}
	return r.pages.block(name)
}

// path returns the path at which the test finds a file of host n.
func (r *runbook) path(n int, file string) string { return r.proc(n) + "/root" + file }

// download puts a server's programs on the operator's own machine.
func (r *runbook) download(s server) {
	for _, name := range []string{"etcd", "etcdctl", "etcdutl"} {
		outputOf(r.t, "cp", s.program(r.t, name), r.path(ownMachine, "/root/"+name))
	}
}

func (r *runbook) boot(n int) {
	host := testenv.Command(context.Background(),
		"unshare", "--net", "--mount", "--pid", "--fork", "testdata/host/boot")
	host.Stderr = os.Stderr
	power, _ := host.StdinPipe() // if these fail, Start fails too
	console, _ := host.StdoutPipe()
	require.NoError(r.t, host.Start())
	r.t.Cleanup(func() { _, _ = power.Close(), host.Wait() })
	require.True(r.t, bufio.NewScanner(console).Scan(), "host %d has not booted", n)
	require.NoError(r.t, os.Symlink(fmt.Sprint("/proc/", host.Process.Pid), r.proc(n)))
	require.NoError(r.t, os.WriteFile(r.path(n, "/run/variables"), []byte(r.block("variables")), 0o600))
}

// login returns the command that runs a script in a new shell of host n, until a command fails. If the host has a
// member, the shell first sets the runbook's variables. Like many operators, this one has exported an endpoint.
func (r *runbook) login(n int, script string) []string {
	if _, err := os.Stat(r.path(n, "/etc/etcd/etcd.yml")); err == nil {
		script = ". /run/variables\n" + script
	}
	ns := r.proc(n) + "/ns/"
	return []string{"nsenter", "--net=" + ns + "net", "--mount=" + ns + "mnt", "--pid=" + ns + "pid_for_children",
		"env", "-i", "HOSTS=" + r.hosts, "PATH=/run/bin:/usr/local/bin:/usr/sbin:/usr/bin", "ETCDCTL_ENDPOINTS=:1",
		"timeout", "2m", "bash", "-ec", "cd /root\n" + script}
}

// sh runs a script that must succeed, and returns its output.
func (r *runbook) sh(n int, script string) string {
	r.t.Helper()
	return outputOf(r.t, r.login(n, script)...)
}

// await repeats a script until it succeeds, and returns its output.
func (r *runbook) await(n int, script string) string {
	r.t.Helper()
	return eventuallySucceeds(r.t, r.login(n, script))
}

// do runs a block on each host.
func (r *runbook) do(name string, hosts ...int) {
	r.t.Helper()
	for _, n := range hosts {
		r.t.Logf("host %d: %s\n%s", n, name, r.sh(n, r.block(name)))
	}
}

// with runs a block on host n after the given assignments, and returns its output.
func (r *runbook) with(n int, variables, name string) string {
	r.t.Helper()
	return r.sh(n, variables+"\n"+r.block(name))
}

// fails checks that a script fails, and that its output contains reason.
func (r *runbook) fails(n int, script, reason string) {
	r.t.Helper()
	out, log, err := runOnce(r.login(n, script))
	require.Contains(r.t, out+log, reason)
	require.Error(r.t, err, out+log)
}

// ctl runs etcdctl against the member of host n.
func (r *runbook) ctl(n int, args string) string {
	r.t.Helper()
	return r.sh(n, "etcdctl --endpoints $ME "+args)
}

// roles waits until there is a leader, and returns the hosts of the leader and of the followers.
func (r *runbook) roles() (leader, follower, otherFollower int) {
	r.t.Helper()
	const find = `etcdctl --endpoints $ALL endpoint status | grep ', true, false,' | grep -m1 -oP '10\.0\.0\.\K\d'`
	leader, err := strconv.Atoi(r.await(1, find))
	require.NoError(r.t, err)
	return leader, leader%3 + 1, (leader+1)%3 + 1
}

// lead makes the member of host n the leader.
func (r *runbook) lead(n int) {
	r.t.Helper()
	r.await(n, `LEADER=$(etcdctl --endpoints $ALL endpoint status | grep ', true, false,' | cut -d, -f1)
		ID=$(etcdctl --endpoints $ME endpoint status | cut -d, -f2)
		[ "$LEADER" = $ME ] || { etcdctl --endpoints $LEADER move-leader $ID; false; }`)
}
