package backend

import (
	"encoding/binary"
	"fmt"
	"math"
	"sync"
	"time"

	bolt "go.etcd.io/bbolt"
)

// BatchTx is the backend's only write transaction. Callers must hold its lock while they call any of
// the Unsafe methods. Reads see the transaction's own writes. The result of a read is valid until the
// next write or Unlock. A key or value must not be modified after it has been written, because
// readers share its memory.
type BatchTx interface {
	ReadTx

	// UnsafeHasBucket reports whether the bucket exists, even if it is empty.
	UnsafeHasBucket(bucket Bucket) bool

	// UnsafeCreateBucket creates the bucket if it does not exist.
	UnsafeCreateBucket(bucket Bucket)

	// UnsafePut sets the value of key. The bucket must exist.
	UnsafePut(bucket Bucket, key, value []byte)

	// UnsafeSeqPut is a faster UnsafePut for a key that is greater than all keys in the bucket.
	UnsafeSeqPut(bucket Bucket, key, value []byte)

	// UnsafeDelete removes key, if it is present. The bucket must exist.
	UnsafeDelete(bucket Bucket, key []byte)

	// UnsafeSetConsistentIndex records that all Raft entries up to index will have been applied by
	// the time the lock is released. The index is committed together with the changes that those
	// entries made. The index must never decrease.
	UnsafeSetConsistentIndex(index uint64)

	// Commit writes all pending changes to disk. The caller must not hold the lock.
	Commit()

	// CommitAndStop is like Commit, but the transaction cannot be used afterward.
	CommitAndStop()
}

// batchTx implements BatchTx. Its mutex, called the batch lock, guards all of its fields.
//
// Invariants:
//  1. Every put and delete by a caller since tx began is also in buf. Readers combine the last commit
//     with that buffer, and so see the contents of tx as of the last Unlock.
//  2. The index field identifies exactly the log entries whose changes are in tx. It is set under the
//     lock that guards the data, and is written to tx just before tx is committed. If it were stored
//     or committed separately, an entry could be skipped or applied twice after a crash (regression S1).
type batchTx struct {
	sync.Mutex
	backend    *backend
	tx         *bolt.Tx // nil after the final commit or rollback
	buf        writeBuffer
	buckets    [numBuckets]*bolt.Bucket
	pending    int    // number of changes in tx
	bytes      int64  // total size of the keys and values put in tx
	index      uint64 // the consistent index, that is, the last Raft entry applied
	indexDirty bool   // whether index has changed since the last commit

	// defrag is the running defragmentation, or nil. Changing the field requires both the batch lock
	// and defragMu, so either lock is enough to read it.
	defrag *defrag
}

// begin starts a new, empty batch.
func (t *batchTx) begin() {
	tx, err := t.backend.db.Begin(true)
	if err != nil {
		fatal("backend: cannot begin a write transaction on %s: %v", t.backend.cfg.Path, err)
	}
	t.tx = tx

	// If the list of free pages is long, do not write it to the file. That keeps commits small, at
	// the price of making the next start scan the whole file to rebuild the list.
	free := t.backend.db.Stats()
	t.backend.db.NoFreelistSync = free.FreePageN+free.PendingPageN > maxFreelist

	t.buckets = [numBuckets]*bolt.Bucket{}
	t.pending, t.bytes = 0, 0
}

// Unlock makes the changes visible to readers, and commits the batch if it is full.
func (t *batchTx) Unlock() {
	if t.tx != nil {
		t.backend.publish()
		t.backend.crashPoint("unlock")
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

// abandon rolls back the batch, and does not start another.
func (t *batchTx) abandon() {
	t.Mutex.Lock()
	defer t.Mutex.Unlock()
	if err := t.tx.Rollback(); err != nil {
		panic(fmt.Sprintf("backend: cannot abandon a transaction on %s: %v", t.backend.cfg.Path, err))
	}
	t.tx = nil
}

func (t *batchTx) isDirty() bool { return t.pending > 0 || t.indexDirty }

// unsafeCommit writes the batch to disk and, unless stop is set, begins a new one. The caller must
// hold the batch lock. If the commit fails, the process exits, because the state in memory is now
// ahead of a disk that cannot be trusted. The lost changes are still in the write-ahead log.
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

	// Both cases lock b.mu and release the readers' old view. If the map may move, excludeReaders does
	// that before the write. Otherwise it happens afterward, so that readers need not wait.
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

// write commits the bbolt transaction, or rolls it back if it contains no changes. Thanks to the
// rollback, a process that opens the file and then decides not to use it leaves the file untouched.
func (t *batchTx) write() {
	start := time.Now()
	cfg := t.backend.cfg
	if t.pending == 0 {
		if err := t.tx.Rollback(); err != nil {
			fatal("backend: cannot end a transaction without changes on %s: %v", cfg.Path, err)
		}
		return
	}

	t.backend.crashPoint("commit")
	if err := t.tx.Commit(); err != nil {
		fatal("backend: commit of %d changes (%d bytes) to %s failed: %v; "+
			"free some space or repair the disk and restart, and the changes will be recovered from the log",
			t.pending, t.bytes, cfg.Path, err)
	}
	observeCommit(t.tx.Stats(), time.Since(start))
	t.backend.crashPoint("committed")
}

// fatal crashes the process without releasing the batch lock. It panics in a new goroutine, because
// a panic in the caller's goroutine would run deferred calls first, and one of those calls would unlock
// the batch. The next writer would then panic on the closed transaction, and the operator would see
// that second panic instead of the message about the disk.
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

// bucket returns the bbolt handle for a bucket, or nil if the bucket does not exist.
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

// notNil converts a nil value to an empty one, because nil means "deleted" in the write buffer.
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
	if handle := t.bucket(bucket); handle != nil {
		return handle.Get(key)
	}
	return nil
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

// maxGrowth returns an upper bound on the number of bytes by which a commit can grow the file. In
// the worst case, every page in use is rewritten and the new data fills its pages only halfway.
func maxGrowth(inUse, newBytes int64, changes, pageSize int) int64 {
	const slack = 64 << 20 // bbolt enlarges the file in steps of 16 MiB
	growth := inUse + 2*newBytes + 4*int64(changes)*int64(pageSize) + slack
	if growth < 0 {
		return math.MaxInt64
	}
	return growth
}
