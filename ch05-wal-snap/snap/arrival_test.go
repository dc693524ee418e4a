package snap

import (
	"bytes"
	"errors"
	"fmt"
	"math"
	"os"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"

	"insideetcd/ch03-etcdraft/raftpb"
	"insideetcd/ch05-wal-snap/fileutil"
	"insideetcd/ch05-wal-snap/sim/simdisk"
	"insideetcd/ch05-wal-snap/wal"
	"insideetcd/ch05-wal-snap/wal/walpb"
)

const (
	dir    = "/member/snap"
	walDir = "/member/wal"
)

// member holds a member's log, snapshots and database on a simulated disk. The database is a text file
// that states the index of the last applied entry.
type member struct {
	t    *testing.T
	disk *simdisk.Disk
	left atomic.Int64 // disk calls left before the power fails, or steady
	log  wal.Config
	wal  *wal.WAL
	snap *Snapshotter
	held *HeldDB
}

// steady is the value of member.left for a disk that never loses power.
const steady = math.MaxInt64

// before is called before every call to the disk.
func (m *member) before(c simdisk.Call) error {
	// The log may prepare its next segment at any moment, so those calls are not counted.
	if strings.HasSuffix(c.Path, "0.tmp") {
		return nil
	}
	if m.left.Add(-1) >= 0 {
		return nil
	}
	m.disk.Stop()
	return simdisk.ErrStopped
}

// lagging returns a member that has entries 1 to 5. The leader no longer has the entries that follow.
func lagging(t *testing.T, seed uint64) *member {
	disk := simdisk.New(seed)
	m := &member{t: t, disk: disk, snap: NewOn(disk, quiet, dir)}
	m.left.Store(steady)
	disk.SetBefore(m.before)
	m.log = wal.Config{Logger: quiet, FS: disk, SegmentBytes: 1 << 16}
	require.NoError(t, fileutil.TouchDirAllIn(disk, dir))
	m.write("db", "database up to 5")
	var err error
	m.wal, err = m.log.Create(walDir, nil)
	require.NoError(t, err)
	for i := uint64(1); i <= 5; i++ {
		require.NoError(t, m.wal.Save(raftpb.HardState{Term: 1, Commit: i}, []raftpb.Entry{{Term: 1, Index: i}}))
	}
	return m
}

func (m *member) write(name, content string) {
	f, err := m.disk.OpenFile(dir+"/"+name, os.O_RDWR|os.O_CREATE, 0o600)
	require.NoError(m.t, err)
	_, err = f.WriteAt([]byte(content), 0)
	require.NoError(m.t, errors.Join(err, f.Sync(), f.Close(), m.disk.SyncDir(dir)))
}

// arrival lists the steps that a member takes when it receives a snapshot from the leader.
var arrival = []struct {
	name string
	do   func(m *member) error
	want reached // the state after being killed at this step and restarted
}{
	{"nothing", func(m *member) error { return nil }, reached{0, 5, 5}},
	{"database saved", func(m *member) error { return m.receive(10) }, reached{0, 5, 5}},
	{"file saved", func(m *member) error { return m.snap.SaveSnap(at(10, 1)) }, reached{0, 5, 5}},
	{"recorded in the log", func(m *member) error {
		return m.wal.SaveSnapshot(walpb.Snapshot{Index: 10, Term: 1})
	}, reached{0, 5, 5}},
	{"commit index saved", func(m *member) error {
		return m.wal.Save(raftpb.HardState{Term: 1, Commit: 10}, nil)
	}, reached{10, 10, 10}},
	{"held", func(m *member) (err error) { m.held, err = m.snap.HoldDB(10); return err }, reached{10, 10, 10}},
	{"older ones released", func(m *member) error { return m.snap.ReleaseSnapDBs(10) }, reached{10, 10, 10}},
	{"installed", func(m *member) error { return m.held.Install("db") }, reached{10, 10, 10}},
}

// reached holds the indexes of a member's snapshot, its database and its last log entry.
type reached struct{ snapshot, database, last uint64 }

func (m *member) receive(index uint64) error {
	_, err := m.snap.SaveDBFrom(strings.NewReader(fmt.Sprint("database up to ", index)), index)
	return err
}

// restart starts the member with what is on the disk.
func (m *member) restart() reached {
	t, s := m.t, NewOn(m.disk, quiet, dir)
	require.NoError(t, s.RemoveLeftovers())
	named, err := m.log.ValidSnapshotEntries(walDir)
	require.NoError(t, err)
	start, err := s.LoadNewestAvailable(named)
	if errors.Is(err, ErrNoSnapshot) {
		start, err = &raftpb.Snapshot{}, nil
	}
	require.NoError(t, err)
	_, err = s.RecoverDB(*start, m.consistentIndex(), "db")
	require.NoError(t, err)
	state, entries := m.read(walpb.Snapshot{Index: start.Metadata.Index, Term: start.Metadata.Term})
	last := start.Metadata.Index + uint64(len(entries))
	require.NoError(t, wal.CheckComplete(last, state.Commit, m.consistentIndex()), "S13: nothing after the end of the log was acknowledged")
	return reached{start.Metadata.Index, m.consistentIndex(), last}
}

func (m *member) read(from walpb.Snapshot) (raftpb.HardState, []raftpb.Entry) {
	state, entries, err := m.readOnce(from)
	if errors.Is(err, wal.ErrTorn) {
		_, err = m.log.Repair(walDir)
		require.NoError(m.t, err)
		state, entries, err = m.readOnce(from)
	}
	require.NoError(m.t, err)
	return state, entries
}

func (m *member) readOnce(from walpb.Snapshot) (raftpb.HardState, []raftpb.Entry, error) {
	w, err := m.log.Open(walDir, from)
	require.NoError(m.t, err)
	_, state, entries, err := w.ReadAll()
	return state, entries, errors.Join(err, w.Close())
}

func (m *member) consistentIndex() (index uint64) {
	b, err := fileutil.ReadFile(m.disk, dir+"/db")
	require.NoError(m.t, err)
	_, err = fmt.Sscanf(string(b), "database up to %d", &index)
	require.NoError(m.t, err)
	return index
}

// A member that is killed between any two steps of installing a snapshot from the leader must restart with
// either the complete old state or the complete new one (etcd #10219). Each step names the state that is
// expected after it. See S13 in final/test/REGRESSIONS.md.
func TestRegression_S13_AMemberThatStopsWhileASnapshotArrives(t *testing.T) {
	for last := range arrival {
		t.Run(arrival[last].name, func(t *testing.T) {
			m := lagging(t, 1)
			for _, s := range arrival[:last+1] {
				require.NoError(t, s.do(m), s.name)
			}
			m.disk.Stop()
			m.wal.Close()
			m.disk.Restart()
			require.Equal(t, arrival[last].want, m.restart(), "S13: stopped after %q", arrival[last].name)
		})
	}
}

// The test cuts the power before each disk call that a member makes while it installs a snapshot. After a
// restart, the member must have either its complete old state or the complete new one. The three numbers of a
// state are the indexes of the snapshot, the database and the last entry. The member begins with entries 1 to 5
// and no snapshot, and receives a snapshot at index 10.
func TestPowerCutBeforeEveryCallWhileASnapshotArrives(t *testing.T) {
	outcomes := map[reached]int{}
	for _, loss := range []simdisk.Loss{simdisk.InOrder, simdisk.AnyOrder} {
		for seed := uint64(1); seed <= 5; seed++ {
			for calls := 0; ; calls++ {
				m := lagging(t, seed)
				done := m.arrive(int64(calls))
				m.disk.PowerCut(loss)
				got := m.restart()
				outcomes[got]++
				if done {
					require.Equal(t, reached{10, 10, 10}, got, "completed steps are kept: seed %d", seed)
					break
				}
				require.Contains(t, []reached{{0, 5, 5}, {10, 10, 10}}, got, "old or new state, complete: seed %d, power cut before call %d", seed, calls)
			}
		}
	}
	require.Len(t, outcomes, 2)
	t.Log("outcomes (snapshot, database, last entry):", outcomes)
}

// arrive runs the steps of arrival, and stops the disk after the given number of calls. It reports
// whether all steps completed.
func (m *member) arrive(calls int64) bool {
	m.left.Store(calls)
	var err error
	for _, s := range arrival {
		if err = s.do(m); err != nil {
			break
		}
	}
	m.left.Store(steady)
	m.disk.Stop()
	m.wal.Close()
	return err == nil
}

// If the disk is full or a sync fails, saving returns an error and removes the partial file.
func TestAFailedTransferLeavesNoFile(t *testing.T) {
	disk := simdisk.New(1)
	s := NewOn(disk, quiet, dir)
	require.NoError(t, fileutil.TouchDirAllIn(disk, dir))
	left := func() (names []string) {
		entries, err := disk.ReadDir(dir)
		require.NoError(t, err)
		for _, e := range entries {
			names = append(names, e.Name())
		}
		return names
	}
	disk.SetCapacity(8192)
	_, err := s.SaveDBFrom(bytes.NewReader(make([]byte, 100_000)), 7)
	require.ErrorIs(t, err, syscall.ENOSPC)
	require.ErrorContains(t, err, DBFileName(7))
	big := at(7, 1)
	big.Data = make([]byte, 100_000)
	err = s.SaveSnap(big)
	require.ErrorIs(t, err, syscall.ENOSPC)
	require.ErrorContains(t, err, FileName(1, 7))
	require.Empty(t, left(), "neither failed save should leave a file")
	require.NoError(t, s.SaveSnap(at(7, 1)), "there is free space again")

	broken := errors.New("I/O error")
	disk.SetBefore(func(c simdisk.Call) error {
		if c.Op == simdisk.Sync {
			return broken
		}
		return nil
	})
	_, err = s.SaveDBFrom(strings.NewReader("database"), 8)
	require.ErrorIs(t, err, broken)
	require.ErrorIs(t, s.SaveSnap(at(8, 1)), broken)
	require.Equal(t, []string{FileName(1, 7)}, left(), "a file that was not synced should not get its final name")
}

// When SaveDBFrom has returned nil, the file survives a power failure at any later moment.
func TestAReceivedDatabaseSurvivesAPowerCut(t *testing.T) {
	for seed := uint64(1); seed <= 10; seed++ {
		m := lagging(t, seed)
		require.NoError(t, m.receive(10))
		m.disk.PowerCut(simdisk.InOrder)
		_, err := NewOn(m.disk, quiet, dir).DBFilePath(10)
		require.NoError(t, err, "a received database survives a power cut: seed %d", seed)
	}
}

// A member installs a snapshot at index 10 without interruption. If the power fails afterward, the member must
// still have the database that came with the snapshot.
func TestAnInstalledDatabaseSurvivesAPowerCut(t *testing.T) {
	for seed := uint64(1); seed <= 10; seed++ {
		m := lagging(t, seed)
		require.True(t, m.arrive(steady), "there was no power failure")
		m.disk.PowerCut(simdisk.InOrder)
		require.EqualValues(t, 10, m.consistentIndex(), "db is the one that was installed: seed %d", seed)
	}
}

// A file that cannot be read because of a disk error may still be intact, so Load must not set it
// aside. Falling back to an older snapshot would require entries that the log no longer has.
func TestADiskErrorDoesNotSetAFileAside(t *testing.T) {
	m := lagging(t, 1)
	for _, index := range []uint64{3, 4} {
		require.NoError(t, m.snap.SaveSnap(at(index, 1)))
	}
	failing := errors.New("I/O error")
	m.disk.SetBefore(func(c simdisk.Call) error {
		if c.Op == simdisk.Open && strings.HasSuffix(c.Path, FileName(1, 4)) {
			return failing
		}
		return nil
	})
	_, err := m.snap.Load()
	require.ErrorIs(t, err, failing)
	m.disk.SetBefore(nil)
	got, err := m.snap.Load()
	require.NoError(t, err)
	require.EqualValues(t, 4, got.Metadata.Index, "the file should not have been renamed")
}
