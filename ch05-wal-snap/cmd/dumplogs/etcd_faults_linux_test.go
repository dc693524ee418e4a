package main

import (
	"bytes"
	"hash/crc32"
	"math/bits"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch03-etcdraft/raftpb"
	"insideetcd/ch05-wal-snap/snap"
	"insideetcd/ch05-wal-snap/snap/snappb"
	"insideetcd/ch05-wal-snap/wal"
	"insideetcd/ch05-wal-snap/wal/walpb"
)

// These tests demonstrate bugs in Debian's etcd that this chapter's REFERENCE.md lists. Each test lets
// etcd and this project read the same files. If a test fails, the installed etcd no longer has that
// bug.

// etcdFiles holds the contents of etcd's member directory, up to its newest snapshot.
type etcdFiles struct {
	dir      string
	metadata []byte
	ents     []raftpb.Entry // up to the snapshot
	state    raftpb.HardState
	snapshot *raftpb.Snapshot
}

func runEtcdUntilSnapshot(t *testing.T) etcdFiles {
	w := etcdFiles{dir: filepath.Join(t.TempDir(), "data")}
	e := startEtcd(t, w.dir, "--snapshot-count", "15")
	for i := range 3 {
		e.round(i)
	}
	e.waitForSnapshots(1)
	e.Kill()
	named, err := wal.ValidSnapshotEntries(quiet, w.walDir())
	require.NoError(t, err)
	w.snapshot, err = snap.New(quiet, w.snapDir()).LoadNewestAvailable(named)
	require.NoError(t, err)
	w.metadata, w.state, w.ents = readLog(t, w.walDir(), walpb.Snapshot{})
	w.ents = w.ents[:w.snapshot.Metadata.Index]
	return w
}

func (w etcdFiles) walDir() string  { return filepath.Join(w.dir, "member", "wal") }
func (w etcdFiles) snapDir() string { return filepath.Join(w.dir, "member", "snap") }
func (w etcdFiles) from() walpb.Snapshot {
	return walpb.Snapshot{Index: w.snapshot.Metadata.Index, Term: w.snapshot.Metadata.Term}
}

// rewrite replaces etcd's log with the one that fill writes, and sets the term of the newest snapshot.
func (w *etcdFiles) rewrite(t *testing.T, term uint64, fill func(*wal.WAL)) {
	require.NoError(t, os.RemoveAll(w.walDir()))
	old, err := filepath.Glob(filepath.Join(w.snapDir(), "*.snap"))
	require.NoError(t, err)
	for _, path := range old {
		require.NoError(t, os.Remove(path))
	}
	w.snapshot.Metadata.Term = term
	require.NoError(t, snap.New(quiet, w.snapDir()).SaveSnap(*w.snapshot))
	log, err := wal.Create(quiet, w.walDir(), w.metadata)
	require.NoError(t, err)
	log.SetUnsafeNoFsync()
	fill(log)
	require.NoError(t, log.Close())
}

func replacedEntry(index, term uint64) raftpb.Entry {
	r := pb.Request{ID: 1<<40 + index, Method: "PUT", Path: "/1/ghost", Val: "of a former leader"}
	return raftpb.Entry{Index: index, Term: term, Data: r.AppendTo(nil)}
}

// This test demonstrates a bug in etcd 3.4: when it reads its log from a snapshot, it restores entries that a
// later leader had replaced. Package wal must not.
//
// A former leader wrote four entries, of which the last two lie beyond the snapshot's index. Its successor
// overwrote the first two, which discards all four. Each of the four puts the key /ghost, so finding that key
// shows that etcd has applied one.
func TestEtcdRestoresEntriesThatASnapshotReplaced(t *testing.T) {
	w := runEtcdUntilSnapshot(t)
	at, term := w.snapshot.Metadata.Index, w.state.Term
	w.rewrite(t, term+1, func(log *wal.WAL) {
		save := func(term, commit uint64, ents ...raftpb.Entry) {
			require.NoError(t, log.Save(raftpb.HardState{Term: term, Vote: w.state.Vote, Commit: commit}, ents))
		}
		save(term, at-2, w.ents[:at-2]...)
		save(term, at-2, replacedEntry(at-1, term), replacedEntry(at, term),
			replacedEntry(at+1, term), replacedEntry(at+2, term))
		for _, e := range w.ents[at-2:] {
			e.Term = term + 1
			save(term+1, e.Index, e)
		}
		require.NoError(t, log.SaveSnapshot(w.from()))
	})
	_, _, after := readLog(t, w.walDir(), w.from())
	require.Empty(t, after, "package wal should find no entries after the snapshot")

	e := startEtcd(t, w.dir)
	require.Contains(t, e.contents(), "/ghost", "etcd is known to restore and commit the replaced entries")
}

// This test demonstrates a bug in etcd 3.4: a crash can leave a gap in its log, and etcd then refuses to
// start. When a Ready contains a snapshot from the leader and an entry that follows it, etcd saves the entry
// before the HardState that makes the snapshot valid. The test builds the log that a crash between the two
// leaves behind. Package durable avoids the gap by saving the HardState first.
func TestEtcdWritesAGapThatItCannotRead(t *testing.T) {
	w := runEtcdUntilSnapshot(t)
	at, term := w.snapshot.Metadata.Index, w.snapshot.Metadata.Term
	w.rewrite(t, term, func(log *wal.WAL) {
		require.NoError(t, log.Save(raftpb.HardState{Term: term, Vote: w.state.Vote, Commit: 2}, w.ents[:3]))
		require.NoError(t, log.SaveSnapshot(w.from()))
		require.NoError(t, log.Save(raftpb.HardState{}, []raftpb.Entry{replacedEntry(at+1, term)}))
	})
	log, err := wal.OpenForRead(quiet, w.walDir(), walpb.Snapshot{})
	require.NoError(t, err)
	_, _, _, err = log.ReadAll()
	require.ErrorIs(t, err, wal.ErrSliceOutOfRange)
	require.NoError(t, log.Close())

	err = newEtcd(t, w.dir).Start()
	require.ErrorContains(t, err, "slice bounds out of range", "etcd should refuse to start because of the gap")
}

// Zero is a valid checksum, but etcd 3.4 takes it to mean that the checksum is missing. It sets the
// file aside even if it wrote the file itself. This project reads such a file, and it encodes its own
// snapshots so that their checksum is never 0. See encode in package snap.
func TestEtcdRejectsASnapshotWithChecksumZero(t *testing.T) {
	w := runEtcdUntilSnapshot(t)
	e := startEtcd(t, w.dir)
	want := e.contents()
	e.Kill()
	path := filepath.Join(w.snapDir(), snap.FileName(w.from().Term, w.from().Index))
	w.snapshot.Data = toChecksumZero(t, *w.snapshot)
	etcdEncoding := snappb.Snapshot{Data: w.snapshot.AppendTo(nil)}
	require.NoError(t, os.WriteFile(path, etcdEncoding.AppendTo(nil), 0o600))
	read, err := snap.Read(path)
	require.NoError(t, err, "package snap should accept the file")
	require.Equal(t, w.snapshot, read)

	e = startEtcd(t, w.dir)
	require.Equal(t, want, e.contents(), "etcd should recover by replaying the log from its beginning")
	e.Kill()
	require.FileExists(t, path+".broken")

	require.NoError(t, snap.New(quiet, w.snapDir()).SaveSnap(*w.snapshot))
	e = startEtcd(t, w.dir)
	require.Equal(t, want, e.contents())
	e.Kill()
	require.FileExists(t, path, "etcd reads the file that this project writes for the same snapshot")
	read, err = snap.Read(path)
	require.NoError(t, err)
	require.Equal(t, w.snapshot, read)
}

// toChecksumZero appends white space to the snapshot's JSON so that the checksum of the encoded
// snapshot is 0. Changing one space to a newline flips certain bits of the checksum, regardless of the
// other spaces. With 64 spaces, Gaussian elimination finds a combination for any checksum.
func toChecksumZero(t *testing.T, s raftpb.Snapshot) []byte {
	type change struct {
		bits   uint32
		blanks uint64
	}
	json := s.Data
	with := func(feeds uint64) uint32 {
		s.Data = bytes.Clone(json)
		for i := range 64 {
			s.Data = append(s.Data, " \n"[feeds>>i&1])
		}
		return crc32.Checksum(s.AppendTo(nil), crc32.MakeTable(crc32.Castagnoli))
	}
	var basis [32]change
	reduce := func(c change) change {
		for bit, b := range basis {
			if c.bits>>bit&1 == 1 && b.bits != 0 {
				c = change{c.bits ^ b.bits, c.blanks ^ b.blanks}
			}
		}
		return c
	}
	for i := range 64 {
		if c := reduce(change{with(1<<i) ^ with(0), 1 << i}); c.bits != 0 {
			basis[bits.TrailingZeros32(c.bits)] = c
		}
	}
	last := reduce(change{bits: with(0)})
	require.Zero(t, last.bits)
	require.Zero(t, with(last.blanks))
	return s.Data
}
