//go:build deploy

package deploy

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"
)

// TestTheRunbook takes one cluster of each server through all sections of RUNBOOK.md, with authentication on. After
// each section, all members must be healthy and have the key that was written first. The sections after
// "install" can also be selected with the flag -run.
func TestTheRunbook(t *testing.T) {
	forEachServer(t, func(t *testing.T, s server) {
		r := newRunbook(t, s)

		// The data is damaged only after a restore. A new member then copies the leader's database, including any
		// damage, instead of replaying the log from the start.
		sections := []struct {
			name string
			run  func()
		}{
			{"install", r.install},
			{"lostDisk", r.lostDisk},
			{"lostMajority", r.lostMajority},
			{"restore", r.restore},
			{"damagedWhileStopped", r.damagedWhileStopped},
			{"damagedLeader", r.damagedLeader},
			{"healthyMemberExits", r.healthyMemberExits},
			{"deletedKeys", r.deletedKeys},
			{"fullDatabase", r.fullDatabase},
			{"renew", r.renew},
			{"upgrade", r.upgrade},
			{"toEtcdAndBack", r.toEtcdAndBack},
		}
		passed := 0
		for _, section := range sections {
			ok := t.Run(section.name, func(t *testing.T) {
				r.t = t
				section.run()
				r.requireHealthy()
				passed++
			})
			r.t = t
			if !ok {
				return
			}
		}
		if passed == len(sections) { // The flag -run may have left out some sections.
			r.requireAllUsed()
		}
	})
}

func (r *runbook) requireHealthy() {
	r.await(1, r.block("health"))
	for _, n := range allHosts {
		require.Equal(r.t, firstValue, r.ctl(n, "get first --print-value-only"))
		r.sh(n, "rm -rf $DATA/member.old*") // the hosts keep their files in memory
	}
}

func (r *runbook) install() {
	r.do("ca", ownMachine)
	r.refused("ca", "already has a CA", ownMachine)
	r.twice("send", ownMachine)
	r.refused("install", "member.yml", ownMachine)
	r.interrupt("install", 1, "install -D")
	r.do("install", allHosts...)
	r.refused("install", "already has a member", 1)
	r.refused("ca", "already has a CA", 1)
	r.refused("send", "etcd.yml", 1)
	r.sh(2, "configure data-dir /srv/etcd") // a separate disk, which the unit does not mention
	r.renewAll()

	// The shipped settings alone do not create a cluster.
	r.fails(1, "systemctl restart etcd", r.logs("cannot join the cluster", "cannot fetch cluster info"))
	r.interrupt("bootstrap", 1, "systemctl enable")
	require.Equal(r.t, "existing", r.sh(1, "setting initial-cluster-state"))
	r.do("bootstrap", allHosts...)
	r.refused("bootstrap", "already exists", 1)
	r.twice("start", allHosts...)

	r.await(1, "etcdctl --endpoints $ME put first "+firstValue)

	// bbolt may read a very small bucket from a copy in memory, which would hide the damage that later sections do.
	r.ctl(1, "put padding $(printf %02000d 0)")
	for _, command := range []string{"user add root --no-password", "user grant-role root root", "auth enable"} {
		r.ctl(1, command)
	}
	r.await(1, r.block("health"))
	require.Regexp(r.t, `(?s)1:2379 .*2:2379 .*3:2379 .*notAfter=`, r.sh(2, r.block("look")))
}

// logs returns the message that the server under test logs.
func (r *runbook) logs(ourMessage, etcdsMessage string) string {
	if r.server == ours {
		return ourMessage
	}
	return etcdsMessage
}

func (r *runbook) lostDisk() {
	// After a change of leader, etcd no longer knows how much of the log the wiped member had, and lets it rejoin.
	r.lead(1)
	r.loseDisk(3)
	r.lead(2)
	r.refused("start", "has no data", 3)
	if r.server == ours {
		r.fails(3, "systemctl restart etcd", "has already been bootstrapped")
	} else {
		r.sh(3, "systemctl restart etcd")
		r.await(3, "serving $ME")
		r.loseDisk(3)
	}

	r.refused("replace", "this member works", 1)
	r.refused("alone", "runs", 1, 3)
	for _, name := range []string{"quota", "upgrade", "to-3.4", "from-3.4"} {
		r.refused(name, "cannot read from", 1)
		r.refused(name, "has no data", 3)
	}
	r.do("backup", 1) // A backup does not need all members.

	for _, command := range []string{"make_data_dir", "configure initial-cluster", "echo"} {
		r.interrupt("replace", 3, command)
	}
	r.replace(3) // The member is a learner by now, and is replaced once more.
	r.refused("replace", "this member works", 3)
	r.refused("promote", "can only promote a learner", 3, 1)
}

func (r *runbook) lostMajority() {
	revision := r.sh(2, "revision $ME")
	r.loseDisk(1)
	r.loseDisk(3)
	r.refused("replace", "Error", 2)
	r.refused("alone", "10.0.0.2 runs", 1)
	r.refused("inspect", "10.0.0.2 runs", 2)

	// Once the survivor has been restarted, etcd no longer reports its status, but its files can be inspected.
	r.twice("stop", 2)
	if r.server != ours {
		r.do("start", 2)
		r.await(2, "! stopped $ME")
		r.fails(2, "etcdctl --endpoints $ME endpoint status", "deadline exceeded")
		r.do("stop", 2)
	}
	checksum := r.sh(2, "cksum $DATA/member/snap/db")
	require.Regexp(r.t, `\w [|│] +`+revision+" ", r.sh(2, r.block("inspect")))
	require.Equal(r.t, checksum, r.sh(2, "cksum $DATA/member/snap/db"))

	for _, n := range []int{1, 3} { // they must not start an empty cluster
		r.fails(n, "systemctl restart etcd", r.logs("lost its data", "cannot fetch cluster info"))
		r.refused("bootstrap", "already exists", n)
	}
	r.refused("alone", "has no data", 1)
	r.interrupt("alone", 2, "serving")
	require.Equal(r.t, "false", r.sh(2, "setting force-new-cluster"))
	r.twice("alone", 2)
	r.replace(1)
	r.refused("alone", "10.0.0.1 runs", 2)
	r.refused("replace", "this member works", 2)
	r.replace(3)
	r.sh(2, "systemctl restart etcd") // The restart must not make it a one-member cluster again.
}

// restore restores a backup, then one that was made after that restore, and then the first one again. Each
// time, a watcher that continues from the last revision it has seen must learn that history is missing.
func (r *runbook) restore() {
	const keepBackup = "scp $(ls backup-*.db | tail -1) root@10.0.0.0:"
	r.twice("backup", 1)
	r.sh(1, keepBackup+"older.db")
	r.restoreRefusals()

	for i, backup := range []string{"older.db", "newer.db", "older.db"} {
		r.ctl(1, "put written since-the-backup")
		r.do("backup", 1)
		r.sh(1, keepBackup+"newer.db")
		seen := r.ctl(1, "del first -w fields | "+printRevision)

		r.do("stop", allHosts...)
		r.sh(ownMachine, "cp "+backup+" restore.db")
		r.twice("send-backup", ownMachine)
		if r.server == etcd34 && i == 0 {
			r.refused("restore", "cannot raise the revision", 1)
			for _, n := range allHosts {
				r.sh(n, "echo CLIENTS=stopped >>/run/setup")
			}
		}
		r.interrupt("restore", 1, []string{"chown", "mv", "rm"}[i])
		r.do("restore", allHosts...)
		r.refused("restore", "restore.revision", 1) // a revision is never used twice
		r.do("start", allHosts...)
		r.await(1, r.block("health"))
		if r.server != etcd34 {
			r.sh(1, "timeout 30 etcdctl --endpoints $ME watch first --rev "+seen+" |& grep compacted")
		}
	}
}

func (r *runbook) restoreRefusals() {
	r.refused("send-backup", "restore.db", 1)
	r.do("stop", 1)
	r.refused("restore", "runs", 1, 2)
	r.do("stop", allHosts...)
	r.sh(ownMachine, "head -c -4096 older.db >restore.db")
	r.do("send-backup", ownMachine)
	r.fails(3, "CLIENTS=stopped\n"+r.block("restore"), "Error")
	r.do("start", allHosts...)
	r.await(1, r.block("health"))
}

const database = "$DATA/member/snap/db"

func (r *runbook) damagedWhileStopped() {
	r.do("stop", 3)
	r.sh(3, damage(database))
	r.fails(3, "systemctl restart etcd", "found data inconsistency with peers")
	r.requireHashes(1, 2, 1)
	r.refused("start-unchecked", "the other two members agree", 3)
	r.refused("replace", "this member works", 1)
	r.replace(3)
}

// damagedLeader damages the leader of an idle cluster whose history has just been compacted. The alarm then names a
// healthy member on 3.7, and no member on 3.4.
func (r *runbook) damagedLeader() {
	r.reconfigure("s/check-time: 600000000000/check-time: 2000000000/") // the test does not wait ten minutes
	r.ctl(1, "put written before-the-compaction")
	r.do("shrink", 1)
	r.await(1, r.block("health"))
	leader, follower, other := r.roles()
	r.damageWhileRunning(leader)
	r.requireHashes(follower, 3, 2)

	// etcd's periodic check may not see the damage until there has been a write since the compaction.
	alarm := r.await(leader, `etcdctl --endpoints $ME put written after-the-damage &>/dev/null
		etcdctl --endpoints $ME alarm list | grep CORRUPT`)
	r.t.Log("the damaged member has", r.ctl(leader, "get first -w fields | grep MemberID"), "and the alarm is", alarm)
	r.requireHashes(follower, 3, 2)
	r.refused("health", "CORRUPT", follower)
	r.refused("shrink", "the data differ", follower) // it would end this alarm too
	r.refused("disarm", "still differ", follower)
	r.refused("backup", "use another host", leader)
	r.do("backup", follower)
	r.refused("replace", "this member works", follower, other)

	r.replace(leader)
	r.sh(leader, "grep -qa "+damagedValue+" $DATA/member.old/snap/db")
	r.requireHashes(follower, 3, 1)
	r.twice("disarm", follower)
	r.reconfigure("s/check-time: 2000000000/check-time: 600000000000/")
}

// healthyMemberExits restarts a healthy member while another one is damaged and a client keeps writing. On etcd, it
// is the healthy member that exits.
func (r *runbook) healthyMemberExits() {
	r.ctl(1, "put written after-the-compaction") // Otherwise etcd's check at startup compares nothing.
	damaged, healthy, other := r.roles()
	r.damageWhileRunning(damaged)
	r.do("stop", healthy)
	if r.server != ours {
		r.fails(healthy, "systemctl restart etcd", "found data inconsistency with peers")
	}

	r.sh(other, `touch writing
		while [ -e writing ]; do etcdctl --endpoints $ME put written meanwhile; sleep 0.2; done &>/dev/null &`)
	r.requireHashes(other, 2, 2)
	r.refused("replace", "their hashes differ", healthy)
	r.refused("replace", "this member works", damaged, other)

	settings := r.sh(healthy, "cat /etc/etcd/etcd.yml")
	r.interrupt("start-unchecked", healthy, "systemctl enable")
	r.twice("start-unchecked", healthy)
	r.do("start-unchecked", other) // It does nothing to a member that is running.
	require.Equal(r.t, settings, r.sh(healthy, "cat /etc/etcd/etcd.yml"))

	r.requireHashes(other, 3, 2)
	r.refused("health", "hashes differ", other)
	r.refused("replace", "this member works", healthy, other)
	r.interrupt("replace", damaged, "ID=")
	r.replace(damaged)
	r.requireHashes(other, 3, 1)
	r.sh(other, "rm writing")
	r.do("disarm", other)
}

// damageWhileRunning damages the database of host n until its member returns the damaged value. One attempt may not
// be enough, because a commit can move the value to another page while the file is being searched.
func (r *runbook) damageWhileRunning(n int) {
	r.t.Helper()
	r.await(n, damage(database)+"; etcdctl --endpoints $ME get first | grep "+damagedValue)
}

// requireHashes waits until the block "compare" shows that many members on host n, with that many distinct hashes.
func (r *runbook) requireHashes(n, members, distinct int) {
	r.t.Helper()
	const script = "{\n%s} | cut -d, -f2 >hashes; [ $(wc -l <hashes) = %d ] && [ $(sort -u hashes | wc -l) = %d ]"
	r.await(n, fmt.Sprintf(script, r.block("compare"), members, distinct))
}

// reconfigure edits the settings of each member with a sed script, and restarts the member.
func (r *runbook) reconfigure(script string) {
	for _, n := range allHosts {
		r.sh(n, "sed -i '"+script+"' /etc/etcd/etcd.yml && systemctl restart etcd")
	}
	r.await(1, "serving $ALL")
}

// deletedKeys deletes keys by mistake, and brings them back, first from the history and then from a backup.
func (r *runbook) deletedKeys() {
	const ctl = "etcdctl --endpoints $ME"
	r.sh(1, writeKeysToDelete(ctl))
	want := r.sh(1, printDeletedKeys(ctl))
	r.ctl(1, "compaction $(revision $ME)")
	r.do("backup", 1)
	r.sh(1, "mv $(ls backup-*.db | tail -1) before.db")
	before := r.sh(1, "revision $ME")
	r.sh(1, deleteKeys(ctl))
	r.do("backup", 1)
	r.sh(1, "mv $(ls backup-*.db | tail -1) after.db")

	for _, name := range []string{"deletions", "from-history", "from-backup"} {
		r.refused(name, "set PREFIX", 1)
	}
	r.refused("undelete", "has no keys", 2)
	r.sh(1, "PREFIX=shop/\n{\n"+r.block("deletions")+"} &>deletions &")
	r.await(1, `grep -x 'BEFORE=`+before+` "shop/deleted/empty"' deletions || ! cat deletions`)

	requireRestored := func() {
		r.t.Helper()
		requireSkipped(r.t, r.sh(1, r.block("undelete")))
		require.NotContains(r.t, r.sh(1, r.block("undelete")), "restored")
		require.Equal(r.t, want, r.sh(1, printDeletedKeys(ctl)))
		require.Equal(r.t, "shop/changed\nnew", r.ctl(1, "get shop/changed"))
		require.Empty(r.t, r.ctl(1, "get shop/lock"))
	}
	fromHistory := "PREFIX=shop/ BEFORE=" + before + "\n" + r.block("from-history")
	r.sh(1, fromHistory)
	r.interrupt("undelete", 1, "if [[ $RESULT")
	requireRestored()

	for _, variables := range []string{"BACKUP=before.db", "BACKUP=after.db BEFORE=" + before} {
		r.sh(1, deleteKeys(ctl))
		r.ctl(1, "compaction $(revision $ME)")
		r.fails(1, fromHistory, "has been compacted")
		r.refused("undelete", "has no keys", 1)
		r.sh(1, "PREFIX=shop/ "+variables+"\n"+r.block("from-backup"))
		requireRestored()
	}

	// The scratch member does not outlive the block.
	r.sh(1, "echo PREFIX=shop/ BACKUP=before.db >>/run/setup")
	r.interrupt("from-backup", 1, "etcdctl")
	r.sh(1, "! ls -d scratch.*/ && ! ss -ltn | grep :123")
}

func (r *runbook) fullDatabase() {
	r.reconfigure("$a quota-backend-bytes: 4000000")
	const put = "head -c 500000 /dev/zero | etcdctl --endpoints $ME put large"
	const full = "etcdctl --endpoints $ME alarm list | grep NOSPACE"
	r.await(1, "while "+put+"; do :; done; "+full)
	r.refused("health", "NOSPACE", 1)
	r.interrupt("shrink", 2, "for url")
	r.twice("shrink", 2)
	r.sh(1, put)

	// Write distinct keys this time, so that a compaction has no history to discard.
	r.await(1, "while ((++key)) && "+put+"$key; do :; done; "+full)

	// The database of host 2 must stop growing before its disk is measured. Even a compaction can make it grow, so
	// compact now. Taking a snapshot then makes the member write everything to the file.
	const revision = `$(etcdctl --endpoints $ME get first -w fields | awk '/^"Revision"/ { print $3 }')`
	r.sh(2, "etcdctl --endpoints $ME compact --physical "+revision)
	r.sh(2, "etcdctl --endpoints $ME snapshot save flushed.db && rm flushed.db")

	// The disk of host 2 has no room for a defragmentation, so the alarm must stay.
	r.sh(2, "mount -o remount,size=$(($(df --output=used /srv | tail -1) + 1000))k /srv")
	r.refused("shrink", "Failed to defragment", 1)
	r.await(1, full)
	r.sh(2, "mount -o remount,size=50% /srv")
	r.await(2, r.block("start")+"serving $ALL")

	r.twice("quota", allHosts...)
	r.do("shrink", 1)
	r.sh(1, "for key in {1..10}; do "+put+"$key || exit; done")
	r.ctl(1, "del large --prefix")
	r.do("shrink", 1)
}

func (r *runbook) renew() {
	const served = "openssl s_client -connect ${ME#*//} -cert $ETCDCTL_CERT -key $ETCDCTL_KEY | openssl x509 -serial"
	before := r.sh(1, served)
	r.refused("sign", "ca.key is not in this folder", 1)
	r.twice("sign", ownMachine)
	r.sh(2, "scp member.key root@10.0.0.1:")
	r.refused("certificate", "member.key does not match", 1)
	r.sh(2, "scp member.crt root@10.0.0.1:")
	r.refused("certificate", "IP address mismatch", 1)
	r.renewAll()
	require.NotEqual(r.t, before, r.sh(1, served))
}

func (r *runbook) renewAll() {
	r.do("sign", ownMachine)
	r.interrupt("certificate", 1, "install -m")
	r.do("certificate", allHosts...)
	r.refused("certificate", "member.crt", 1)
}

// upgrade first offers binaries that must be refused while the member keeps serving. It then installs a changed
// binary, and checks that each host runs it.
func (r *runbook) upgrade() {
	r.sh(1, "head -c 10 /usr/local/bin/etcd >etcd")
	r.refused("upgrade", "./etcd", 1)

	// The new binary only prints its version. The check comes before "install", which therefore ends the block.
	const offer = "echo 'echo etcd Version: %s' >etcd; install() { refuse accepted; }\n"
	tooFar := "3.6.0"
	if r.server == etcd37 {
		tooFar = "3.5.26"
	}
	r.fails(1, fmt.Sprintf(offer, tooFar)+r.block("upgrade"), "cannot go from")
	for old, result := range map[string]string{"3.5.9": "cannot go", "3.5.25": "cannot go", "3.5.26": "accepted"} {
		r.fails(1, "oldest_version() { echo "+old+"; }\n"+fmt.Sprintf(offer, "3.6.0")+r.block("upgrade"), result)
	}
	r.sh(1, "serving $ME")

	r.sh(ownMachine, "echo a newer build >>etcd")
	r.do("send", ownMachine)
	r.interrupt("upgrade", 1, "systemctl restart")
	r.twice("upgrade", allHosts...)
	for _, n := range allHosts {
		r.sh(n, "cmp etcd /usr/local/bin/etcd && find -L /proc/[0-9]*/exe -samefile /usr/local/bin/etcd | grep exe")
	}
}

func (r *runbook) toEtcdAndBack() {
	for _, way := range [][2]string{{"to-3.4", "/usr/bin/etcd"}, {"from-3.4", "/usr/local/bin/etcd"}} {
		if r.server == etcd37 {
			r.refused(way[0], "does not run 3.4", 1)
			continue
		}

		r.interrupt(way[0], 1, "systemctl daemon-reload")
		r.twice(way[0], allHosts...)
		for _, n := range allHosts {
			r.sh(n, "grep ^ExecStart="+way[1]+" /run/etcd.service && etcdctl --endpoints $ME put written by-both")
		}
	}
}

func (r *runbook) loseDisk(n int) { r.sh(n, "systemctl stop etcd && rm -r $DATA") }

// replace replaces the member on host n. It retries each command block until the block succeeds, as the runbook
// tells the operator to do.
func (r *runbook) replace(n int) {
	r.t.Helper()
	r.await(n, r.block("replace"))
	r.await(n, r.block("promote"))
	r.await(n, "serving $ME")
	r.t.Logf("host %d: the member was replaced and promoted", n)
}
