//go:build deploy

package deploy

import (
	"encoding/binary"
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	bolt "go.etcd.io/bbolt"
)

// TestTheRunbook installs one cluster of each server, with authentication on, and takes it through a series of
// incidents. After each repair, the cluster must be healthy, and must have lost no more than the unavoidable writes.
// The incidents after "install" can also be selected with the flag -run.
func TestTheRunbook(t *testing.T) {
	forEachServer(t, func(t *testing.T, s server) {
		r := newRunbook(t, s)
		incidents := []struct {
			name string
			run  func()
			lost int // the number of acknowledged writes that are missing afterward
		}{
			{"install", r.install, 0},
			{"lostDisk", r.lostDisk, 0},
			{"movedDirectory", r.movedDirectory, 0},
			{"scratchMember", r.scratchMember, 0},
			{"rebuiltWhileCutOff", r.rebuiltWhileCutOff, 0},
			{"wrongChoiceAfterASplit", r.wrongChoiceAfterASplit, 40},
			{"lostMajority", r.lostMajority, 0},
			{"lostLogFiles", r.lostLogFiles, 0},
			{"allDisksLost", r.allDisksLost, 20},
			{"earlierRebuild", r.earlierRebuild, 0},
			{"forgottenSteps", r.forgottenSteps, 0},
			{"extraLearner", r.extraLearner, 0},
			{"damagedLeader", r.damagedLeader, 0},
			{"damageHasSpread", r.damageHasSpread, 0},
			{"threeHashes", r.threeHashes, 0},
			{"healthyMemberExits", r.healthyMemberExits, 0},
			{"stillSkipping", r.stillSkipping, 0},
			{"skippedWrites", r.skippedWrites, 0},
			{"lostDiskAndDamage", r.lostDiskAndDamage, 0},
			{"deletedKeys", r.deletedKeys, 0},
			{"fullDatabase", r.fullDatabase, 0},
			{"renew", r.renew, 0},
			{"upgrade", r.upgrade, 0},
		}
		passed := 0
		for _, incident := range incidents {
			ok := t.Run(incident.name, func(t *testing.T) {
				r.t = t
				incident.run()
				r.requireRepaired(incident.lost)
				for _, n := range allHosts {
					r.sh(n, "rm -rf /var/backups/etcd/*") // the hosts keep their files in memory
				}
				passed++
			})
			r.t = t
			if !ok {
				return
			}
		}
		if passed == len(incidents) { // The flag -run may have left out some incidents.
			r.requireAllUsed()
		}
	})
}

func (r *runbook) install() {
	r.do("ca", ownMachine)
	key := r.sh(ownMachine, "cksum ca.key")
	r.do("ca", ownMachine)
	require.Equal(r.t, key, r.sh(ownMachine, "cksum ca.key"), "an existing CA is kept")

	r.do("send", ownMachine)
	r.do("install", allHosts...)
	r.do("variables", allHosts...)
	r.renewAll()

	// The shipped settings alone do not create a cluster.
	r.fails(1, "systemctl restart etcd", r.logs("cannot join the cluster", "cannot fetch cluster info"))
	r.do("bootstrap", allHosts...)
	r.await(1, r.block("health"))
	r.do("existing", allHosts...)

	r.write(1, 100)
	for _, command := range []string{"user add root --no-password", "user grant-role root root", "auth enable"} {
		r.ctl(1, command)
	}
	require.Regexp(r.t, `(?s)1:2379 .*2:2379 .*3:2379 .*state: existing.*\.wal`, r.await(2, r.block("look")))
}

// logs returns the message that the server under test logs.
func (r *runbook) logs(ourMessage, etcdsMessage string) string {
	if r.server == ours {
		return ourMessage
	}
	return etcdsMessage
}

func (r *runbook) loseDisk(n int) { r.sh(n, r.block("stop")+"rm -r $DATA") }

func (r *runbook) lostDisk() {
	// After a change of leader, etcd no longer knows how much of the log the wiped member had, and lets it rejoin.
	r.lead(1)
	r.loseDisk(3)
	r.lead(2)
	r.fails(3, r.block("start"), "No such file")
	if r.server == ours {
		r.fails(3, "systemctl restart etcd", "has already been bootstrapped")
	} else {
		r.sh(3, "systemctl restart etcd")
		r.await(3, "etcdctl --endpoints $ME get any")
		r.loseDisk(3)
	}

	// A command that names a dead member fails soon. Skipping the removal does not start the member.
	r.fails(3, r.block("snapshot"), "Failed to get the status")
	r.fails(3, r.block("add"), "Error")
	r.sh(3, "! ss -ltn | grep :2380")

	// The other two can be compared while clients keep writing.
	revisions, _ := r.hashes(3, "$OTHERS", "0")
	r.write(1, 20)
	_, hashes := r.hashes(3, "$OTHERS", revisions[0])
	require.Equal(r.t, hashes[0], hashes[1])
	r.replace(3)
}

// movedDirectory moves a member to a faster disk. A shell that still has the old variables shows both places, and
// does not start the member.
func (r *runbook) movedDirectory() {
	r.do("stop", 2)
	const move = "mv $DATA /srv/etcd; sed -i 's|^data-dir: .*|data-dir: /srv/etcd|' $CONFIG\n"
	r.fails(2, move+"set +e\n"+r.block("look")+r.block("start"), "data-dir: /srv/etcd")
	r.write(1, 20)
	r.do("start", 2)
}

// scratchMember opens a copy of the leader next to the running cluster. The scratch member has the IDs of the cluster
// and of a real member, and its log removes the other two. None of that may reach the real members.
func (r *runbook) scratchMember() {
	r.lead(1)
	lease := r.ctl(1, "lease grant 10 | cut -d' ' -f2")
	r.ctl(1, "put lock owner --lease "+lease)
	members := r.ctl(2, "member list")

	// While the real member is stopped, the other two keep calling its host, and must not reach the scratch member.
	snapshot := r.open(1, "from-directory", r.save(1, "copy"))
	r.sh(1, "etcdctl --endpoints $SCRATCH put only-in-scratch yes")
	r.write(2, 20)
	require.Equal(r.t, "127.0.0.1:12379", r.sh(1, `ss -Hltn | awk '{print $4}'`))
	require.Empty(r.t, r.sh(1, "ss -Htn state established dport 2380"))
	r.do("start", 1)
	r.await(1, r.block("health"))

	// The lease expires in the scratch member, but its snapshot was taken before that.
	r.await(1, `etcdctl --endpoints $SCRATCH get lock -w fields | grep '"Count" : 0'`)
	require.Len(r.t, r.missingFrom(r.keys(1, "$SCRATCH")), 20)
	r.do("close", 1)
	_, keys := r.inspect(1, "from-snapshot", snapshot)
	require.Contains(r.t, strings.Join(keys, "\n"), `"lock"`)

	for _, n := range allHosts {
		require.Equal(r.t, members, r.ctl(n, "member list"))
		require.Empty(r.t, r.ctl(n, "get only-in-scratch"))
		r.await(n, `etcdctl --endpoints $ME get lock -w fields | grep '"Count" : 0'`)
	}
}

// cable sets the network link of host n to "up" or "down".
func (r *runbook) cable(n int, state string) {
	r.sh(ownMachine, fmt.Sprintf("ip link set port%d %s", n, state))
}

// rebuiltWhileCutOff plays an operator who reaches only host 3, takes the other two for dead, and starts a rebuild
// despite the warning. When the network returns, the majority must keep running, with all its writes.
func (r *runbook) rebuiltWhileCutOff() {
	r.cable(3, "down")
	r.write(1, 120)
	snapshot, keys := r.inspect(3, "from-directory", r.save(3, "copy"))
	require.Len(r.t, r.missingFrom(keys), 120)
	r.restore(3, rebuildLine.FindString(r.with(3, "OTHERS= SNAPSHOT="+snapshot, "prepare")))
	r.do("start", 3)

	r.cable(3, "up")
	r.await(3, "grep -i -e 'cluster ID mismatch' -e 'another cluster' /run/etcd.log")
	r.write(2, 20)
	r.requireHashes(3, "$OTHERS", 1)
	r.replace(3)
}

// wrongChoiceAfterASplit begins with a colleague who has forced host 3 into a cluster of its own. The operator then
// chooses that copy, notices the mistake, and returns to a directory that the rebuild has set aside. What is lost in
// the end are 20 writes of the smaller side, and 20 that came after the wrong choice.
func (r *runbook) wrongChoiceAfterASplit() {
	r.cable(3, "down")
	r.write(1, 120)
	r.sh(3, "echo 'force-new-cluster: true' >>$CONFIG; systemctl restart etcd")
	r.write(3, 20)
	r.cable(3, "up")
	r.await(1, "! ss -ltn | grep :2380") // the member believes that it was removed, and exits

	require.Contains(r.t, r.with(3, "set +e", "look"), "force-new-cluster: true")
	r.sh(3, "sed -i /^force-new-cluster/d $CONFIG")
	r.rebuild(3, r.save(3, "snapshot"))
	require.Len(r.t, r.missingFrom(r.keys(1, "$ME")), 120)
	r.write(1, 20)

	snapshot, _ := r.inspect(1, "from-directory", r.sh(1, "ls -d *-old"))
	r.rebuild(1, snapshot)
}

const database = "$DATA/member/snap/db"

// lostMajority leaves one member, whose last writes are in its log but not yet in its database, as after a crash.
func (r *runbook) lostMajority() {
	r.sh(2, r.block("stop")+"cp "+database+" earlier.db\n"+r.block("start"))
	r.write(2, 20)
	r.loseDisk(1)
	r.loseDisk(3)
	r.sh(2, r.block("stop")+"cp earlier.db "+database)
	for _, n := range []int{1, 3} { // they must not start an empty cluster
		r.fails(n, "systemctl restart etcd", r.logs("lost its data", "cannot fetch cluster info"))
	}

	saved := r.save(2, "copy")
	_, keys := r.inspect(2, "from-database", saved)
	require.Len(r.t, r.missingFrom(keys), 20)
	snapshot, _ := r.inspect(2, "from-directory", saved)
	r.rebuild(2, snapshot)
}

// lostLogFiles leaves host 1 with the only complete log. If hosts 2 and 3 formed a majority before it returns, they
// would lack the last writes.
func (r *runbook) lostLogFiles() {
	r.do("stop", 3)
	r.write(1, 120)
	r.sh(2, r.block("stop")+"rm $DATA/member/wal/*.wal")
	r.do("stop", 1)

	r.do("start", 3)
	r.fails(2, r.block("start"), "No such file")
	r.do("start", 1)
	r.requireHashes(2, "$OTHERS", 1)

	// As the page asks after such an outage, the broken member's copy is checked before it is replaced.
	_, keys := r.inspect(2, "from-database", r.save(2, "copy"))
	require.Subset(r.t, r.keys(1, "$ME"), keys)
	r.replace(2)
}

// earlierRebuild makes mistakes in a second rebuild, while the files of the first are still on every host.
func (r *runbook) earlierRebuild() {
	r.rebuild(1, r.save(1, "snapshot"))
	r.write(1, 120)
	snapshot := r.save(1, "snapshot")
	r.do("stop", allHosts...)
	r.setAside(2)

	r.fails(1, r.block("prepare"), "SNAPSHOT")
	r.fails(2, r.block("restore"), "REBUILD")

	// Host 1 is in another folder, so that is where the other hosts get the new files.
	name := rebuildLine.FindString(r.with(1, "SNAPSHOT=$PWD/"+snapshot+"; cd /root", "prepare"))
	r.sh(2, "set +e\n"+name+"\n"+r.block("restore")+"! ls $DATA/member")
	for _, n := range allHosts {
		r.restore(n, name+"; cd /root")
	}
	r.do("start", allHosts...)
}

// forgottenSteps leaves out a variable, or the block "close". The next block must fail, and change nothing.
func (r *runbook) forgottenSteps() {
	r.fails(1, "DATA= REBUILD=rebuild\n"+r.block("restore"), "DATA")
	r.fails(1, "KEY="+r.acknowledged[0]+"\n"+r.block("put"), "VALUE")
	r.fails(1, r.block("undelete"), "PREFIX")

	r.open(1, "from-snapshot", r.save(1, "snapshot"))
	r.fails(1, "COPY=another.db\n"+r.block("scratch"), "File exists")
	r.sh(1, "! ls opened-*-another.db")
	r.with(1, "set +e", "close")
}

// extraLearner loses a disk while the list has a fourth member. The cluster still has a leader, and needs no rebuild.
func (r *runbook) extraLearner() {
	r.await(1, "etcdctl --endpoints $ME member add extra --peer-urls https://10.0.0.4:2380 --learner")
	r.loseDisk(3)
	r.write(1, 20)
	r.await(1, "etcdctl --endpoints $ALL member remove $(etcdctl --endpoints $ME member list | grep 10.0.0.4 | cut -d, -f1)")
	r.replace(3)
}

// allDisksLost restores the same backup twice. Each time, a watcher that continues from the last revision that it has
// seen must learn that history is missing.
func (r *runbook) allDisksLost() {
	backup := r.save(1, "snapshot")
	r.write(1, 20)
	for range 2 {
		seen := r.ctl(1, "put written since-the-backup -w fields | "+printRevision)
		for _, n := range allHosts {
			r.loseDisk(n)
		}
		r.rebuild(1, backup)
		if r.server != etcd34 {
			r.sh(1, "timeout 30 etcdctl --endpoints $ME watch written --rev "+seen+" |& grep compacted")
		}
	}
}

// corrupt damages a key's value in the database of host n, until its member returns the damaged value. One attempt
// may not be enough, because a commit that is in progress can move the undamaged value to another page.
func (r *runbook) corrupt(n int, key string) {
	r.t.Helper()
	file := r.path(n, r.sh(n, "echo "+database))
	check := r.login(n, "etcdctl --endpoints $ME get "+key+" | grep XXXX")

	// The damage is done from outside, because a host's own process IDs are not those in its /proc.
	script := damage(file, valueOf(key)) + `; "$@"`
	eventuallySucceeds(r.t, append([]string{"bash", "-ec", script, "corrupt"}, check...))
}

// reconfigure edits the settings of each member with a sed script, and restarts the member.
func (r *runbook) reconfigure(script string) {
	for _, n := range allHosts {
		r.sh(n, "sed -i '"+script+"' $CONFIG && systemctl restart $UNIT")
	}
	r.await(1, r.block("health"))
}

// These sed scripts switch between the shipped corruption check and one for which a test can wait.
const (
	checkOften  = "s/check-time: 14400000000000/check-time: 2000000000/"
	checkRarely = "s/check-time: 2000000000/check-time: 14400000000000/"
)

func (r *runbook) awaitAlarm(name string) {
	r.t.Helper()
	r.await(1, "etcdctl --endpoints $ME alarm list | grep "+name)
}

// damagedLeader raises an alarm that names a healthy member on 3.7, and no member on 3.4.
func (r *runbook) damagedLeader() {
	r.reconfigure(checkOften)
	r.write(1, 20)
	leader, _, _ := r.roles()
	r.corrupt(leader, r.acknowledged[0])
	r.awaitAlarm("CORRUPT")

	r.requireHashes(leader, "$ALL", 2)
	r.requireHashes(leader, "$OTHERS", 1)
	r.replace(leader)
	r.sh(leader, "grep -qa XXXX *-old/snap/db")
	r.do("disarm", leader)
	r.reconfigure(checkRarely)
}

// damageHasSpread lets a follower copy a damaged leader, so that two wrong hashes agree. A new member copies the
// database, instead of replaying the log, only because an earlier incident has rebuilt the cluster.
func (r *runbook) damageHasSpread() {
	r.write(1, 20)
	leader, follower, intact := r.roles()
	r.corrupt(leader, r.acknowledged[0])
	r.replace(follower)

	r.requireHashes(intact, "$OTHERS", 1)
	r.requireHashes(intact, "$ALL", 2)
	require.Equal(r.t, r.acknowledged[:1], r.missingFrom(r.keys(follower, "$ME")))
	r.rebuild(intact, r.save(intact, "snapshot"))
}

// threeHashes damages a different key on each of two members. Their keys show that the third member is intact. Its
// snapshot contains the alarm.
func (r *runbook) threeHashes() {
	r.reconfigure(checkOften)
	r.write(1, 200)
	r.corrupt(1, r.acknowledged[0])
	r.corrupt(2, r.acknowledged[1])
	r.awaitAlarm("CORRUPT")

	r.requireHashes(3, "$ALL", 3)
	require.Equal(r.t, r.acknowledged[0:1], r.missingFrom(r.keys(1, "$ME")))
	require.Equal(r.t, r.acknowledged[1:2], r.missingFrom(r.keys(2, "$ME")))
	snapshot, _ := r.inspect(3, "from-directory", r.save(3, "copy"))
	r.rebuild(3, snapshot)

	r.awaitAlarm("CORRUPT")
	r.do("disarm", 1)
	r.reconfigure(checkRarely)
}

// healthyMemberExits restarts a healthy member while another one is damaged. On etcd, it is the healthy member that
// exits. A copy of its directory shows that it agrees with the third.
func (r *runbook) healthyMemberExits() {
	r.write(1, 20) // Right after a compaction, etcd's check at startup compares nothing.
	r.requireHashes(1, "$ALL", 1)
	damaged, healthy, other := r.roles()
	r.corrupt(damaged, r.acknowledged[0])
	if r.server != ours {
		r.fails(healthy, "systemctl restart etcd", "found data inconsistency with peers")
	}

	r.open(healthy, "from-directory", r.save(healthy, "copy"))
	r.requireHashes(healthy, "$OTHERS", 2)
	r.requireHashes(healthy, "$SCRATCH,"+r.sh(other, "echo $ME"), 1)
	r.do("close", healthy)

	r.do("stop", damaged)
	r.do("start", healthy)
	r.requireHashes(damaged, "$OTHERS", 1)
	r.replace(damaged)
}

// skipEntries stops the member of host 3, and makes it believe that it has already applied the next entries.
func (r *runbook) skipEntries(count uint64) {
	r.write(3, 20)
	r.do("stop", 3)
	db, err := bolt.Open(r.path(3, r.sh(3, "echo "+database)), 0o600, nil)
	require.NoError(r.t, err)
	defer db.Close()

	require.NoError(r.t, db.Update(func(tx *bolt.Tx) error {
		meta, key := tx.Bucket([]byte("meta")), []byte("consistent_index")
		return meta.Put(key, binary.BigEndian.AppendUint64(nil, binary.BigEndian.Uint64(meta.Get(key))+count))
	}))
}

// stillSkipping has a member that applies none of the new writes. This project's server exits, 3.7 does not begin to
// serve, and 3.4 serves old data with a hash that is right for its revision.
func (r *runbook) stillSkipping() {
	r.skipEntries(1000)
	r.do("start", 3)
	r.write(1, 40)
	if r.server == etcd34 {
		hashes := r.compareWithLaggard()
		require.Equal(r.t, hashes[0], hashes[2])
	} else {
		r.fails(3, r.block("health"), "unhealthy")
	}
	r.requireHashes(3, "$OTHERS", 1)
	r.replace(3)
}

// skippedWrites has a member that has skipped some writes, and applies the later ones at lower revisions.
func (r *runbook) skippedWrites() {
	r.skipEntries(5)
	r.write(1, 120)
	if r.server == ours {
		r.fails(3, "systemctl restart etcd", "synced entries are missing")
	} else {
		r.do("start", 3)
		hashes := r.compareWithLaggard()
		require.NotEqual(r.t, hashes[0], hashes[2])
	}
	r.requireHashes(3, "$OTHERS", 1)
	r.replace(3)
}

// compareWithLaggard checks that the revisions and the keys show host 3 to be behind, and returns all hashes at
// its revision.
func (r *runbook) compareWithLaggard() (hashes []string) {
	r.requireHashes(3, "$ALL", 2)
	revisions, _ := r.hashes(3, "$ALL", "0")
	require.NotEqual(r.t, revisions[0], revisions[2])
	require.NotEmpty(r.t, r.missingFrom(r.keys(3, "$ME")))
	_, hashes = r.hashes(3, "$ALL", revisions[2])
	return hashes
}

// lostDiskAndDamage loses one disk while the other two members differ. A backup shows which of them is right.
func (r *runbook) lostDiskAndDamage() {
	backup := r.save(1, "snapshot")
	r.write(1, 20)
	r.corrupt(1, r.acknowledged[0])
	r.loseDisk(3)

	r.requireHashes(3, "$OTHERS", 2)
	_, yesterday := r.inspect(1, "from-snapshot", backup)
	require.NotSubset(r.t, r.keys(1, "$ME"), yesterday)
	require.Subset(r.t, r.keys(2, "$ME"), yesterday)
	r.rebuild(2, r.save(2, "snapshot"))
}

// deletedKeys brings back keys that were deleted at different times: one by hand, then the others from the history,
// and then all from a backup.
func (r *runbook) deletedKeys() {
	outputOf(r.t, "cp", ours.program(r.t, "undelete"), ours.program(r.t, "dumplogs"), r.path(1, "/usr/local/bin"))
	undelete := "PREFIX=shop/\n" + strings.TrimSpace(r.block("undelete"))
	requireRestored := func() {
		r.t.Helper()
		require.Equal(r.t, "1\nnew\n3", r.ctl(1, "get shop/a shop/d --print-value-only"))
		require.Equal(r.t, "1572801", r.ctl(1, "get shop/large --print-value-only | wc -c"))
	}

	r.ctl(1, "put expiring soon --lease "+r.ctl(1, "lease grant 3600 | cut -d' ' -f2"))
	require.Contains(r.t, r.sh(1, r.block("leases")), "expiring")
	r.with(1, "KEY=expiring VALUE=never", "put")
	require.NotContains(r.t, r.sh(1, r.block("leases")), "expiring")

	first := r.ctl(1, "put shop/a 1 -w fields | "+printRevision)
	r.sh(1, "head -c 1572800 /dev/zero | etcdctl --endpoints $ME put shop/large") // too large for a transaction
	for _, command := range []string{"put shop/b old", "del shop/a", "put shop/b new", "put shop/c 3", "del shop/b",
		"del shop/c", "del shop/large"} {
		r.ctl(1, command)
	}

	history := "URL=$ME PREFIX=shop/a REV=" + first + "\ntimeout 3 " + strings.TrimSpace(r.block("history"))
	require.Equal(r.t, "DELETE\nshop/a\n1", r.await(1, history+" | grep -A2 DELETE"))
	r.with(1, "KEY=shop/a VALUE=1", "put")
	require.Contains(r.t, r.sh(1, undelete), `"shop/c"`)
	require.Empty(r.t, r.ctl(1, "get shop/c"))
	r.sh(1, undelete+" --write")
	requireRestored()

	backup := r.save(1, "snapshot")
	r.ctl(1, "del shop/ --prefix")
	r.write(1, 20)
	r.do("compact", 1)
	require.Regexp(r.t, `key:"shop/b" +value:"new"`, r.with(1, "PREFIX=shop/b", "requests"))
	r.open(1, "from-snapshot", backup)
	r.sh(1, undelete+" --from $SCRATCH --write")
	r.do("close", 1)
	requireRestored()
	r.ctl(1, "del shop/large")
}

// fullDatabase fills the database, and ends the outage while one member is down.
func (r *runbook) fullDatabase() {
	r.reconfigure("$a quota-backend-bytes: 20000000")
	const put = "head -c 1000000 /dev/zero | etcdctl --endpoints $ME put large"
	r.await(1, "while "+put+"; do :; done; etcdctl --endpoints $ME alarm list | grep NOSPACE")
	r.do("stop", 3)

	r.await(1, r.block("compact"))
	r.fails(2, r.block("compact"), "has been compacted")
	r.fails(3, r.block("defrag"), "Failed to get the status")
	r.do("defrag", 1, 2)
	r.do("disarm", 1)
	r.write(1, 20)

	r.do("start", 3)
	r.requireHashes(1, "$ALL", 1)
	r.do("defrag", 3)
	r.do("disarm", 3)
	r.sh(3, put)
}

func (r *runbook) renew() {
	const served = "openssl s_client -connect ${ME#*//} -cert $ETCDCTL_CERT -key $ETCDCTL_KEY | openssl x509 -serial"
	before := r.sh(1, served)
	r.renewAll()
	require.NotEqual(r.t, before, r.sh(1, served))
}

func (r *runbook) renewAll() {
	for _, n := range allHosts {
		r.with(ownMachine, fmt.Sprintf("NAME=etcd%d IP=10.0.0.%[1]d", n), "sign")
		r.do("certificate", n)
	}
}

// upgrade switches this project's server to etcd 3.4, and etcd 3.4 to this project's server. etcd 3.7 gets a changed
// binary. A program that does not run must not be installed.
func (r *runbook) upgrade() {
	r.fails(1, "head -c 10 /usr/local/bin/etcd >~/etcd\n"+r.block("upgrade"), "/root/etcd")
	r.sh(1, "etcd --version")

	successors := map[server]server{ours: etcd34, etcd34: ours, etcd37: etcd37}
	r.download(successors[r.server])
	r.sh(ownMachine, "echo a newer build >>etcd")
	r.do("send", ownMachine)
	for _, n := range allHosts {
		r.do("upgrade", n)
		r.sh(n, "cmp ~/etcd /usr/local/bin/etcd && find -L /proc/[0-9]*/exe -samefile /usr/local/bin/etcd | grep exe")
		r.await(n, r.block("health"))
		r.write(n, 20)
	}
}
