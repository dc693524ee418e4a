package durable

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"insideetcd/ch03-etcdraft/raftpb"
	"insideetcd/ch05-wal-snap/sim/simdisk"
)

// A single Ready contains a snapshot from the leader and the entries that follow it. The test cuts the power
// at every step of saving it. Afterward the log must be readable, and must be either the old log or a prefix
// of the new one. etcd 3.4 writes the entries before the HardState that makes the snapshot valid. If it
// crashes between the two, its log has a gap and the member does not start. D1 and D3 are invariants of Log.
func TestACrashDuringASnapshotSaveLeavesAReadableLog(t *testing.T) {
	received := raftpb.Snapshot{Data: []byte("pairs"), Metadata: raftpb.SnapshotMetadata{Index: 100, Term: 5}}
	var newEntries []raftpb.Entry
	for i := uint64(101); i <= 103; i++ {
		newEntries = append(newEntries, raftpb.Entry{Term: 5, Index: i, Data: make([]byte, 300)})
	}
	outcomes := map[string]int{}
	for calls := range 12 {
		for seed := range uint64(40) {
			disk := simdisk.New(seed)
			load := func() (*Log, Found) {
				l, found, err := start(Config{Logger: quiet, FS: disk, Dir: "/member", SegmentBytes: 1 << 16})
				require.NoError(t, err, "D3: the log can be read; power failed before call %d, seed %d", calls, seed)
				return l, found
			}
			l, _ := load()
			oldEntries := []raftpb.Entry{{Term: 2, Index: 1}, {Term: 2, Index: 2}, {Term: 2, Index: 3}}
			require.NoError(t, l.Save(raftpb.HardState{Term: 2, Commit: 2}, oldEntries))
			left := calls
			disk.SetBefore(func(c simdisk.Call) error {
				switch c.Op {
				case simdisk.Write, simdisk.Sync, simdisk.Datasync, simdisk.Rename, simdisk.SyncDir:
					left--
					if left < 0 {
						disk.Stop()
						return simdisk.ErrStopped
					}
				}
				return nil
			})
			saved := l.SaveSnapshot(received) == nil &&
				l.Save(raftpb.HardState{Term: 5, Commit: 102}, newEntries) == nil
			disk.Stop()
			l.Close()
			disk.SetBefore(nil)
			disk.PowerCut(simdisk.InOrder)
			l, found := load()
			require.NoError(t, l.Close())
			outcome := fmt.Sprintf("snapshot %d, %d entries", found.Snapshot.Metadata.Index, len(found.Entries))
			if saved {
				require.Equal(t, "snapshot 100, 3 entries", outcome, "D1: a successful save should survive")
			}
			require.Regexp(t, `^snapshot (0, 3|100, [0-3]) entries$`, outcome,
				"the log must be the old one or a prefix of the new one")
			outcomes[outcome]++
		}
	}
	t.Log(outcomes)

	// The first outcome is the old log, which has no snapshot. The others are prefixes of the new log.
	for _, outcome := range []string{
		"snapshot 0, 3 entries", "snapshot 100, 0 entries", "snapshot 100, 1 entries", "snapshot 100, 3 entries",
	} {
		require.NotZero(t, outcomes[outcome], "no power cut led to %s: %v", outcome, outcomes)
	}
}
