//go:build deploy

package deploy

import (
	"bufio"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"insideetcd/ch01-intro/support/testenv"
)

// TestTheRunbook takes one cluster through all sections. After each, all members must be healthy and
// have the key that was written first.
func TestTheRunbook(t *testing.T) {
	r := newRunbook(t)
	for _, section := range []func(){r.install, r.lostDisk, r.lostMajority, r.differentData, r.restore, r.fullDatabase, r.renew, r.toEtcdAndBack} {
		section()
		r.await(1, r.block("health"))
		for _, n := range allHosts {
			r.await(n, "etcdctl --endpoints $ME member list | grep -c 'started.*false' | grep -x 3")
			require.Equal(t, "kept", r.sh(n, "etcdctl --endpoints $ME get first --print-value-only"))
		}
	}
	for _, name := range findIn(t, "RUNBOOK.md", "(?m)^```(.+)") {
		require.True(t, r.used[strings.TrimPrefix(name, "sh ")], "block %q was never run", name)
	}
}

func (r *runbook) install() {
	r.do("ca", ownMachine)
	r.refused("ca", "", ownMachine)
	r.twice("send", ownMachine)
	r.do("install", allHosts...)
	r.refused("install", "", 1)
	r.renewAll()
	r.twice("start", allHosts...)
	r.await(1, "etcdctl --endpoints $ME put first kept")
	r.await(1, r.block("health"))
	r.do("look", 2)
	r.twice("founded", 2, 3) // host 1 stays as a new host would be, for lostMajority
}

func (r *runbook) lostDisk() {
	r.loseDisk(3)
	require.Contains(r.t, r.sh(3, "! systemctl restart etcd"), "has already been bootstrapped")
	r.await(1, "serving $ME")
	r.refused("replace", "this member works", 1)
	r.refused("alone", "runs", 1, 3)
	r.refused("quota", "does not serve", 1)
	r.refused("to-3.4", "does not serve", 1)
	r.await(3, r.block("replace")) // once more below, while it is a learner
	r.replace(3)
	r.refused("replace", "this member works", 3)
	r.refused("promote", "can only promote a learner", 3, 1)
}

func (r *runbook) lostMajority() {
	r.loseDisk(1)
	r.loseDisk(3)
	r.refused("replace", "no other member answers", 2)
	r.refused("alone", "10.0.0.2 runs", 1)
	r.twice("stop", 2)
	r.do("start", 1)
	r.await(1, "test -d $DATA/member/wal") // it has made an empty database, and waits for the others
	r.refused("alone", "has no keys", 1)
	r.twice("alone", 2)
	r.replace(1)
	r.refused("alone", "10.0.0.1 runs", 2)
	r.replace(3)
	r.sh(2, "systemctl restart etcd") // it must not be alone again
}

func (r *runbook) differentData() {
	r.sh(2, `curl -fsS --cacert $ETCDCTL_CACERT --cert $ETCDCTL_CERT --key $ETCDCTL_KEY $ME/v3/maintenance/alarm \
		-d '{"action": "ACTIVATE", "alarm": "CORRUPT", "memberID": "'$(printf %u 0x$(my_id))'"}'`)
	r.refused("shrink", "the data differ", 2) // it would end this alarm too
	r.refused("corrupt", "no alarm names this member", 1)
	r.await(2, r.block("corrupt"))
	r.refused("corrupt", "no alarm names this member", 2)
	r.replace(2)
}

func (r *runbook) restore() {
	r.twice("backup", 1)
	r.sh(1, "for n in 1 2 3; do scp $(ls backup-*.db | tail -1) root@10.0.0.$n:restore.db; done")
	r.sh(1, "etcdctl --endpoints $ME del first")
	r.do("stop", 1)
	r.refused("restore", "runs", 1, 2)
	r.do("stop", allHosts...)
	r.sh(3, "mv restore.db whole.db && head -c 8192 whole.db >restore.db")
	r.refused("restore", "Error", 3)
	r.sh(3, "test -d $DATA/member && mv whole.db restore.db")
	r.twice("restore", allHosts...)
	r.do("start", allHosts...)
	r.await(1, r.block("health"))
	r.refused("restore", "runs", 1)
	r.sh(1, "etcdctl --endpoints $ME get first --rev 2 |& grep compacted")
}

func (r *runbook) fullDatabase() {
	for _, n := range allHosts {
		r.sh(n, "configure quota-backend-bytes 4000000 && systemctl restart etcd")
	}
	const put = "head -c 500000 /dev/zero | etcdctl --endpoints $ME put large"
	r.await(1, "while "+put+"; do :; done; etcdctl --endpoints $ME alarm list | grep NOSPACE")
	r.refused("health", "NOSPACE", 1)
	r.twice("shrink", 2)
	r.sh(1, put)
	r.sh(1, "while "+put+"$((++key)); do :; done; etcdctl --endpoints $ME alarm list | grep NOSPACE") // no history to discard
	r.twice("quota", allHosts...)
	r.do("shrink", 1)
	r.sh(1, "for key in {1..10}; do "+put+"$key || exit; done")
}

func (r *runbook) renew() {
	const served = "openssl s_client -connect ${ME#*//} -cert $ETCDCTL_CERT -key $ETCDCTL_KEY 2>/dev/null | openssl x509 -noout -serial"
	before := r.sh(1, served)
	r.do("sign", ownMachine)
	r.sh(2, "scp member.crt member.key root@10.0.0.1:")
	r.refused("certificate", "IP address mismatch", 1)
	r.renewAll()
	require.NotEqual(r.t, before, r.sh(1, served))
}

func (r *runbook) toEtcdAndBack() {
	for _, way := range [][2]string{{"to-3.4", "/usr/bin/etcd"}, {"from-3.4", "/usr/local/bin/etcd"}} {
		r.twice(way[0], allHosts...)
		for _, n := range allHosts {
			r.sh(n, "grep ^ExecStart="+way[1]+" /run/etcd.service && etcdctl --endpoints $ME put written by-both")
		}
	}
}

func (r *runbook) renewAll() {
	r.twice("sign", ownMachine)
	r.do("certificate", allHosts...)
	r.refused("certificate", "member.crt", 1)
}

func (r *runbook) loseDisk(n int) { r.sh(n, "systemctl stop etcd && rm -r $DATA") }

// replace repeats its blocks, as the runbook says.
func (r *runbook) replace(n int) {
	r.await(n, r.block("replace"))
	r.await(n, r.block("promote"))
	r.await(n, "serving $ME")
}

// Host n has the address 10.0.0.n. The operator's own machine is also their switch.
const ownMachine = 0

var allHosts = []int{1, 2, 3}

type runbook struct {
	t     *testing.T
	hosts string // a folder with a link to /proc/PID for each address
	used  map[string]bool
}

func newRunbook(t *testing.T) *runbook {
	r := &runbook{t, t.TempDir(), map[string]bool{}}
	r.boot(ownMachine)
	r.sh(ownMachine, "ip link add name switch up type bridge")
	for _, n := range allHosts {
		r.boot(n)
		r.sh(ownMachine, fmt.Sprintf("ip link add name port%d up master switch type veth peer name eth0 netns %s/ns/net", n, r.proc(n)))
		r.sh(n, fmt.Sprintf("ip address add 10.0.0.%d/24 dev eth0 && ip link set eth0 up", n))
	}
	programs := staticPrograms(t)
	outputOf(t, "cp", programs+"/etcd", programs+"/etcdctl", "etcd.service", "etcd.yml", r.proc(ownMachine)+"/root/root")
	return r
}

func (r *runbook) proc(n int) string { return filepath.Join(r.hosts, fmt.Sprint("10.0.0.", n)) }

func (r *runbook) boot(n int) {
	host := testenv.Command(context.Background(), "unshare", "--net", "--mount", "--pid", "--fork", "testdata/host/boot")
	host.Stderr = os.Stderr
	power, _ := host.StdinPipe() // if these fail, Start fails too
	console, _ := host.StdoutPipe()
	require.NoError(r.t, host.Start())
	r.t.Cleanup(func() { _, _ = power.Close(), host.Wait() })
	require.True(r.t, bufio.NewScanner(console).Scan(), "host %d has not booted", n)
	require.NoError(r.t, os.Symlink(fmt.Sprint("/proc/", host.Process.Pid), r.proc(n)))
}

// block returns the commands after the line ```sh NAME.
func (r *runbook) block(name string) string {
	r.used[name] = true
	return findIn(r.t, "RUNBOOK.md", "(?ms)^```sh "+regexp.QuoteMeta(name)+"\n(.*?)^```")[0]
}

// login returns the command that runs a script in a new shell of host n.
func (r *runbook) login(n int, script string) []string {
	if _, err := os.Stat(r.proc(n) + "/root/etc/etcd/etcd.yml"); err == nil {
		script = r.block("shell") + script
	}
	ns := r.proc(n) + "/ns/"
	return []string{"nsenter", "--net=" + ns + "net", "--mount=" + ns + "mnt", "--pid=" + ns + "pid_for_children",
		"env", "-i", "HOSTS=" + r.hosts, "PATH=/run/bin:/usr/local/bin:/usr/sbin:/usr/bin",
		"timeout", "2m", "bash", "-c", "cd /root\n" + script}
}

func (r *runbook) sh(n int, script string) string { return outputOf(r.t, r.login(n, script)...) }
func (r *runbook) await(n int, script string)     { eventuallySucceeds(r.t, r.login(n, script)) }

func (r *runbook) do(name string, hosts ...int) {
	for _, n := range hosts {
		r.t.Logf("host %d: %s\n%s", n, name, r.sh(n, r.block(name)))
	}
}

func (r *runbook) twice(name string, hosts ...int) {
	for _, n := range hosts {
		r.do(name, n, n)
	}
}

func (r *runbook) refused(name, reason string, hosts ...int) {
	for _, n := range hosts {
		out, log, err := runOnce(r.login(n, r.block(name)))
		r.t.Logf("host %d: %s must be refused\n%s", n, name, out)
		require.Contains(r.t, out+log, reason)
		require.Error(r.t, err)
	}
}
