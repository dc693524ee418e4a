package wal

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"insideetcd/ch01-intro/support/testenv"
	"insideetcd/ch03-etcdraft/raftpb"
	"insideetcd/ch05-wal-snap/fileutil"
	"insideetcd/ch05-wal-snap/sim/simdisk"
	"insideetcd/ch05-wal-snap/wal/walpb"
)

// savedState is what a log has acknowledged.
type savedState struct {
	created bool
	ents    []raftpb.Entry // acknowledged
	state   raftpb.HardState
	snaps   []walpb.Snapshot
}

// runLog does what a member does with a log: it creates it, then saves entries, votes and
// snapshots over several segments, until the power fails or everything is done.
func runLog(disk fileutil.FS) (saved savedState) {
	w, err := on(disk, 2048).Create(testDir, member)
	if err != nil {
		return saved
	}
	defer w.Close()
	saved.created = true
	for i := uint64(1); i <= 6; i++ {
		st, ents := state(i, i%3+1, i-1), []raftpb.Entry{bigEntry(i, i, 900), entry(i+1, i)}
		if w.Save(st, ents) != nil {
			return saved
		}
		saved.ents = append(saved.ents[:i-1], ents...)
		saved.state = st
		if s := (walpb.Snapshot{Index: i - 1, Term: i}); i%2 == 0 {
			if w.SaveSnapshot(s) != nil {
				return saved
			}
			saved.snaps = append(saved.snaps, s)
		}
	}
	return saved
}

// check compares what a member finds after the crash with what was acknowledged. If refusalAllowed is true and the
// log does not open, check first truncates the log where the error says, as the server advises an operator to do.
func (saved savedState) check(t *testing.T, where Config, refusalAllowed bool) (outcome string) {
	if !hasLog(where, testDir) {
		require.False(t, saved.created, "a log that was created is gone")
		w, err := where.Create(testDir, member)
		require.NoError(t, err, "creating again")
		require.NoError(t, w.Close())
		return "created again"
	}
	c, repaired, err := startOn(where, testDir)
	outcome = "opened"
	if repaired.Repaired {
		outcome = "repaired"
	}
	var damage *DamageError
	if refusalAllowed && errors.As(err, &damage) {
		outcome = "truncated by hand"
		truncateAt(t, where, damage)
		c, _, err = startOn(where, testDir)
	}
	require.NoError(t, err)

	require.Equal(t, member, c.metadata)
	require.GreaterOrEqual(t, len(c.ents), len(saved.ents))
	for i, e := range saved.ents {
		// A later, unacknowledged entry may have replaced the last one (Raft §5.3).
		if c.ents[i].Term == e.Term {
			require.Equal(t, e, c.ents[i])
		} else {
			require.Greater(t, c.ents[i].Term, e.Term,
				"entry %d must not be replaced by one from an older term", e.Index)
		}
	}
	require.GreaterOrEqual(t, c.state.Term, saved.state.Term, "the term must not decrease")
	if c.state.Term == saved.state.Term {
		require.Equal(t, saved.state.Vote, c.state.Vote, "the vote must survive the crash")
	}
	snaps, err := where.ValidSnapshotEntries(testDir)
	require.NoError(t, err)
	for _, s := range saved.snaps {
		require.Contains(t, snaps, s)
	}
	return outcome
}

// truncateAt removes a damaged record and everything after it.
func truncateAt(t *testing.T, where Config, damage *DamageError) {
	require.True(t, damage.InTail, "a power cut cannot reach any other part of the log: %v", damage)
	f, err := where.FS.OpenFile(damage.File, os.O_RDWR, 0)
	require.NoError(t, err)
	require.NoError(t, errors.Join(f.Truncate(damage.Offset), f.Close()))
}

// The test cuts the power before each disk call that a log makes during Create, Save and cut. Unsynced
// sectors reach the disk in order. After the restart, the log must open and contain everything that was
// acknowledged.
func TestPowerCutBeforeEveryCall(t *testing.T) {
	everyCall(t, simdisk.InOrder)
}

// This test is like TestPowerCutBeforeEveryCall, but any subset of the unsynced sectors may survive.
func TestPowerCutWithSectorsInAnyOrder(t *testing.T) {
	testenv.Long(t)
	everyCall(t, simdisk.WholeSectors)
}

// This disk may also write only a part of a sector, which the log does not expect. The log may then refuse to
// open, but truncating it where the error says must keep everything that was acknowledged.
func TestPowerCutWithPartlyWrittenSectors(t *testing.T) {
	testenv.Long(t)
	outcomes := everyCall(t, simdisk.AnyOrder)
	require.NotZero(t, outcomes["truncated by hand"], "the log always opened: the test does not cover the advice")
}

// everyCall cuts the power before each disk call of runLog in turn, and checks what a restart finds. It
// returns how often each outcome occurred.
func everyCall(t *testing.T, loss simdisk.Loss) map[string]int {
	whole := steadyDisk()
	runLog(whole)
	require.Greater(t, whole.count(simdisk.Rename), 3, "the log has several segments")
	outcomes := map[string]int{}
	for calls := range len(whole.calls) + 1 {
		for seed := range uint64(16) {
			disk := newTestDisk(seed<<32|uint64(calls), calls)
			saved := runLog(disk)
			disk.Stop()
			disk.callsLeft = -1
			disk.PowerCut(loss)
			ok := t.Run(fmt.Sprintf("call %d seed %d", calls, seed), func(t *testing.T) {
				outcomes[saved.check(t, on(disk, 4096), loss == simdisk.AnyOrder)]++
			})
			if !ok {
				t.Fatalf("power cut before call %d of %v", calls, whole.calls[:min(calls+1, len(whole.calls))])
			}
		}
	}
	t.Log("outcomes:", outcomes)
	for _, o := range []string{"created again", "opened", "repaired"} {
		require.NotZero(t, outcomes[o], "no power cut led to %q: the test does not cover it", o)
	}
	return outcomes
}

// If Create is interrupted in a directory that already exists, it must not leave an incomplete log
// there.
func TestPowerCutWhileCreatingInAnExistingDirectory(t *testing.T) {
	for calls := 0; ; calls++ {
		created := false
		for seed := range uint64(16) {
			disk := newTestDisk(seed, -1) // The disk stops after callsLeft calls; -1 means never.
			require.NoError(t, disk.MkdirAll(testDir))
			require.NoError(t, disk.SyncDir(filepath.Dir(testDir)))
			disk.callsLeft = calls
			w, err := on(disk, 2048).Create(testDir, member)
			created = err == nil
			if created {
				w.Close()
			}
			disk.Stop()
			disk.callsLeft = -1
			disk.PowerCut(simdisk.AnyOrder)

			// Either there is no log and Create has not reported success, or the log opens. The argument false
			// means that refusing to open it is not acceptable.
			savedState{created: created}.check(t, on(disk, 2048), false)
		}
		if created {
			require.Greater(t, calls, 4,
				"Create should need at least a write, a sync, a rename, another sync and an open")
			return
		}
	}
}

// A log is lost if one of the directories above it is lost, so those that were created for it are
// synced too.
func TestParentDirectoriesSurviveAPowerCut(t *testing.T) {
	for seed := range uint64(16) {
		disk := newTestDisk(seed, -1) // With -1, the disk never stops by itself.
		dir := filepath.Join(testDir, "of", "its", "own")
		w, err := on(disk, 2048).Create(dir, member)
		require.NoError(t, err)
		require.NoError(t, w.Save(state(1, 1, 1), []raftpb.Entry{entry(1, 1)}))
		require.NoError(t, w.Close())
		disk.Stop()
		disk.PowerCut(simdisk.AnyOrder)
		require.True(t, hasLog(on(disk, 2048), dir), "seed %d: a log that was created is gone", seed)
	}
}

// A process is killed before each of its disk calls, and the next process reads the log. Then the power fails,
// before or after that process's first Save. Everything that the second process read must still be there
// (invariant 5 of WAL).
func TestWhatWasReadAfterAKillSurvivesAPowerCut(t *testing.T) {
	whole := steadyDisk()
	runLog(whole)
	for calls := range len(whole.calls) + 1 {
		for seed := range uint64(8) {
			disk := newTestDisk(seed<<32|uint64(calls), calls)
			runLog(disk)
			disk.Stop()
			disk.callsLeft = -1 // From now on, the disk allows any number of calls.
			disk.Restart()
			where := on(disk, 2048)
			if !hasLog(where, testDir) {
				continue
			}
			killed := fmt.Sprintf("invariant 5: killed before call %d of %v, seed %d", calls, whole.calls, seed)
			w, err := where.Open(testDir, walpb.Snapshot{})
			require.NoError(t, err, killed)
			read, err := readAll(w)
			require.NoError(t, err, killed)
			if seed%2 == 0 {
				next := entry(uint64(len(read.ents)+1), 9)
				require.NoError(t, w.Save(raftpb.HardState{}, []raftpb.Entry{next}), killed)
				read.ents = append(read.ents, next)
			}
			disk.Stop()
			w.Close()
			disk.PowerCut(simdisk.InOrder)
			again, err := reopenOn(where, testDir)
			require.NoError(t, err, killed)
			require.Equal(t, read, again, killed)
		}
	}
}

// Create removes the files that an interrupted Create has left behind.
func TestTheLeftoverOfAnInterruptedCreateIsRemoved(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "wal")
	require.NoError(t, os.MkdirAll(dir+".tmp", 0o700))
	for _, name := range []segmentName{{}, {seq: 7, index: 7}} {
		require.NoError(t, os.WriteFile(filepath.Join(dir+".tmp", name.String()), []byte("half a segment"), 0o600))
	}
	require.False(t, hasLog(plain, dir))
	w, err := Create(quiet, dir, member)
	require.NoError(t, err)
	require.NoError(t, w.Close())
	require.NoDirExists(t, dir+".tmp")
	_, err = reopen(dir)
	require.NoError(t, err)
}

// Create fails at its last step, when it opens the new log. It must then rename the directory to wal.broken
// with a timestamp, so that the next start does not find the log.
func TestLogThatCannotBeOpenedAfterCreationIsSetAside(t *testing.T) {
	disk := steadyDisk()
	disk.fail = map[simdisk.Op]error{simdisk.Open: errors.New("no")}
	_, err := on(disk, 4096).Create(testDir, member)
	require.ErrorContains(t, err, "no")
	names, err := disk.ReadDir(filepath.Dir(testDir))
	require.NoError(t, err)
	require.Len(t, names, 1)
	require.Regexp(t, `^wal\.broken\.\d{8}\.\d{6}\.\d{6}$`, names[0].Name())
}

// A file must be synced right before it is renamed, and its directory right afterward. A full segment must
// likewise be synced right after it is truncated. The test also checks the exact order of the disk calls in
// Create.
func TestNamesAreSyncedBeforeAnythingDependsOnThem(t *testing.T) {
	disk := steadyDisk()
	runLog(disk)
	ops := disk.ops()
	for i, op := range ops {
		if op == simdisk.Rename {
			require.Contains(t, []simdisk.Op{simdisk.Sync, simdisk.SyncDir}, ops[i-1],
				"a file should be synced before it is renamed")
			require.Equal(t, simdisk.SyncDir, ops[i+1], "the directory should be synced right after a rename")
		}
		if op == simdisk.Truncate {
			require.Equal(t, simdisk.Sync, ops[i+1], "a full segment should be synced right after it is truncated")
		}
	}
	createOps := []simdisk.Op{
		simdisk.Create, simdisk.Write, simdisk.Sync, simdisk.SyncDir, simdisk.Rename, simdisk.SyncDir, simdisk.Open,
	}
	require.Equal(t, createOps, ops[:7])
	require.True(t, slices.Contains(ops, simdisk.Truncate))
}

// tornLog creates a log whose last record is torn. It returns the path and content of its segment.
func tornLog(t *testing.T, disk *testDisk) (path string, before []byte) {
	w, err := on(disk, 4096).Create(testDir, member)
	require.NoError(t, err)
	require.NoError(t, w.Save(state(1, 1, 0), []raftpb.Entry{entry(1, 1)}))
	require.NoError(t, w.Save(raftpb.HardState{}, []raftpb.Entry{bigEntry(2, 1, 900)}))
	require.NoError(t, w.Close())
	var last Location
	require.NoError(t, on(disk, 4096).Scan(testDir, func(l Location, _ walpb.Record) error { last = l; return nil }))
	f, err := disk.OpenFile(last.File, os.O_RDWR, 0)
	require.NoError(t, err)
	_, err = f.WriteAt(make([]byte, 500), last.Offset+last.Bytes-500)
	require.NoError(t, errors.Join(err, f.Sync(), f.Close()))
	before, err = fileutil.ReadFile(disk, last.File)
	require.NoError(t, err)
	return last.File, before
}

// The log holds entry 1 and a torn entry 2. The test cuts the power before each disk call of Repair, and after
// the last one. Whenever the segment has been truncated, the backup copy must hold its old content. Once Repair
// has returned, both the copy and the truncation must survive. In every case, the next start must find entry 1
// and extend the segment to its full 4,096 bytes again.
func TestPowerCutDuringRepairLeavesACopyOrTheOriginal(t *testing.T) {
	for calls := 0; ; calls++ {
		done := false
		for seed := range uint64(20) {
			disk := newTestDisk(seed, -1) // The disk stops after callsLeft calls; -1 means never.
			path, before := tornLog(t, disk)
			disk.callsLeft = calls
			report, err := on(disk, 4096).Repair(testDir)
			done = err == nil
			disk.Stop()
			disk.callsLeft = -1
			disk.PowerCut(simdisk.InOrder)

			when := fmt.Sprintf("power cut before call %d, seed %d", calls, seed)
			now, err := fileutil.ReadFile(disk, path)
			require.NoError(t, err, when)
			if done {
				require.EqualValues(t, report.Offset, len(now), "what was cut off stays cut off: %s", when)
			}
			if len(now) != len(before) {
				kept, err := fileutil.ReadFile(disk, path+".broken")
				require.NoError(t, err, when)
				require.Equal(t, before, kept, when)
			}
			c, _, err := startOn(on(disk, 4096), testDir)
			require.NoError(t, err, when)
			require.Equal(t, []uint64{1}, indexes(c.ents), when)
			again, err := fileutil.ReadFile(disk, path)
			require.NoError(t, err, when)
			require.Len(t, again, 4096, "invariant 3: the segment ends in zeros again: %s", when)
		}
		if done {
			require.Greater(t, calls, 5,
				"Repair should need at least a copy, a sync, a rename, a truncation and another sync")
			return
		}
	}
}
