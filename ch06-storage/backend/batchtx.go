package backend

import (
	"encoding/binary"
	"fmt"
	"math"
	"sync"
	"time"

	bolt "go.etcd.io/bbolt"
)

// BatchTx is the only write transaction. All Unsafe methods need the lock. It reads its own
// writes; what it returns is valid until the next write or Unlock. Keys and values that were
// written must not be changed afterwards, because readers use the same memory.
type BatchTx interface {
	ReadTx
	// UnsafeHasBucket reports whether the bucket exists, even if it is empty.
	UnsafeHasBucket(bucket Bucket) bool
	// UnsafeCreateBucket creates the bucket if it does not exist.
	UnsafeCreateBucket(bucket Bucket)
	UnsafePut(bucket Bucket, key, value []byte)
	// UnsafeSeqPut is UnsafePut for a key that is greater than all earlier keys of the bucket.
	UnsafeSeqPut(bucket Bucket, key, value []byte)
	UnsafeDelete(bucket Bucket, key []byte)
	// UnsafeSetConsistentIndex says that the data of all raft entries up to index were written
	// under this lock or an earlier one. The index is committed together with them. It must not
	// decrease.
	UnsafeSetConsistentIndex(index uint64)
	// Commit takes the lock and writes everything pending to disk.
	Commit()
	// CommitAndStop is the last Commit: afterwards the batch cannot be used.
	CommitAndStop()
}

// batchTx is guarded by its mutex.
//
// Invariants:
//  1. Everything that was written to tx since it began is also in buf, so that view + published
//     buffer = tx, as of the last Unlock.
//  2. index covers exactly the data in tx: it is set under the lock that guards the data, and
//     written in the same tx, right BEFORE tx is committed. If it were committed or stored
//     anywhere else, a log entry could be skipped or applied twice after a crash (regression S1).
type batchTx struct {
	sync.Mutex
	backend    *backend
	tx         *bolt.Tx // nil once stopped
	buf        writeBuffer
	buckets    [numBuckets]*bolt.Bucket
	cursors    [numBuckets]*bolt.Cursor // only for Seek: their position is invalid after a write
	pending    int                      // changes in tx
	bytes      int64                    // their keys and values
	index      uint64
	indexDirty bool
	defrag     *defrag // nil if none runs; set under defragMu too
}

func (t *batchTx) begin() {
	tx, err := t.backend.db.Begin(true)
	if err != nil {
		fatal("backend: cannot begin a write transaction on %s: %v", t.backend.cfg.Path, err)
	}
	t.tx = tx
	// Without the freelist a commit is smaller, but the next start has to read the whole file.
	free := t.backend.db.Stats()
	t.backend.db.NoFreelistSync = free.FreePageN+free.PendingPageN > maxFreelist
	t.buckets = [numBuckets]*bolt.Bucket{}
	t.cursors = [numBuckets]*bolt.Cursor{}
	t.pending, t.bytes = 0, 0
}

// Unlock makes the changes visible to readers, and commits the batch if it is full.
func (t *batchTx) Unlock() {
	if t.tx != nil {
		t.backend.publish()
		t.backend.step("unlock")
		if t.pending >= t.backend.cfg.BatchLimit {
			t.unsafeCommit(false)
		} else if t.isDirty() {
			t.backend.scheduleCommit()
		}
	}
	t.Mutex.Unlock()
}

func (t *batchTx) Commit() {
	t.Mutex.Lock()
	defer t.Mutex.Unlock()
	t.unsafeCommit(false)
}

func (t *batchTx) CommitAndStop() {
	t.Mutex.Lock()
	defer t.Mutex.Unlock()
	t.unsafeCommit(true)
}

// abandon ends the last batch without a commit.
func (t *batchTx) abandon() {
	t.Mutex.Lock()
	defer t.Mutex.Unlock()
	if err := t.tx.Rollback(); err != nil {
		panic(fmt.Sprintf("backend: cannot abandon a transaction on %s: %v", t.backend.cfg.Path, err))
	}
	t.tx = nil
}

func (t *batchTx) isDirty() bool { return t.pending > 0 || t.indexDirty }

// unsafeCommit writes the batch to disk and, unless it is the last one, begins a new one. If the
// commit fails, memory is ahead of a disk that cannot be trusted, so the process ends; the
// missing data are in the log.
func (t *batchTx) unsafeCommit(stop bool) {
	if t.tx == nil || (!t.isDirty() && !stop) {
		return
	}
	if t.indexDirty {
		t.UnsafeCreateBucket(BucketMeta)
		t.put(BucketMeta, MetaConsistentIndex, binary.BigEndian.AppendUint64(nil, t.index))
		for _, key := range termAndConfState {
			t.delete(BucketMeta, key)
		}
		t.indexDirty = false
	}
	b := t.backend
	mapMayMove := b.mapMayMove(t.bytes, t.pending)
	if mapMayMove {
		b.excludeReaders()
	}
	t.write()
	if !mapMayMove {
		b.mu.Lock()
		b.view.release()
	}
	t.tx = nil
	t.buf.reset()
	if !stop {
		t.begin()
	}
	b.beginView()
	b.mu.Unlock()
	b.recordSizes(t.tx)
}

// write ends tx. If there are no changes, the file is not written: a process that opens the file
// and finds that it must not use it does not change it.
func (t *batchTx) write() {
	start := time.Now()
	cfg := t.backend.cfg
	if t.pending == 0 {
		if err := t.tx.Rollback(); err != nil {
			fatal("backend: cannot end a transaction without changes on %s: %v", cfg.Path, err)
		}
		return
	}
	t.backend.step("commit")
	if err := t.tx.Commit(); err != nil {
		fatal("backend: commit of %d changes (%d bytes) to %s failed: %v; "+
			"free some space or repair the disk and restart, and the changes will be recovered from the log",
			t.pending, t.bytes, cfg.Path, err)
	}
	observeCommit(t.tx.Stats(), time.Since(start))
	t.backend.step("committed")
}

// fatal ends the process while the transaction is locked. A panic in this goroutine would first
// run deferred functions: one of them unlocks, the next writer panics because the transaction is
// closed, and the operator would read that message, which does not mention the disk.
func fatal(format string, args ...any) {
	go panic(fmt.Sprintf(format, args...))
	select {}
}

func (t *batchTx) UnsafeHasBucket(bucket Bucket) bool { return t.bucket(bucket) != nil }

func (t *batchTx) UnsafeCreateBucket(bucket Bucket) {
	if t.UnsafeHasBucket(bucket) {
		return // nothing to commit
	}
	if _, err := t.tx.CreateBucketIfNotExists(bucket.Name()); err != nil {
		panic(fmt.Sprintf("backend: cannot create bucket %s: %v", bucket, err))
	}
	t.defrag.enqueue(bucket.Name(), nil, nil)
	t.pending++
}

// bucket returns the handle of a bucket, which must exist if it is to be written.
func (t *batchTx) bucket(bucket Bucket) *bolt.Bucket {
	if t.buckets[bucket] == nil {
		t.buckets[bucket] = t.tx.Bucket(bucket.Name())
	}
	return t.buckets[bucket]
}

func (t *batchTx) UnsafePut(bucket Bucket, key, value []byte) {
	value = notNil(value)
	t.put(bucket, key, value)
	t.buf.put(bucket, key, value)
}

func (t *batchTx) UnsafeSeqPut(bucket Bucket, key, value []byte) {
	value = notNil(value)
	t.buf.append(bucket, key, value)
	t.put(bucket, key, value)
}

// notNil distinguishes an empty value from a missing one.
func notNil(value []byte) []byte {
	if value == nil {
		return []byte{}
	}
	return value
}

func (t *batchTx) put(bucket Bucket, key, value []byte) {
	handle := t.bucket(bucket)
	if handle == nil {
		panic(fmt.Sprintf("backend: put to bucket %s, which does not exist", bucket))
	}
	if bucket == BucketKey {
		handle.FillPercent = keyFillPercent
	}
	if err := handle.Put(key, value); err != nil {
		panic(fmt.Sprintf("backend: cannot put key %x to bucket %s: %v", key, bucket, err))
	}
	t.defrag.enqueue(bucket.Name(), key, value)
	t.pending++
	t.bytes += int64(len(key) + len(value))
}

func (t *batchTx) UnsafeDelete(bucket Bucket, key []byte) {
	t.delete(bucket, key)
	t.buf.delete(bucket, key)
}

func (t *batchTx) delete(bucket Bucket, key []byte) {
	handle := t.bucket(bucket)
	if handle == nil {
		panic(fmt.Sprintf("backend: delete from bucket %s, which does not exist", bucket))
	}
	if err := handle.Delete(key); err != nil {
		panic(fmt.Sprintf("backend: cannot delete key %x from bucket %s: %v", key, bucket, err))
	}
	t.defrag.enqueue(bucket.Name(), key, nil)
	t.pending++
}

func (t *batchTx) UnsafeSetConsistentIndex(index uint64) {
	if index < t.index {
		panic(fmt.Sprintf("backend: consistent index would fall from %d to %d", t.index, index))
	}
	t.indexDirty = t.indexDirty || index != t.index
	t.index = index
	t.backend.consistentIndex.Store(index)
}

func (t *batchTx) cursor(bucket Bucket) *bolt.Cursor {
	if handle := t.bucket(bucket); handle != nil {
		return handle.Cursor()
	}
	return nil
}

func (t *batchTx) UnsafeGet(bucket Bucket, key []byte) []byte {
	if t.cursors[bucket] == nil {
		t.cursors[bucket] = t.cursor(bucket)
	}
	return get(t.cursors[bucket], key)
}

func (t *batchTx) UnsafeRange(bucket Bucket, key, endKey []byte, limit int64) (keys, vals [][]byte) {
	if endKey == nil {
		return one(key, t.UnsafeGet(bucket, key))
	}
	return collect(limit, func(fn func(k, v []byte) bool) { visitCommitted(t.cursor(bucket), key, endKey, fn) })
}

func (t *batchTx) UnsafeForEach(bucket Bucket, visitor func(k, v []byte) error) error {
	return forEach(visitor, func(fn func(k, v []byte) bool) { visitCommitted(t.cursor(bucket), nil, nil, fn) })
}

// maxGrowth returns the largest number of bytes by which a commit can enlarge the file: at worst
// every page in use is written again, and the new pairs fill half of each of their pages.
func maxGrowth(inUse, newBytes int64, changes, pageSize int) int64 {
	const slack = 64 << 20 // bbolt enlarges the file in steps of 16 MiB
	growth := inUse + 2*newBytes + 4*int64(changes)*int64(pageSize) + slack
	if growth < 0 {
		return math.MaxInt64
	}
	return growth
}
