package backend

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"time"

	bolt "go.etcd.io/bbolt"
)

// The reasons for which a defragmentation gives up.
var (
	ErrNoSpaceForCopy = errors.New("the disk is too full for a copy of the data in use; free some space, " +
		"or stop the member and use 'etcdctl defrag --data-dir', which needs no reserve for the log")
	ErrDefragStopped = errors.New("backend: cannot defragment, the database was closed, or replaced by a snapshot")
)

// maxBehind is how many slices' worth of changes are written to the copy while writers continue.
const maxBacklogChunks = 32

// maxPairBytes is the most that a pair counts towards a slice, which so has many pairs even if they
// are large. Each commit moves the copy's last leaf, and may leave a hole as large as a pair or two.
const maxPairBytes = 8 << 10

// busySyncBytes is how much is written to the copy between two syncs while writers are active. A
// sync of the log may have to wait for a sync of the copy, so those must be short. Without writers
// speed matters more, and the copy is only synced when bbolt grows the file, every 16 MiB.
const busySyncBytes = 1 << 20

// defrag copies the file while it is in use. All that the copy lacks goes through one list: the
// changes of writers, and the next slice of the old pairs. Each step writes this list to the copy.
//
//	the file        the list            the copy
//	a=1 b=1 c=1     a=1 b=1 (a slice)   a=1 b=1
//	b=1 c=2         delete a, c=2       b=1 c=2
//
// Invariants:
//  1. The list is appended to under the batch lock, so its order is that of the batch. The copy
//     with the list applied has the same pairs as the batch, except for keys in rest.
//  2. Until the rename the file alone counts. A crash leaves a copy that the next Open removes.
//  3. At the rename both files are on disk, with the same pairs and the same consistent index: no
//     writer comes between the last commit and the switch (regression S3).
//  4. There is no rename after StopDefrag (regression S4).
type defrag struct {
	dst       *bolt.DB   // the copy
	remaining []keyRange // keys that have not been in a chunk yet, as one range per bucket
	queue     changes    // changes that are waiting to be applied to the copy
	spare     changes    // the previous step's queue, kept so that its memory can be reused

	mappedBytes   int // bytes read from the original since the last call to unmapPages
	unsyncedBytes int // bytes written to the copy since a step last synced it
}

// keyRange ends at the last key that its bucket had at the beginning. Later keys are in the list
// anyway, and the slices might never overtake a writer that appends.
type keyRange struct{ bucket, from, last []byte }

// change is a put. Without a value it is a delete, and without a key it only creates the bucket.
type change struct{ bucket, key, value []byte }

// note appends to the list, if a defragmentation runs. It copies key and value, which may be in
// pages that are used again after the next commit.
func (d *defrag) enqueue(bucket, key, value []byte) {
	if d != nil {
		d.queue.all = append(d.queue.all, change{bucket, d.queue.keep(key), d.queue.keep(value)})
	}
}

func (b *backend) Defrag() error {
	runsBefore := b.defragRuns.Load()
	b.defragSem <- struct{}{}
	defer func() { <-b.defragSem }()

	// If another caller has begun a run since we arrived, that run has done our work too.
	if b.defragRuns.CompareAndSwap(runsBefore, runsBefore+1) {
		b.defragErr = b.runDefrag()
	}
	return b.defragErr
}

// runDefrag does all the steps of one defragmentation.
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
		old := b.db
		free := keepBlocks(b.cfg.Path)
		err = b.switchFiles(d)
		if err == nil {
			b.closeOldFile(old, free)
			return true, nil
		}
		free()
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

// beginDefrag creates an empty copy. From here on the batch notes its changes.
func (b *backend) beginDefrag() error {
	dst, err := createCopy(b.cfg)
	if err != nil {
		return err
	}
	d := &defrag{dst: dst}

	b.batch.Mutex.Lock()
	defer b.batch.Mutex.Unlock()
	b.batch.unsafeCommit(false) // Last must not meet pages that the batch has emptied
	b.batch.defrag = d
	return b.batch.tx.ForEach(func(name []byte, bucket *bolt.Bucket) error {
		name = bytes.Clone(name)
		last, _ := bucket.Cursor().Last()
		d.remaining = append(d.remaining, keyRange{bucket: name, last: bytes.Clone(last)})
		d.enqueue(name, nil, nil) // create the bucket even if it is empty
		return nil
	})
}

// copySlice writes the next slice to the copy, with the changes since the last one. Writers wait
// only while the slice is read, unless they are faster than the copy: the list must not grow
// without end.
func (b *backend) copyChunk(d *defrag) error {
	b.readAhead(d)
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
	b.step("chunk")

	// The last slice is synced too, so that little is left to sync while writers wait for the switch.
	d.unsyncedBytes += queued.size()
	mustSync := len(d.remaining) == 0 || writersActive && d.unsyncedBytes >= busySyncBytes
	return b.writeCopy(d, queued, mustSync)
}

// noteSlice moves pairs of about size bytes from rest to the list. They are in key order, so the
// pages of the copy are filled one after the other.
func (d *defrag) enqueueChunk(tx *bolt.Tx, size int) {
	for ; len(d.remaining) > 0; d.remaining = d.remaining[1:] {
		r := &d.remaining[0]
		c := tx.Bucket(r.bucket).Cursor()
		for k, v := c.Seek(r.from); k != nil && bytes.Compare(k, r.last) <= 0; k, v = c.Next() {
			if size <= 0 {
				r.from = bytes.Clone(k)
				return
			}
			d.enqueue(r.bucket, k, v)
			size -= min(len(k)+len(v), maxPairBytes)
		}
	}
}

// take empties the list. What it returns is valid until the next step.
func (d *defrag) takeQueue() changes {
	d.queue, d.spare = d.spare.emptied(), d.queue
	return d.spare
}

// writeCopy commits list to the copy. Only the last commit needs a sync to be safe, because a crash
// before the rename discards the copy anyway.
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

// switchFiles catches up for the last time, and makes the copy the file (invariant 3).
func (b *backend) switchFiles(d *defrag) error {
	b.batch.Mutex.Lock()
	defer b.batch.Mutex.Unlock()
	b.batch.unsafeCommit(false)
	if err := b.writeCopy(d, d.takeQueue(), true); err != nil {
		return err
	}
	b.step("copied")
	b.batch.defrag = nil
	b.replaceFile(d.dst)
	return nil
}

// removeCopy ends the defragmentation, if one runs. The caller holds defragMu.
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
