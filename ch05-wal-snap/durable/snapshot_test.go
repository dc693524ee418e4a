package durable

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"insideetcd/ch03-etcdraft/raftpb"
	"insideetcd/ch05-wal-snap/sim/simdisk"
	"insideetcd/ch05-wal-snap/snap"
)

// at returns a snapshot with the given term and index.
func at(term, index uint64) raftpb.Snapshot {
	return raftpb.Snapshot{Data: []byte("pairs"), Metadata: raftpb.SnapshotMetadata{Index: index, Term: term}}
}

// snapshots returns the names of the snapshot files, oldest first.
func (d *disk) snapshots() (names []string) {
	paths, err := filepath.Glob(filepath.Join(d.log.SnapDir(), "*.snap"))
	require.NoError(d, err)
	for _, p := range paths {
		names = append(names, filepath.Base(p))
	}
	return names
}

// A member writes its own snapshot while it saves entries. A restart ignores the snapshot's file until
// RecordSnapshot has recorded it in the log, and the entries that were saved in between are kept.
func TestSavesContinueWhileASnapshotIsWritten(t *testing.T) {
	d := newDisk(t)
	d.save(2, 3, 1, 2, 3) // Save term 2, commit index 3, and entries 1 to 3.

	// The snapshot has term 2 and index 3.
	_, err := d.log.SaveSnapshotFile(at(2, 3))
	require.NoError(t, err)
	d.save(2, 4, 4)
	found := d.restart()
	require.Zero(t, found.Snapshot.Metadata.Index, "D1: the log does not record the snapshot yet")
	require.Len(t, found.Entries, 4)

	file, err := d.log.SaveSnapshotFile(at(2, 3))
	require.NoError(t, err)
	d.save(2, 5, 5)
	require.NoError(t, d.log.RecordSnapshot(file))
	found = d.restart()
	require.EqualValues(t, 3, found.Snapshot.Metadata.Index)
	require.Len(t, found.Entries, 2) // Entries 4 and 5 follow the snapshot.
}

// While a member is still writing the file of its own snapshot, a snapshot arrives from the leader. The
// member's own snapshot is therefore recorded between the record of the leader's snapshot and the HardState
// that commits it. The test cuts the power at each later disk call. The log must always be readable
// afterward, and must start from the leader's snapshot if the last Save succeeded.
func TestALateSnapshotRecordDoesNotHideANewerSnapshot(t *testing.T) {
	for calls := range 12 {
		for seed := range uint64(20) {
			disk := simdisk.New(seed)
			cfg := Config{Logger: quiet, FS: disk, Dir: "/member", SegmentBytes: 1 << 16}
			l, _, err := start(cfg)
			require.NoError(t, err)
			oldEntries := []raftpb.Entry{{Term: 2, Index: 1}, {Term: 2, Index: 2}, {Term: 2, Index: 3}}
			require.NoError(t, l.Save(raftpb.HardState{Term: 2, Commit: 3}, oldEntries))
			own, err := l.SaveSnapshotFile(at(2, 3))
			require.NoError(t, err)
			require.NoError(t, l.SaveSnapshot(at(5, 100)))
			require.NoError(t, l.RecordSnapshot(own))
			left := calls
			disk.SetBefore(func(simdisk.Call) error {
				left--
				if left < 0 {
					disk.Stop()
					return simdisk.ErrStopped
				}
				return nil
			})
			newEntries := []raftpb.Entry{{Term: 5, Index: 101, Data: make([]byte, 9000)}}
			err = l.Save(raftpb.HardState{Term: 5, Commit: 101}, newEntries)
			disk.Stop()
			l.Close()
			disk.SetBefore(nil)
			disk.PowerCut(simdisk.InOrder)
			l, found, loadErr := start(cfg)
			require.NoError(t, loadErr, "D3: the log can be read; power failed before call %d, seed %d", calls, seed)
			if err == nil {
				require.EqualValues(t, 100, found.Snapshot.Metadata.Index)
				require.Len(t, found.Entries, 1)
			}
			require.NoError(t, l.Close())
		}
	}
}

func TestOldSnapshotsArePurged(t *testing.T) {
	d := newDiskOn(t, nil, 2) // A purge keeps two snapshots.
	for i := uint64(1); i <= 5; i++ {
		d.save(2, i, i) // Save and commit entry i in term 2.
		d.saveSnapshot(2, i)
	}
	require.Len(t, d.snapshots(), 5, "a save does not wait for a purge")
	require.NoError(t, d.log.Purge())
	require.Equal(t, []string{snap.FileName(2, 4), snap.FileName(2, 5)}, d.snapshots(),
		"old snapshots are purged, and the newest stay")
}

// A restart needs the newest valid snapshot, which is the one at index 2. The purge must keep it and all newer
// ones (invariant D4 of Log). The snapshot at index 3 is not valid because the log has not recorded it, and
// the one at index 100 is not valid until it is committed.
func TestThePurgeKeepsTheValidSnapshot(t *testing.T) {
	d := newDiskOn(t, nil, 1) // A purge normally keeps only one snapshot.
	for i := uint64(1); i <= 2; i++ {
		d.save(2, i, i) // Save and commit entry i in term 2.
		d.saveSnapshot(2, i)
	}
	_, err := d.log.SaveSnapshotFile(at(2, 3))
	require.NoError(t, err)
	d.saveSnapshot(5, 100)
	require.NoError(t, d.log.Purge())
	require.Equal(t, []string{snap.FileName(2, 2), snap.FileName(2, 3), snap.FileName(5, 100)}, d.snapshots(), "D4")
	require.EqualValues(t, 2, d.restart().Snapshot.Metadata.Index, "D4: a restart needs the snapshot at index 2")
	d.saveSnapshot(5, 100)
	d.save(5, 100) // This commits index 100.
	require.NoError(t, d.log.Purge())
	require.Equal(t, []string{snap.FileName(5, 100)}, d.snapshots())
}

// Databases at indexes 100 and 200 have been received, but their snapshots have not been saved yet. The purge
// must keep the first database until the snapshot at 200 is committed. HoldDB succeeds only if the database
// still exists.
func TestThePurgeKeepsNewerDatabases(t *testing.T) {
	d := newDiskOn(t, nil, 1) // A purge keeps one snapshot.
	d.save(2, 1, 1)           // Save and commit entry 1 in term 2.
	d.saveSnapshot(2, 1)
	for _, index := range []uint64{100, 200} {
		_, err := d.log.SaveDBFrom(strings.NewReader("a database"), index)
		require.NoError(t, err)
	}
	require.NoError(t, d.log.Purge())
	first, err := d.log.HoldDB(100)
	require.NoError(t, err)
	require.NoError(t, first.Close())

	d.saveSnapshot(5, 200)
	d.save(5, 200) // This commits index 200.
	require.NoError(t, d.log.Purge())
	_, err = d.log.HoldDB(100)
	require.ErrorIs(t, err, snap.ErrNoDBSnapshot,
		"the first database is obsolete, because a restart would use the second")
}

// Each round saves a snapshot, and the previous one must stay until PurgeInterval has passed. At the end, the
// test removes the directory to check that KeepPurged returns the error of a failed purge.
func TestThePurgeRunsEveryThirtySeconds(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		d := newDiskOn(t, nil, 1) // A purge keeps one snapshot.
		ended := make(chan error)
		go func() { ended <- d.log.KeepPurged(t.Context()) }()
		for i := uint64(1); i <= 3; i++ {
			d.save(2, i, i) // Save and commit entry i in term 2.
			d.saveSnapshot(2, i)
			synctest.Wait()

			// There are now two snapshots, except in the first round.
			require.Len(t, d.snapshots(), min(int(i), 2), fmt.Sprint("snapshot ", i))
			synctest.Sleep(PurgeInterval - time.Second)
			require.Len(t, d.snapshots(), min(int(i), 2), "the purge should not have run yet")
			synctest.Sleep(time.Second)
			require.Len(t, d.snapshots(), 1)
		}

		require.NoError(t, os.RemoveAll(d.log.SnapDir()))
		require.ErrorIs(t, <-ended, os.ErrNotExist, "a failed purge ends the loop")
	})
}

// Calling Save concurrently is a bug in the caller. It must panic even while the first call is waiting for a
// slow disk. SaveSnapshotFile and Prepare, however, may run during a Save.
func TestConcurrentSavesPanic(t *testing.T) {
	disk := simdisk.New(1)
	l, _, err := start(Config{Logger: quiet, FS: disk, Dir: "/member", SegmentBytes: 1 << 16})
	require.NoError(t, err)
	begun, resume, saved := make(chan bool), make(chan bool), make(chan error)
	disk.SetBefore(func(c simdisk.Call) error {
		if c.Op == simdisk.Datasync {
			begun <- true
			<-resume
		}
		return nil
	})
	save := func() error { return l.Save(raftpb.HardState{Term: 1}, []raftpb.Entry{{Term: 1, Index: 1}}) }
	go func() { saved <- save() }()
	<-begun
	require.Panics(t, func() { save() })
	_, err = l.SaveSnapshotFile(at(1, 1))
	require.NoError(t, err, "the file of a snapshot may be written during a save")
	require.NoError(t, l.Prepare(), "the next segment may be prepared during a save")
	close(resume)
	require.NoError(t, <-saved)
	disk.SetBefore(nil)
	require.NoError(t, l.Close())
}
