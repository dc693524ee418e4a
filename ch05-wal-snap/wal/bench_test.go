package wal

import (
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"insideetcd/ch01-intro/support/testenv"
	"insideetcd/ch03-etcdraft/raftpb"
	"insideetcd/ch05-wal-snap/fileutil"
)

var readMiB = flag.Int("wal.mib", 64, "how much the benchmark of ReadAll reads, in MiB")

// benchEntryBytes is the size of an entry's data, which is about that of a put with a small value.
const benchEntryBytes = 256

// BenchmarkSave saves n entries and a state in each call. After each call it writes the same
// number of bytes to a plain preallocated file, with one write and one sync, so that both use the
// disk under the same conditions:
//
//	MB/s       the speed of Save, in bytes of the log
//	disk-MB/s  the speed of the plain file: Save cannot be faster
//	of-disk    the ratio: 1 means that Save costs nothing besides the disk
func BenchmarkSave(b *testing.B) {
	for _, noFsync := range []bool{false, true} {
		for _, n := range []int{1, 64, 1000} {
			b.Run(fmt.Sprintf("fsync=%t/entries=%d", !noFsync, n), func(b *testing.B) { benchmarkSave(b, n, noFsync) })
		}
	}
}

func benchmarkSave(b *testing.B, n int, noFsync bool) {
	w := newLog(b, DefaultSegmentBytes)
	if noFsync {
		w.SetUnsafeNoFsync()
	}
	go w.KeepPrepared(b.Context())
	plain := newPlainFiles(b, noFsync)
	batch := newBatch(n)
	var saving, writing time.Duration
	var logBytes int64
	b.ReportAllocs()
	for b.Loop() {
		before, segment := w.encoder.end(), len(w.locks)
		start := time.Now()
		batch.save(b, w)
		saving += time.Since(start)
		grown := w.encoder.end() - before
		// After a cut, assume that this call wrote as many bytes as the previous one.
		if len(w.locks) > segment {
			grown = batch.bytes
			forget(b, w)
		}
		batch.bytes = grown
		logBytes += grown
		writing += plain.append(b, grown)
	}
	b.ReportMetric(float64(saving.Nanoseconds())/float64(b.N), "ns/op")
	b.ReportMetric(float64(saving.Nanoseconds())/float64(b.N*n), "ns/entry")
	b.ReportMetric(float64(logBytes)/1e6/saving.Seconds(), "MB/s")
	b.ReportMetric(float64(logBytes)/1e6/writing.Seconds(), "disk-MB/s")
	b.ReportMetric(float64(writing)/float64(saving), "of-disk")
}

// BenchmarkFrame measures the encoding of an entry, without a file.
func BenchmarkFrame(b *testing.B) {
	ent := bigEntry(1_000_000, 7, benchEntryBytes)
	buf, crc := appendFrame(nil, 0, EntryType, &ent)
	b.SetBytes(int64(len(buf)))
	b.ReportAllocs()
	for b.Loop() {
		buf, crc = appendFrame(buf[:0], crc, EntryType, &ent)
	}
}

// batch is the content of one Ready: a commit index, and entries that continue from the previous Ready.
type batch struct {
	ents  []raftpb.Entry
	state raftpb.HardState
	bytes int64 // number of bytes that the previous save wrote
}

func newBatch(n int) *batch {
	p := &batch{ents: make([]raftpb.Entry, n), state: state(1, 1, 0)}
	for i := range p.ents {
		p.ents[i] = bigEntry(uint64(i+1), 1, benchEntryBytes)
	}
	return p
}

func (p *batch) last() uint64 { return p.ents[len(p.ents)-1].Index }

func (p *batch) save(t testing.TB, w *WAL) {
	p.state.Commit = p.last()
	if err := w.Save(p.state, p.ents); err != nil {
		t.Fatal(err)
	}
	for i := range p.ents {
		p.ents[i].Index += uint64(len(p.ents))
	}
}

// forget removes all segments but the last, like the purge after a snapshot.
func forget(t testing.TB, w *WAL) {
	for len(w.locks) > 1 {
		old := w.locks[0]
		require.NoError(t, old.Close())
		require.NoError(t, os.Remove(w.path(old.name)))
		w.locks = w.locks[1:]
	}
}

// plainFiles measures the speed of the disk itself. It appends bytes to a preallocated file, and starts
// a new file when that one is full. The time to create a file is not measured.
type plainFiles struct {
	dir     string
	noFsync bool
	f       *os.File
	offset  int64
	data    []byte
}

func newPlainFiles(b *testing.B, noFsync bool) *plainFiles {
	p := &plainFiles{dir: b.TempDir(), noFsync: noFsync}
	b.Cleanup(func() { p.f.Close() })
	p.next(b)
	return p
}

func (p *plainFiles) next(b *testing.B) {
	if p.f != nil {
		require.NoError(b, p.f.Close())
	}
	f, err := os.Create(filepath.Join(p.dir, "plain")) // empties the previous one
	require.NoError(b, err)
	require.NoError(b, fileutil.Preallocate(f, DefaultSegmentBytes))
	require.NoError(b, f.Sync())
	p.f, p.offset = f, 0
}

func (p *plainFiles) append(b *testing.B, n int64) time.Duration {
	if p.offset+n > DefaultSegmentBytes {
		p.next(b)
	}
	for int64(len(p.data)) < n {
		p.data = append(p.data, 'x')
	}
	start := time.Now()
	_, err := p.f.WriteAt(p.data[:n], p.offset)
	if err == nil && !p.noFsync {
		err = fileutil.Fdatasync(p.f)
	}
	took := time.Since(start)
	require.NoError(b, err)
	p.offset += n
	return took
}

// BenchmarkReadAll reads a log of -wal.mib MiB from the operating system's cache, as a restart does.
// The log has 64 entries per HardState, like that of a busy member. MB/s is the speed in elapsed time.
// core-MB/s is the speed in CPU time, including garbage collection, so it does not depend on what else
// the machine is doing.
func BenchmarkReadAll(b *testing.B) {
	w := newLog(b, DefaultSegmentBytes)
	w.SetUnsafeNoFsync()
	batch := newBatch(64)
	written, entries := int64(0), 0
	for written < int64(*readMiB)<<20 {
		before := w.encoder.end()
		batch.save(b, w)
		written += max(0, w.encoder.end()-before) // This leaves out the batches that end a segment.
		entries += len(batch.ents)
	}
	require.NoError(b, w.Close())
	b.SetBytes(written)
	b.ReportAllocs()
	start := testenv.CPUTime()
	for b.Loop() {
		c, err := peek(w.dir)
		if err != nil || len(c.ents) != entries {
			b.Fatal(len(c.ents), err)
		}
	}
	used := testenv.CPUTime() - start
	b.ReportMetric(float64(used.Nanoseconds())/float64(b.N*entries), "core-ns/entry")
	b.ReportMetric(float64(written)*float64(b.N)/1e6/used.Seconds(), "core-MB/s")
}
