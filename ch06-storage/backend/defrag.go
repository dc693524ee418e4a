package backend

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"slices"
	"time"

	bolt "go.etcd.io/bbolt"
)

var (
	// ErrNoSpaceForCopy means that a defragmentation gave up because its copy of the database would
	// have left less than Config.DiskReserve bytes free.
	ErrNoSpaceForCopy = errors.New("the disk is too full for a copy of the data in use; free some space, " +
		"or stop the member and use 'etcdctl defrag --data-dir', which needs no reserve for the log")

	// ErrDefragStopped is returned by a defragmentation after StopDefrag has been called.
	ErrDefragStopped = errors.New("backend: cannot defragment, because the database was closed or replaced by a snapshot")
)

// maxBacklogChunks limits the backlog of writes that a defragmentation has yet to apply to its copy
// of the database. The limit is measured in chunks of Config.DefragChunk bytes. When the backlog
// exceeds the limit, writers have to wait until the copy has caught up.
const maxBacklogChunks = 32

// maxPairBytes caps how much a single key-value pair counts toward the size of a chunk, the amount
// that a defragmentation copies in one commit. A chunk thus holds many pairs even when the values are
// large. Every commit rewrites the last leaf page of the copy and can leave a hole behind. With only
// a few pairs per commit, those holes would make the defragmented file much larger than its contents.
const maxPairBytes = 8 << 10

// busySyncBytes is how much a defragmentation writes to its copy of the database between syncs, while
// writers are active. A sync of the write-ahead log may have to wait for a sync of the copy, so syncs
// of the copy must be kept short. When there are no writers, speed matters more, and the copy is
// synced only when bbolt grows the file, which it does every 16 MiB.
const busySyncBytes = 1 << 20

// A defrag is the state of a running defragmentation.
//
// bbolt reuses free pages but never returns them to the file system, so the only way to shrink the
// database is to copy its key-value pairs to a new file. Blocking writers for the whole copy could
// stall the member for many seconds. Instead the work is divided into short steps (see DefragStep),
// and writes continue in between:
//
//  1. beginDefrag creates the empty copy. From then on, every write to the batch is also appended
//     to a queue.
//  2. copyChunk appends the next chunk of existing pairs to the same queue, and then applies the
//     whole queue to the copy. It is repeated until no pairs remain.
//  3. switchFiles blocks writers, applies the queue one last time, and renames the copy over the
//     original file. From then on, new readers use the new file.
//  4. closeOldFile closes the old file once the readers that are still using it have finished.
//
// Because chunks and writes share one queue, an old value can never overwrite a newer one. A write
// that happens after its key was copied follows the chunk in the queue. A write that happens earlier
// is already reflected in the chunk, since chunks are read from the batch. For example:
//
//	event               database      added to the queue   copy, once the queue is applied
//	first chunk         a=1 b=1 c=1   a=1, b=1             a=1 b=1
//	delete a, put c=2   b=1 c=2       delete a, c=2        b=1 c=2
//	second chunk        b=1 c=2       c=2                  b=1 c=2
//
// Invariants:
//  1. The queue is appended to only under the batch lock, so it has the same order as the writes.
//     Applying it to the copy yields the same pairs as in the batch, except for the keys that have
//     yet to be copied (the remaining field).
//  2. Until the rename, only the original file matters. If the process crashes, the next Open
//     removes the unfinished copy.
//  3. At the time of the rename, both files are on disk with the same pairs and the same consistent
//     index, because no writer can run between the last commit and the switch (regression S3).
//  4. No rename happens after StopDefrag (regression S4). Otherwise the copy could overwrite a
//     snapshot from the leader that has been moved to the same path.
//
// Regressions S3 and S4 are bugs that etcd once had. They are described in final/test/REGRESSIONS.md.
//
// The queue is guarded by the batch lock, and the other fields by backend.defragMu. The methods in
// this file use the batch's embedded Mutex directly, because [batchTx.Unlock] would also publish
// the buffered changes and might commit them.
type defrag struct {
	dst       *bolt.DB   // the copy
	remaining []keyRange // keys that have not been in a chunk yet, as one range per bucket
	queue     changes    // changes that are waiting to be applied to the copy
	spare     changes    // the previous step's queue, kept so that its memory can be reused

	mappedBytes   int // bytes read from the original since readAhead last released their pages
	unsyncedBytes int // bytes written to the copy since a step last synced it
}

// A keyRange is the part of a bucket that a defragmentation has yet to copy. Both bounds are
// inclusive. The upper bound is the last key that the bucket had when the defragmentation began.
// Greater keys are new writes, which are forwarded to the copy anyway. Without a fixed end, the
// copying might never catch up with a writer that keeps appending.
type keyRange struct{ bucket, from, last []byte }

// A change is an operation to apply to a defragmentation's copy of the database. It is normally a
// put. If value is nil, it deletes the key, and if key is nil too, it only creates the bucket.
type change struct{ bucket, key, value []byte }

// The changes type is a list of writes whose keys and values share one reusable buffer. If each key
// and value were allocated separately, a defragmentation would produce at least as much garbage as
// the database has data.
type changes struct {
	all  []change
	data []byte
}

// keep copies b into the shared buffer and returns the copy, which is nil only if b is nil.
func (c *changes) keep(b []byte) []byte {
	if len(b) == 0 {
		return slices.Clone(b)
	}
	c.data = append(c.data, b...)
	return c.data[len(c.data)-len(b):]
}

// size returns the total size of the keys and values in bytes.
func (c *changes) size() int { return len(c.data) }

// emptied returns an empty list that reuses c's memory.
func (c *changes) emptied() changes { return changes{c.all[:0], c.data[:0]} }

// enqueue appends a change to the queue. It does nothing if d is nil, so that the batch can call
// enqueue without checking whether a defragmentation is running. The key and value are copied, because
// they may point into pages that are reused after the next commit. The caller must hold the batch lock.
func (d *defrag) enqueue(bucket, key, value []byte) {
	if d != nil {
		d.queue.all = append(d.queue.all, change{bucket, d.queue.keep(key), d.queue.keep(value)})
	}
}

func (b *backend) Defrag() error {
	runsBefore := b.defragRuns.Load()
	b.defragSem <- struct{}{}
	defer func() { <-b.defragSem }()

	// Start a run, unless another caller has started one since this call began. Such a run has finished
	// by now, and has done this call's work too.
	if b.defragRuns.CompareAndSwap(runsBefore, runsBefore+1) {
		b.defragErr = b.runDefrag()
	}
	return b.defragErr
}

// runDefrag performs all the steps of one defragmentation.
func (b *backend) runDefrag() (err error) {
	defragInflight.Set(1)
	defer defragInflight.Set(0)

	start := time.Now()
	before := b.Size()
	for done := false; !done; {
		done, err = b.DefragStep()
		if err != nil {
			return err
		}
	}

	took := time.Since(start)
	defragSeconds.Observe(took.Seconds())
	b.cfg.Logger.Info("defragmented", "path", b.cfg.Path, "bytes_before", before, "bytes_after", b.Size(), "took", took)
	return nil
}

func (b *backend) DefragStep() (done bool, err error) {
	// Closing the old file may have to wait for a backup, and must not block StopDefrag meanwhile.
	afterUnlock := func() {}
	defer func() { afterUnlock() }()

	b.defragMu.Lock()
	defer b.defragMu.Unlock()

	switch d := b.batch.defrag; {
	case b.defragStopped:
		return false, ErrDefragStopped
	case d == nil:
		err = b.beginDefrag()
	case len(d.remaining) > 0:
		err = b.copyChunk(d)
	default:
		// Everything has been copied. Hold the old file open, so that its space can be freed gradually.
		old, snapshots := b.db, b.snapshots
		free := keepBlocks(b.cfg.Path)
		err = b.switchFiles(d)
		if err == nil {
			afterUnlock = func() { b.closeOldFile(old, snapshots, free) }
			return true, nil
		}
		free() // the file has not been replaced, so this only closes it
	}

	if err != nil {
		b.removeCopy()
		err = fmt.Errorf("backend: defragmentation of %s failed, the file is unchanged: %w", b.cfg.Path, err)
	}
	return false, err
}

func (b *backend) StopDefrag() {
	b.defragMu.Lock()
	defer b.defragMu.Unlock()
	b.defragStopped = true
	b.removeCopy()
}

// beginDefrag creates the empty file that the database will be copied to, and records which keys have
// to be copied. From then on, the batch also queues each of its changes for the copy.
func (b *backend) beginDefrag() error {
	dst, err := createCopy(b.cfg)
	if err != nil {
		return err
	}
	d := &defrag{dst: dst}

	b.batch.Mutex.Lock()
	defer b.batch.Mutex.Unlock()

	// Commit first, because Cursor.Last is unreliable on pages that uncommitted deletes have emptied.
	b.batch.unsafeCommit(false)
	b.batch.defrag = d
	return b.batch.tx.ForEach(func(name []byte, bucket *bolt.Bucket) error {
		name = bytes.Clone(name)
		last, _ := bucket.Cursor().Last()
		d.remaining = append(d.remaining, keyRange{bucket: name, last: bytes.Clone(last)})
		d.enqueue(name, nil, nil) // create the bucket even if it is empty
		return nil
	})
}

// copyChunk copies the next chunk of key-value pairs to the new file, along with the changes that
// writers have queued since the last step.
//
// Normally writers are blocked only while the chunk is read, not while it is written. But if writers
// produce changes faster than the new file absorbs them, the queue would grow without bound. When the
// backlog is too large, copyChunk therefore keeps the batch lock until the chunk has been written.
func (b *backend) copyChunk(d *defrag) error {
	b.readAhead(d) // only an optimization, which brings the chunk's pages into memory

	b.batch.Mutex.Lock()
	writersActive := len(d.queue.all) > 0
	fallingBehind := d.queue.size() > maxBacklogChunks*b.cfg.DefragChunk
	d.enqueueChunk(b.batch.tx, b.cfg.DefragChunk)
	queued := d.takeQueue()
	if fallingBehind {
		defer b.batch.Mutex.Unlock()
	} else {
		b.batch.Mutex.Unlock()
	}
	b.crashPoint("chunk")

	// Always sync the last chunk, so that little is left to sync while switchFiles blocks writers.
	d.unsyncedBytes += queued.size()
	mustSync := len(d.remaining) == 0 || writersActive && d.unsyncedBytes >= busySyncBytes
	return b.writeCopy(d, queued, mustSync)
}

// enqueueChunk reads about size bytes of uncopied key-value pairs from tx and appends them to the queue.
// It reads them in key order, so that the copy's pages are filled one after another.
func (d *defrag) enqueueChunk(tx *bolt.Tx, size int) {
	for ; len(d.remaining) > 0; d.remaining = d.remaining[1:] {
		r := &d.remaining[0]
		c := tx.Bucket(r.bucket).Cursor()
		for k, v := c.Seek(r.from); k != nil && bytes.Compare(k, r.last) <= 0; k, v = c.Next() {
			if size <= 0 {
				r.from = bytes.Clone(k) // the next chunk starts here
				return
			}
			d.enqueue(r.bucket, k, v)
			size -= min(len(k)+len(v), maxPairBytes)
		}
	}
}

// takeQueue returns the queued changes and leaves the queue empty. The result is valid until the
// next step of the defragmentation, which reuses its memory. The caller must hold the batch lock.
func (d *defrag) takeQueue() changes {
	d.queue, d.spare = d.spare.emptied(), d.queue
	return d.spare
}

// writeCopy applies the queued changes to the copy of the database in one transaction, and syncs the
// copy if mustSync is set. Only the final sync is needed for safety, because an unfinished copy is
// discarded after a crash anyway. The earlier syncs just keep unsynced data from piling up.
func (b *backend) writeCopy(d *defrag, queued changes, mustSync bool) error {
	if b.freeBytes(b.cfg.Path)-int64(queued.size()) < b.cfg.DiskReserve {
		return ErrNoSpaceForCopy
	}

	if mustSync {
		d.unsyncedBytes = 0
	}
	d.dst.NoSync = b.cfg.UnsafeNoFsync || !mustSync

	return d.dst.Update(func(tx *bolt.Tx) error {
		for _, c := range queued.all {
			bucket, err := tx.CreateBucketIfNotExists(c.bucket)
			if err != nil {
				return err
			}
			bucket.FillPercent = keyFillPercent
			if c.value != nil {
				err = bucket.Put(c.key, c.value)
			} else if c.key != nil {
				err = bucket.Delete(c.key)
			}
			if err != nil {
				return err
			}
		}
		return nil
	})
}

// switchFiles brings the defragmented copy fully up to date, and replaces the original file with the
// copy. The batch lock is held throughout, since a write between those two steps would be missing from
// the copy (invariant 3 of [defrag]).
func (b *backend) switchFiles(d *defrag) error {
	b.batch.Mutex.Lock()
	defer b.batch.Mutex.Unlock()

	// The commit writes the consistent index to the batch, and thereby adds it to the queue.
	b.batch.unsafeCommit(false)
	if err := b.writeCopy(d, d.takeQueue(), true); err != nil {
		return err
	}
	b.crashPoint("copied")

	if err := b.renameAndUse(d.dst, b.cfg.Path); err != nil {
		return err
	}
	b.batch.defrag = nil
	return nil
}

// removeCopy aborts the running defragmentation, if any, and deletes its copy. The caller must hold
// defragMu.
func (b *backend) removeCopy() {
	b.batch.Mutex.Lock()
	d := b.batch.defrag
	b.batch.defrag = nil
	b.batch.Mutex.Unlock()

	if d != nil {
		path := d.dst.Path()
		closeErr := d.dst.Close()
		if err := errors.Join(closeErr, os.Remove(path)); err != nil {
			b.cfg.Logger.Warn("cannot remove the copy of a defragmentation; the next start will retry", "error", err)
		}
	}
}
