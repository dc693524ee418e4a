package wal_test

import (
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"

	"insideetcd/ch03-etcdraft/raftpb"
	"insideetcd/ch05-wal-snap/fileutil"
	"insideetcd/ch05-wal-snap/sim/simdisk"
	"insideetcd/ch05-wal-snap/wal"
	"insideetcd/ch05-wal-snap/wal/walpb"
)

// exampleLog creates a log on an in-memory disk, with segments of only 400 bytes.
func exampleLog() (wal.Config, *wal.WAL) {
	c := wal.Config{FS: simdisk.New(1), Logger: slog.New(slog.DiscardHandler), SegmentBytes: 400}
	w, err := c.Create("wal", []byte("me"))
	must(err)
	return c, w
}

func must(err error) {
	if err != nil {
		panic(err)
	}
}

// save saves the entries with indexes from through to, one at a time.
func save(w *wal.WAL, term, commit, from, to uint64) {
	for i := from; i <= to; i++ {
		entry := raftpb.Entry{Index: i, Term: term, Data: []byte("put")}
		must(w.Save(raftpb.HardState{Term: term, Commit: commit}, []raftpb.Entry{entry}))
	}
}

// names prints the names of the segments.
func names(c wal.Config) {
	entries, err := c.FS.ReadDir("wal")
	must(err)
	for _, e := range entries {
		if filepath.Ext(e.Name()) == ".wal" {
			fmt.Println(e.Name())
		}
	}
}

// A member creates a log, saves a Ready in it, and finds the Ready again after a restart.
func Example() {
	dir, err := os.MkdirTemp("", "wal")
	must(err)
	defer os.RemoveAll(dir)

	w, err := wal.Create(nil, dir, []byte("member 1"))
	must(err)
	must(w.Save(raftpb.HardState{Term: 1, Vote: 1}, []raftpb.Entry{{Index: 1, Term: 1, Data: []byte("put a")}}))
	must(w.Close())

	w, err = wal.Open(nil, dir, walpb.Snapshot{}) // from the beginning
	must(err)
	defer w.Close()
	metadata, state, entries, err := w.ReadAll() // from here on, Save may be called again
	must(err)
	fmt.Printf("%s: term %d, entry %d: %s\n", metadata, state.Term, entries[0].Index, entries[0].Data)
	// Output: member 1: term 1, entry 1: put a
}

// This example shows a complete restart after a crash has torn the last record.
func ExampleRepair() {
	dir, err := os.MkdirTemp("", "wal")
	must(err)
	defer os.RemoveAll(dir)
	c := wal.Config{Logger: slog.New(slog.DiscardHandler)}

	w, err := c.Create(dir, []byte("member 1"))
	must(err)
	must(w.Save(raftpb.HardState{Term: 1, Commit: 1}, []raftpb.Entry{{Index: 1, Term: 1, Data: []byte("put a")}}))
	must(w.Save(raftpb.HardState{}, []raftpb.Entry{{Index: 2, Term: 1, Data: []byte("put b")}}))
	must(w.Close())

	// Simulate the crash by cutting the last record in half.
	var last wal.Location
	must(c.Scan(dir, func(at wal.Location, _ walpb.Record) error {
		last = at
		return nil
	}))
	must(os.Truncate(last.File, last.Offset+last.Bytes/2))

	// Restart from the newest valid snapshot, which here is the beginning of the log.
	snaps, err := c.ValidSnapshotEntries(dir)
	must(err)
	start := snaps[len(snaps)-1]

	w, err = c.Open(dir, start)
	must(err)
	_, state, entries, err := w.ReadAll()
	if errors.Is(err, wal.ErrTorn) {
		must(w.Close())
		fmt.Println("repaired a torn record:", wal.Repair(c.Logger, dir))

		w, err = c.Open(dir, start)
		must(err)
		_, state, entries, err = w.ReadAll()
	}
	must(err)
	defer w.Close()

	lastIndex := start.Index + uint64(len(entries))
	must(wal.CheckComplete(lastIndex, state.Commit, 0))
	fmt.Println("the log ends at entry", lastIndex)
	// Output:
	// repaired a torn record: true
	// the log ends at entry 1
}

// Verify can check a log while its writer has it open.
func ExampleVerify() {
	dir, err := os.MkdirTemp("", "wal")
	must(err)
	defer os.RemoveAll(dir)
	w, err := wal.Create(nil, dir, nil)
	must(err)
	defer w.Close()
	save(w, 1, 0, 1, 3)

	fmt.Println(wal.Verify(nil, dir, walpb.Snapshot{}))
	fmt.Println(wal.Verify(nil, dir, walpb.Snapshot{Index: 2, Term: 1}))
	// Output:
	// <nil>
	// wal: snapshot not found: index 2, term 1
}

// Save does not sync a change to the commit index alone. Sync makes that change survive a power failure too.
func ExampleWAL_Sync() {
	c, w := exampleLog()
	save(w, 1, 0, 1, 1)
	must(w.Save(raftpb.HardState{Term: 1, Commit: 1}, nil))
	must(w.Sync())

	disk := c.FS.(*simdisk.Disk)
	disk.Stop()
	_ = w.Close() // fails, because the disk has stopped
	disk.PowerCut(simdisk.InOrder)

	w, err := c.Open("wal", walpb.Snapshot{})
	must(err)
	defer w.Close()
	_, state, _, err := w.ReadAll()
	must(err)
	fmt.Println("commit", state.Commit)
	// Output: commit 1
}

// A segment is named after its position in the sequence and the first entry that it may contain
// (book §5.1.2). Reading from a snapshot requires the newest segment that begins at or before the
// snapshot's index, and all later segments.
func ExampleWAL_segments() {
	c, w := exampleLog()
	save(w, 1, 9, 1, 9)
	must(w.SaveSnapshot(walpb.Snapshot{Index: 9, Term: 1}))
	save(w, 1, 9, 10, 18)
	must(w.Close())
	names(c)

	oldest := "wal/0000000000000000-0000000000000000.wal"
	must(c.FS.Remove(oldest)) // as purging would
	w, err := c.Open("wal", walpb.Snapshot{Index: 9, Term: 1})
	must(err)
	_, _, entries, err := w.ReadAll()
	must(err)
	fmt.Printf("from the snapshot at 9: entries %d to %d\n", entries[0].Index, entries[len(entries)-1].Index)
	must(w.Close())
	_, err = c.Open("wal", walpb.Snapshot{})
	fmt.Println("from the beginning:", err)
	// Output:
	// 0000000000000000-0000000000000000.wal
	// 0000000000000001-0000000000000007.wal
	// 0000000000000002-000000000000000d.wal
	// 0000000000000003-0000000000000013.wal
	// from the snapshot at 9: entries 10 to 18
	// from the beginning: wal: file not found: wal begins at index 7, but index 0 is needed
}

// An entry overwrites any earlier entry with the same index, and all entries after that one (book §5.1.3).
// The example prints each entry as term/index.
func ExampleWAL_ReadAll() {
	c, w := exampleLog()
	save(w, 1, 0, 1, 4)
	save(w, 2, 1, 2, 3) // another leader
	must(w.Close())
	w, err := c.Open("wal", walpb.Snapshot{})
	must(err)
	_, state, entries, err := w.ReadAll()
	must(err)
	for _, e := range entries {
		fmt.Printf("%d/%d ", e.Term, e.Index)
	}
	fmt.Printf("term %d, commit %d\n", state.Term, state.Commit)
	must(w.Close())
	// Output:
	// 1/1 2/2 2/3 term 2, commit 1
}

// After a snapshot, the segments that it covers can be purged, except for the newest one that
// begins below the snapshot's index (book §5.1.5).
func ExampleWAL_ReleaseLockTo() {
	c, w := exampleLog()
	save(w, 1, 29, 1, 30)
	must(w.SaveSnapshot(walpb.Snapshot{Index: 25, Term: 1}))
	removed, err := fileutil.PurgeOnce(c.FS, "wal", ".wal", 1)
	must(err)
	fmt.Println("before:", len(removed), "removed")
	must(w.ReleaseLockTo(25))
	removed, err = fileutil.PurgeOnce(c.FS, "wal", ".wal", 1)
	must(err)
	fmt.Println("after:", len(removed), "removed; left:")
	names(c)
	must(w.Close())
	// Output:
	// before: 0 removed
	// after: 3 removed; left:
	// 0000000000000003-0000000000000013.wal
	// 0000000000000004-0000000000000019.wal
	// 0000000000000005-000000000000001f.wal
}
