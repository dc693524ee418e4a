package backend

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"runtime"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	bolt "go.etcd.io/bbolt"
)

// defragSteps runs n steps of a defragmentation, and checks that it has not finished.
func (b *backend) defragSteps(t *testing.T, n int) {
	t.Helper()
	for range n {
		done, err := b.DefragStep()
		require.NoError(t, err)
		require.False(t, done)
	}
}

// withLeases returns a backend that contains a=1, b=1 and c=1, and defragments two pairs per chunk.
func withLeases(t *testing.T) *backend {
	b := newTestBackend(t)
	b.cfg.DefragChunk = 4
	for _, key := range []string{"a", "b", "c"} {
		b.put(BucketLease, key, "1")
	}
	return b
}

// isLocked reports whether a writer would have to wait.
func (b *backend) isLocked() bool {
	if b.batch.TryLock() {
		b.batch.Mutex.Unlock()
		return false
	}
	return true
}

// Changes made during a defragmentation must reach the copy, whether or not their keys were already copied. Here
// key a is deleted after it was copied, and key c is changed before it is copied. The database also has an empty
// bucket, a bucket that the backend does not know, and a bucket that is created midway. The test's second pass
// closes the file before renaming it, as Windows requires.
func TestTheCopyCatchesUp(t *testing.T) {
	for _, windows := range []bool{false, true} {
		b := openTest(t, Config{Path: filepath.Join(t.TempDir(), "db"), DefragChunk: 4, LockTimeout: time.Nanosecond})
		b.closeToRename = b.closeToRename || windows
		b.write(func(tx BatchTx) {
			tx.UnsafeCreateBucket(BucketLease)
			tx.UnsafeCreateBucket(BucketAuth) // stays empty
			unknown, err := b.batch.tx.CreateBucket([]byte("unknown"))
			require.NoError(t, err)
			require.NoError(t, unknown.Put([]byte("no value"), []byte{}))
		})
		for _, key := range []string{"a", "b", "c"} {
			b.put(BucketLease, key, "1")
		}
		b.defragSteps(t, 2) // The first step creates the copy, and the second copies a and b.
		b.del(BucketLease, "a")
		b.put(BucketLease, "c", "2")
		b.write(func(tx BatchTx) { tx.UnsafeCreateBucket(BucketAlarm); tx.UnsafeSetConsistentIndex(7) })
		want, err := b.Hash(nil)
		require.NoError(t, err)
		require.NoError(t, b.Defrag())

		require.Equal(t, map[string]string{"b": "1", "c": "2"}, b.now(t, BucketLease))
		got, err := b.Hash(nil)
		require.NoError(t, err)
		require.Equal(t, want, got)
		_, err = Open(b.cfg)
		require.ErrorIs(t, err, ErrInUse, "the new file is locked")
		require.NoError(t, b.Close())
	}
}

// This test simulates a crash at every step of a defragmentation while writes continue. The data on disk must
// always match the consistent index, and the index must never decrease. See S3 in final/test/REGRESSIONS.md.
func TestRegression_S3_CrashInDefragLosesNothingAndInventsNothing(t *testing.T) {
	b := newTestBackend(t)
	b.cfg.DefragChunk = 20
	entry := uint64(0)
	apply := func() {
		entry++
		b.write(func(tx BatchTx) {
			tx.UnsafeSeqPut(BucketKey, fmt.Appendf(nil, "%08d", entry), []byte("x"))
			tx.UnsafeSetConsistentIndex(entry)
		})
	}
	for range 5 {
		apply()
	}
	var steps []string
	onDisk := uint64(0)
	b.crashPoint = func(step string) {
		if step == "unlock" { // This step belongs to a write, not to the defragmentation.
			return
		}
		assert.True(t, step == "chunk" || b.isLocked(), "writers should be locked out at step %q", step)
		steps = append(steps, step)
		b.afterCrash(t, func(again *backend) {
			assert.GreaterOrEqual(t, again.ConsistentIndex(), onDisk, "crash at %q", step)
			onDisk = again.ConsistentIndex()

			// Each entry adds one key, so the number of keys must equal the consistent index.
			assert.Len(t, again.now(t, BucketKey), int(onDisk), "crash at %q", step)
			requireOnlyFile(t, again.cfg.Path)
		})
	}
	for done := false; !done; {
		apply()
		var err error
		done, err = b.DefragStep()
		require.NoError(t, err)
	}

	// The defragmentation commits, copies three chunks, commits again, completes the copy and renames it.
	wantSteps := []string{"commit", "committed", "chunk", "chunk", "chunk", "commit", "committed", "copied", "renamed"}
	require.Equal(t, wantSteps, steps)
	require.Equal(t, entry, onDisk)
}

// The writer adds more data between two steps than one step copies. The defragmentation must still
// finish, and the writer must wait if it gets too far ahead.
func TestDefragFinishesDespiteAFastWriter(t *testing.T) {
	for _, c := range []struct {
		pairs int // written between two steps; each pair is as large as a chunk
		waits bool
	}{{2, false}, {2 * maxBacklogChunks, true}} {
		b := newTestBackend(t)
		b.cfg.DefragChunk = 5
		written := 0
		write := func(pairs int) {
			for range pairs {
				written++
				b.seqPut(BucketKey, fmt.Sprintf("%04d", written), "x")
			}
		}

		// The writer has to wait if the batch is still locked when a chunk is about to be written to the copy.
		var waited []bool
		b.crashPoint = func(step string) {
			if step == "chunk" {
				waited = append(waited, b.isLocked())
			}
		}
		write(3)
		b.defragSteps(t, 1) // This step only creates the copy. The next three steps copy one pair each.
		for range 3 {
			write(c.pairs)
			b.defragSteps(t, 1)
		}
		require.Equal(t, []bool{c.waits, c.waits, c.waits}, waited)
		write(c.pairs)
		done, err := b.DefragStep()
		require.NoError(t, err)
		require.True(t, done)
		require.Len(t, b.now(t, BucketKey), written)
	}
}

// The copy must be compact even if values are large. Otherwise the file could still exceed the quota
// after a defragmentation.
func TestLargeValuesLeaveFewHolesInTheCopy(t *testing.T) {
	b := newTestBackend(t)
	value := string(make([]byte, 100<<10))
	for i := range 200 {
		b.seqPut(BucketKey, fmt.Sprintf("%04d", i), value)
	}
	require.NoError(t, b.Defrag())
	require.InEpsilon(t, 200*len(value), b.Size(), 0.1)
}

// Syncs are slow, so a defragmentation syncs its copy in only two cases: after the last chunk, and when a writer
// is active while the unsynced data has reached busySyncBytes. Here each step copies half that amount, and a
// writer is active in steps 5 to 8. Step 5 syncs what has piled up so far, and step 7 reaches the limit again.
func TestTheCopyIsSyncedOnlyForWritersAndAtTheEnd(t *testing.T) {
	b := newTestBackend(t)
	const steps = 12
	value := string(make([]byte, busySyncBytes/2))
	for i := range steps {
		b.seqPut(BucketKey, fmt.Sprintf("%02d", i), value)
	}
	b.cfg.DefragChunk = 1 // one pair in each step
	b.defragSteps(t, 1)
	b.cfg.UnsafeNoFsync = false
	theCopy := b.batch.defrag.dst

	var synced []int
	for step := 1; step <= steps; step++ {
		if 5 <= step && step <= 8 {
			b.put(BucketLease, "a", "1")
		}
		b.defragSteps(t, 1)
		if !theCopy.NoSync { // Each step sets NoSync to say whether its commit skips the sync.
			synced = append(synced, step)
		}
	}
	require.Equal(t, []int{5, 7, steps}, synced)

	// Once the copy has become the database, its commits must be synced.
	require.NoError(t, b.Defrag())
	require.False(t, b.db.NoSync)
}

// While a reader still has the old file open, Defrag waits for it, but other requests must not.
func TestRequestsDoNotWaitForAReaderOfTheOldFile(t *testing.T) {
	b := withLeases(t) // The lease bucket holds a=1, b=1 and c=1.
	if b.closeToRename || initialMmap(b.cfg) == 0 {
		t.Skip("on this system, replacing the file waits for readers")
	}
	old := b.ConcurrentReadTx()
	renamed, done := make(chan struct{}), make(chan error)
	b.crashPoint = func(step string) {
		if step == "renamed" {
			close(renamed)
		}
	}
	go func() { done <- b.Defrag() }()
	<-renamed
	b.put(BucketLease, "a", "2")
	b.ForceCommit()
	require.Equal(t, "2", b.now(t, BucketLease)["a"])
	require.Equal(t, "1", all(t, old, BucketLease)["a"])
	old.Unlock()
	require.NoError(t, <-done)
}

// Five callers ask for a defragmentation while one is running. That run may have copied pairs that have since
// been deleted, so they need another run, but all five share it. In the second case the disk is full, and they
// all get the same error.
func TestWaitingDefragmentationsShareOneRun(t *testing.T) {
	for _, wantErr := range []error{nil, ErrNoSpaceForCopy} {
		synctest.Test(t, func(t *testing.T) {
			b := withLeases(t) // The lease bucket holds a=1, b=1 and c=1.
			runs, resume := 0, make(chan struct{})
			b.crashPoint = func(step string) {
				if step == "renamed" {
					runs++
					<-resume
				}
			}
			var callers sync.WaitGroup
			callers.Go(func() { assert.NoError(t, b.Defrag()) })
			synctest.Wait()
			for range 5 {
				callers.Go(func() { assert.ErrorIs(t, b.Defrag(), wantErr) })
			}
			synctest.Wait()

			// Only runs that reach the rename are counted, so a second run that fails does not count.
			wantRuns := 2
			if wantErr != nil {
				b.freeBytes, wantRuns = func(string) int64 { return -1 }, 1
			}
			close(resume)
			callers.Wait()
			require.Equal(t, wantRuns, runs)
			require.Len(t, b.now(t, BucketLease), 3)
			requireOnlyFile(t, b.cfg.Path)
		})
	}
}

// A defragmentation waits for an open transaction, so that it never commits half of one. See S3 in
// final/test/REGRESSIONS.md.
func TestRegression_S3_DefragWaitsForAnOpenTransaction(t *testing.T) {
	b := newTestBackend(t)
	b.ForceCommit()
	b.batch.Lock()
	b.batch.UnsafePut(BucketLease, []byte("a"), []byte("1"))
	done := make(chan error)
	go func() { done <- b.Defrag() }()
	b.afterCrash(t, func(again *backend) { require.Empty(t, again.now(t, BucketLease)) })
	b.batch.UnsafePut(BucketLease, []byte("b"), []byte("1"))
	b.batch.UnsafeSetConsistentIndex(1)
	b.batch.Unlock()
	require.NoError(t, <-done)
	b.afterCrash(t, func(again *backend) {
		require.Equal(t, map[string]string{"a": "1", "b": "1"}, again.now(t, BucketLease))
		require.EqualValues(t, 1, again.ConsistentIndex())
	})
}

// A crash has left a partial copy behind. Neither the next start nor the next defragmentation may use it. See S5
// in final/test/REGRESSIONS.md.
func TestRegression_S5_LeftoverOfADefragIsNotUsed(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "with [a]") // a name that a pattern would misread
	if runtime.GOOS != "windows" {
		dir += " *"
	}
	require.NoError(t, os.Mkdir(dir, 0o700))
	b := openTest(t, Config{Path: filepath.Join(dir, "db")})
	b.write(func(tx BatchTx) { tx.UnsafeCreateBucket(BucketKey); tx.UnsafePut(BucketKey, []byte("a"), []byte("1")) })
	b.ForceCommit()
	leftover := b.cfg.Path + ".tmp.123"
	stale, err := bolt.Open(leftover, 0o600, nil)
	require.NoError(t, err)
	require.NoError(t, stale.Update(func(tx *bolt.Tx) error {
		bucket, err := tx.CreateBucket([]byte("key"))
		if err != nil {
			return err
		}
		return bucket.Put([]byte("deleted long ago"), []byte("x"))
	}))
	require.NoError(t, stale.Close())

	require.NoError(t, b.Defrag())
	require.Equal(t, map[string]string{"a": "1"}, b.now(t, BucketKey))
	require.NoError(t, b.Close())
	again := openTest(t, b.cfg)
	requireOnlyFile(t, again.cfg.Path)
	require.Equal(t, map[string]string{"a": "1"}, again.now(t, BucketKey))
	require.NoError(t, again.Close())
}

// The database must be open with the same options before and after a defragmentation. See S5 in
// final/test/REGRESSIONS.md.
func TestRegression_S5_DefragKeepsTheOptions(t *testing.T) {
	for _, cfg := range []Config{{}, {FreelistType: "map", UnsafeNoFsync: true, MmapSize: 1 << 30}} {
		cfg.Path, cfg.Logger = filepath.Join(t.TempDir(), "db"), quiet
		b, err := newBackend(cfg)
		require.NoError(t, err)
		type options struct {
			NoSync, NoGrowSync, NoFreelistSync bool
			FreelistType                       bolt.FreelistType
			MmapFlags, AllocSize, PageSize     int
		}
		read := func() options {
			db := b.db
			return options{
				db.NoSync, db.NoGrowSync, db.NoFreelistSync, db.FreelistType,
				db.MmapFlags, db.AllocSize, db.Info().PageSize,
			}
		}
		before := read()
		require.NoError(t, b.Defrag())
		require.Equal(t, before, read())
		require.Equal(t, cfg.UnsafeNoFsync, b.db.NoSync)
		require.NoError(t, b.Close())
	}
}

func TestDefragFreesSpace(t *testing.T) {
	b := newTestBackend(t)
	for i := range 2000 {
		b.seqPut(BucketKey, fmt.Sprintf("%04d", i), string(make([]byte, 1000)))
	}
	b.ForceCommit()
	for i := range 1900 {
		b.del(BucketKey, fmt.Sprintf("%04d", i))
	}
	b.ForceCommit()
	b.write(func(tx BatchTx) { tx.UnsafePut(BucketMeta, []byte("x"), nil) })
	b.ForceCommit() // free pages are counted when a later batch begins
	size := b.Size()
	require.Less(t, b.SizeInUse(), size/2)
	want := b.now(t, BucketKey)
	require.NoError(t, b.Defrag())
	require.Less(t, b.Size(), size/5)
	require.True(t, maps.Equal(want, b.now(t, BucketKey)))
	b.put(BucketKey, "z", "1")
	require.Equal(t, "1", b.now(t, BucketKey)["z"], "the backend can be written")
}

// If the copy cannot be created, the backend must keep working with the old file.
func TestFailedDefragLeavesEverythingInPlace(t *testing.T) {
	b := newTestBackend(t)
	b.put(BucketKey, "a", "1")
	b.cfg.FreelistType = "no such type" // stands for any failure before the renaming
	require.ErrorContains(t, b.Defrag(), "failed, the file is unchanged")
	require.Equal(t, "1", b.now(t, BucketKey)["a"])
	b.put(BucketKey, "b", "2")
	b.ForceCommit()
	b.cfg.FreelistType = ""
	requireOnlyFile(t, b.cfg.Path)
	b.afterCrash(t, func(again *backend) { require.Len(t, again.now(t, BucketKey), 2) })
}

// The disk fills up while a chunk is copied, or in the final step. The old file must remain usable.
func TestTheDiskFillsDuringADefragmentation(t *testing.T) {
	// After two steps, one chunk is still to be copied. After three, only the final step is left.
	for _, steps := range []int{2, 3} {
		b := withLeases(t) // The lease bucket holds a=1, b=1 and c=1.
		b.defragSteps(t, steps)
		b.batch.defrag.dst.MaxSize = 1 // The copy cannot grow any further, as on a full disk.
		b.put(BucketLease, "large", string(make([]byte, 1<<20)))
		_, err := b.DefragStep()
		require.ErrorContains(t, err, "failed, the file is unchanged")
		requireOnlyFile(t, b.cfg.Path)
		b.put(BucketLease, "after", "1")
		require.NoError(t, b.Defrag(), "there is space again")
		b.afterCrash(t, func(again *backend) { require.Len(t, again.now(t, BucketLease), 5) })
	}
}

// Some file systems cannot rename over an open file. Here the rename fails because the copy has vanished.
func TestAFailedRenameEndsOnlyTheDefragmentation(t *testing.T) {
	b := withLeases(t) // The lease bucket holds a=1, b=1 and c=1.
	if b.closeToRename {
		return // the database is closed by then, so the process has to exit
	}
	b.defragSteps(t, 3)
	require.NoError(t, os.Remove(b.batch.defrag.dst.Path()))
	_, err := b.DefragStep()
	require.ErrorContains(t, err, "failed, the file is unchanged: rename")

	b.put(BucketLease, "after", "1")
	require.NoError(t, b.Defrag())
	b.afterCrash(t, func(again *backend) { require.Len(t, again.now(t, BucketLease), 4) })
}

// A defragmentation gives up if its copy would leave less than DiskReserve bytes free. The same amount of free
// space is enough if DiskReserve is 0, as it is when the member is not running.
func TestTheCopyLeavesSpaceForWriters(t *testing.T) {
	b := withLeases(t) // The lease bucket holds a=1, b=1 and c=1.
	b.cfg.DiskReserve = 1000
	require.Greater(t, freeBytes(b.cfg.Path), b.cfg.DiskReserve)
	b.defragSteps(t, 2)                                               // These steps create the copy and copy a and b.
	b.freeBytes = func(string) int64 { return b.cfg.DiskReserve + 1 } // Copying c=1 needs two bytes.
	require.ErrorIs(t, b.Defrag(), ErrNoSpaceForCopy)
	requireOnlyFile(t, b.cfg.Path)

	b.cfg.DiskReserve, b.freeBytes = 0, func(string) int64 { return 1001 }
	require.NoError(t, b.Defrag(), "a stopped member needs no reserve")
}

func TestClosingAbortsADefragmentation(t *testing.T) {
	for _, end := range []func(*backend) error{(*backend).Close, (*backend).Abandon} {
		b := withLeases(t) // The lease bucket holds a=1, b=1 and c=1.
		b.defragSteps(t, 2)
		require.NoError(t, end(b))
		require.ErrorIs(t, b.Defrag(), ErrDefragStopped)
		requireOnlyFile(t, b.cfg.Path)
		b.afterCrash(t, func(again *backend) { require.Len(t, again.now(t, BucketLease), 3) })
	}
}

func requireOnlyFile(t *testing.T, path string) {
	entries, err := os.ReadDir(filepath.Dir(path))
	require.NoError(t, err)
	var names []string
	for _, e := range entries {
		names = append(names, e.Name())
	}
	require.Equal(t, []string{filepath.Base(path)}, names)
}

// A backup may take minutes, or its client may have stopped reading. It holds up neither the
// defragmentation nor the writers, and it still gets the state in which it began.
func TestASnapshotOutlivesADefragmentation(t *testing.T) {
	for _, stepsBefore := range []int{0, 1, 3} {
		b := withLeases(t) // The lease bucket holds a=1, b=1 and c=1.
		b.oldFileTimeout = time.Millisecond

		// A replaced file is shrunk in steps of 1 MiB. This value would be damaged if that began during the
		// backup.
		large := string(make([]byte, 3<<20))
		b.put(BucketMeta, "large", large)
		b.defragSteps(t, stepsBefore)
		snapshot := b.Snapshot()

		for _, value := range []string{"2", "3"} {
			b.put(BucketLease, "a", value)
			require.NoError(t, b.Defrag())
			require.Equal(t, value, b.now(t, BucketLease)["a"])
			if initialMmap(b.cfg) > 0 { // otherwise the snapshot has a temporary file
				requireOnlyFile(t, b.cfg.Path)
			}
		}

		backup := openTest(t, Config{Path: download(t, snapshot)})
		require.Equal(t, map[string]string{"a": "1", "b": "1", "c": "1"}, backup.now(t, BucketLease))
		require.True(t, backup.now(t, BucketMeta)["large"] == large)
		require.NoError(t, backup.Close())
	}
}

// After the rename, Defrag waits for the open snapshot before it closes the old file. StopDefrag must return in
// the meantime. If it waited too, the test would hang.
func TestStopDefragDoesNotWaitForABackup(t *testing.T) {
	b := withLeases(t)
	b.oldFileTimeout = time.Hour
	renamed := make(chan struct{})
	b.crashPoint = func(point string) {
		if point == "renamed" {
			close(renamed)
		}
	}

	snapshot := b.Snapshot()
	result := make(chan error)
	go func() { result <- b.Defrag() }()
	<-renamed
	b.StopDefrag()

	require.NoError(t, snapshot.Close())
	require.NoError(t, <-result)
}
