//go:build deploy

package deploy

import (
	"bufio"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"insideetcd/ch01-intro/support/testenv"
)

// TestTheRunbook takes one cluster through all sections of RUNBOOK.md, with authentication on. After each section,
// all members must be healthy and have the key that was written first.
func TestTheRunbook(t *testing.T) {
	r := newRunbook(t)
	sections := []func(){
		r.install, r.lostDisk, r.lostMajority, r.damagedWhileStopped, r.damagedWhileRunning,
		r.deletedKeys, r.restore, r.fullDatabase, r.renew, r.upgrade, r.toEtcdAndBack,
	}
	for _, section := range sections {
		section()
		r.await(1, r.block("health"))
		for _, n := range allHosts {
			// The last column of the member list is false for a member that is not a learner.
			r.await(n, "etcdctl --endpoints $ME member list | grep -c 'started.*false' | grep -x 3")
			require.Equal(t, firstValue, r.sh(n, "etcdctl --endpoints $ME get first --print-value-only"))
		}
	}
	r.requireAllUsed() // Every block of commands on the page must have been run.
}

func (r *runbook) install() {
	r.do("ca", ownMachine)
	r.refused("ca", "", ownMachine)
	r.twice("send", ownMachine)
	r.do("install", allHosts...)
	r.refused("install", "", 1)
	r.sh(2, "configure data-dir /srv/etcd") // a separate disk, which the unit does not mention
	r.renewAll()

	// The shipped settings alone do not create a cluster.
	require.Contains(r.t, r.sh(1, "! systemctl restart etcd"), "cannot join the cluster")
	r.do("bootstrap", 1)
	require.Contains(r.t, r.sh(1, "! etcdctl --endpoints $ALL diagnose"), "waiting for a majority")
	r.do("bootstrap", 2, 3)
	r.refused("bootstrap", "already exists", 1)
	r.twice("start", allHosts...)

	r.await(1, "etcdctl --endpoints $ME put first "+firstValue)
	for _, command := range []string{"user add root:secret", "user grant-role root root", "auth enable"} {
		r.sh(1, "etcdctl --endpoints $ME "+command)
	}
	r.await(1, r.block("health"))
	r.do("look", 2)
}

func (r *runbook) lostDisk() {
	r.loseDisk(3)
	require.Contains(r.t, r.sh(3, "! systemctl restart etcd"), "has already been bootstrapped")
	r.await(1, "serving $ME")
	r.refused("replace", "this member works", 1)
	r.refused("alone", "runs", 1, 3)
	r.refused("quota", "cannot read from", 1)
	r.refused("upgrade", "cannot read from", 1)
	r.refused("to-3.4", "cannot read from", 1)
	r.await(3, r.block("replace")) // This is repeated below, while the member is a learner.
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
	for _, n := range []int{1, 3} { // they must not start an empty cluster
		require.Contains(r.t, r.sh(n, "! systemctl restart etcd"), "lost its data")
		r.refused("bootstrap", "already exists", n)
	}
	r.refused("alone", "has no keys", 1)
	r.twice("alone", 2)
	r.replace(1)
	r.refused("alone", "10.0.0.1 runs", 2)
	r.replace(3)
	r.sh(2, "systemctl restart etcd") // The restart must not make it a one-member cluster again.
}

func (r *runbook) damagedWhileStopped() {
	r.do("stop", 3)
	r.sh(3, damage("$DATA/member/snap/db"))
	require.Contains(r.t, r.sh(3, "! systemctl restart etcd"), "found data inconsistency with peers")
	r.replace(3)
}

func (r *runbook) damagedWhileRunning() {
	r.reconfigure("s/check-time: 600000000000/check-time: 2000000000/") // the test does not wait ten minutes
	r.await(2, damage("$DATA/member/snap/db")+"; etcdctl --endpoints $ME alarm list | grep CORRUPT")
	r.refused("shrink", "the data differ", 2) // it would end this alarm too
	r.refused("disarm", "the data still differ", 1)
	r.refused("backup", "are damaged", 2)
	r.refused("replace", "this member works", 1, 3)
	r.replace(2)
	r.twice("disarm", 1)
	r.reconfigure("s/check-time: 2000000000/check-time: 600000000000/")
}

// reconfigure edits the settings of each member with a sed script, and restarts the member.
func (r *runbook) reconfigure(script string) {
	for _, n := range allHosts {
		r.sh(n, "sed -i '"+script+"' /etc/etcd/etcd.yml && systemctl restart etcd")
	}
}

// deletedKeys deletes keys by prefix, and brings them back from an earlier revision. A key with a space and a value
// with several lines must come back unchanged, and all three members must then have the same data.
func (r *runbook) deletedKeys() {
	before := r.sh(1, `printf 'two\nlines\n' | etcdctl --endpoints $ME put 'fir tree' -w fields | `+printRevision)
	r.sh(1, "etcdctl --endpoints $ME del fir --prefix")
	r.refused("undelete", "PREFIX", 1)

	r.sh(1, "PREFIX=fir BEFORE="+before+"\n"+r.block("undelete"))
	r.sh(1, `etcdctl --endpoints $ME get 'fir tree' --print-value-only | cmp - <(printf 'two\nlines\n\n')`)
	r.sh(1, "{\n"+r.block("compare")+"} | cut -d, -f2 | uniq -c | grep '^ *3 '")
}

// restore restores a backup, then one that was made after that restore, and then the first one again. Each
// time, a watcher that continues from the last revision it has seen must learn that history is missing.
func (r *runbook) restore() {
	const keepBackup = "scp $(ls backup-*.db | tail -1) root@10.0.0.0:"
	r.twice("backup", 1)
	r.sh(1, keepBackup+"older.db")
	r.restoreRefusals()

	for _, backup := range []string{"older.db", "newer.db", "older.db"} {
		r.sh(1, "etcdctl --endpoints $ME put written since-the-backup")
		r.do("backup", 1)
		r.sh(1, keepBackup+"newer.db")
		seen := r.sh(1, "etcdctl --endpoints $ME del first -w fields | "+printRevision)

		r.do("stop", allHosts...)
		r.sh(ownMachine, "cp "+backup+" restore.db")
		r.do("send-backup", ownMachine)
		r.do("restore", allHosts...)
		r.refused("restore", "restore.revision", 1) // a revision is never used twice
		r.do("start", allHosts...)
		r.await(1, r.block("health"))
		r.sh(1, "timeout 10 etcdctl --endpoints $ME watch first --rev "+seen+" |& grep compacted")
	}
}

func (r *runbook) restoreRefusals() {
	r.do("stop", 1)
	r.refused("restore", "runs", 1, 2)
	r.do("stop", allHosts...)
	r.sh(ownMachine, "head -c 8192 older.db >restore.db")
	r.do("send-backup", ownMachine)
	r.refused("restore", "Error", 3)
	r.sh(3, "test -d $DATA/member")
	r.do("start", allHosts...)
	r.await(1, r.block("health"))
}

func (r *runbook) fullDatabase() {
	for _, n := range allHosts {
		r.sh(n, "configure quota-backend-bytes 4000000 && systemctl restart etcd")
	}
	const put = "head -c 500000 /dev/zero | etcdctl --endpoints $ME put large"
	r.await(1, "while "+put+"; do :; done; etcdctl --endpoints $ME alarm list | grep NOSPACE")
	r.refused("health", "NOSPACE", 1)

	// The disk of host 2 has no room for a defragmentation, so the alarm must stay.
	r.sh(2, "mount -o remount,size=$(($(df --output=used /srv | tail -1) + 8000))k /srv")
	r.refused("shrink", "Failed to defragment", 1)
	r.refused("health", "NOSPACE", 1)
	r.sh(2, "mount -o remount,size=50% /srv")

	r.twice("shrink", 2)
	r.sh(1, put)
	// Write distinct keys this time, so that a compaction has no history to discard.
	r.sh(1, "while "+put+"$((++key)); do :; done; etcdctl --endpoints $ME alarm list | grep NOSPACE")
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

// upgrade first offers a truncated binary, which must be refused while the member keeps serving. It then installs a
// changed binary, and checks that each host runs it.
func (r *runbook) upgrade() {
	r.sh(1, "head -c 10 /usr/local/bin/etcd >etcd")
	r.refused("upgrade", "./etcd", 1)
	r.sh(1, "serving $ME")

	r.sh(ownMachine, "echo a newer build >>etcd")
	r.do("send", ownMachine)
	r.twice("upgrade", allHosts...)
	for _, n := range allHosts {
		r.sh(n, "cmp etcd /usr/local/bin/etcd && find -L /proc/[0-9]*/exe -samefile /usr/local/bin/etcd | grep exe")
	}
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

// replace replaces the member on host n. It retries each command block until the block succeeds, as the runbook
// tells the operator to do.
func (r *runbook) replace(n int) {
	r.await(n, r.block("replace"))
	r.await(n, r.block("promote"))
	r.await(n, "serving $ME")
}

// Host n has the address 10.0.0.n. Host 0 is the operator's own machine, which also acts as the network
// switch.
const ownMachine = 0

var allHosts = []int{1, 2, 3}

type runbook struct {
	page
	hosts string // a folder with a link to /proc/PID for each address
}

func newRunbook(t *testing.T) *runbook {
	r := &runbook{newPage(t, "RUNBOOK.md"), t.TempDir()}
	r.boot(ownMachine)
	r.sh(ownMachine, "ip link add name switch up type bridge")
	for _, n := range allHosts {
		r.boot(n)
		r.sh(ownMachine, fmt.Sprintf("ip link add name port%d up master switch type veth peer name eth0 netns %s/ns/net", n, r.proc(n)))
		r.sh(n, fmt.Sprintf("ip address add 10.0.0.%d/24 dev eth0 && ip link set eth0 up", n))
	}
	programs := staticPrograms(t)
	outputOf(t, "cp", programs+"/etcd", programs+"/etcdctl", "etcd.service", "etcd.yml",
		r.proc(ownMachine)+"/root/root")
	return r
}

func (r *runbook) proc(n int) string { return filepath.Join(r.hosts, fmt.Sprint("10.0.0.", n)) }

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

// twice runs a block two times on each host, to check that it is safe to repeat.
func (r *runbook) twice(name string, hosts ...int) {
	for _, n := range hosts {
		r.do(name, n, n)
	}
}

// refused checks that a block fails on each host, and that its output contains reason.
func (r *runbook) refused(name, reason string, hosts ...int) {
	for _, n := range hosts {
		out, log, err := runOnce(r.login(n, r.block(name)))
		r.t.Logf("host %d: %s must be refused\n%s", n, name, out)
		require.Contains(r.t, out+log, reason)
		require.Error(r.t, err)
	}
}
