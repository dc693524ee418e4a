package leases

import (
	"encoding/binary"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch06-storage/backend"
	"insideetcd/ch06-storage/interval"
	"insideetcd/ch06-storage/lease"
	"insideetcd/labs/internal/explain"
)

// A disk stands in for a member's backend and store. It implements only the methods that a lessor needs, and
// records what is deleted. Where the real lock would block forever, it fails the test instead.
type disk struct {
	backend.BatchTx
	*explain.Story
	locked  bool
	begun   int               // the number of transactions that have begun
	keys    [][]string        // the keys that each finished transaction has deleted
	records []lease.ID        // the leases whose records have been deleted
	before  map[string]func() // hooks that run once, before "begin", "delete KEY" or "end"
}

func newDisk(story *explain.Story) *disk { return &disk{Story: story, before: map[string]func(){}} }

// A diskBackend is a backend whose batch transaction is a disk.
type diskBackend struct {
	backend.Backend
	disk *disk
}

func (b diskBackend) BatchTx() backend.BatchTx { return b.disk }

func (d *disk) Lock() {
	expect(d, ruleTogether, lang.Text{EN: "the backend is locked twice", ZH: "對backend重複加鎖"}, false, d.locked)
	d.locked = true
}

func (d *disk) Unlock()                                                     { d.locked = false }
func (d *disk) UnsafeCreateBucket(backend.Bucket)                           {}
func (d *disk) UnsafePut(_ backend.Bucket, _, _ []byte)                     {}
func (d *disk) UnsafeForEach(backend.Bucket, func(k, v []byte) error) error { return nil }

func (d *disk) UnsafeDelete(bucket backend.Bucket, key []byte) {
	inTransaction := d.locked && d.begun > len(d.keys)
	label := lang.Text{EN: "the record is deleted in the transaction", ZH: "記錄是在交易中刪除的"}
	expect(d, ruleTogether, label, true, inTransaction)
	expect(d, ruleTogether, lang.Text{EN: "bucket", ZH: "記錄所在的bucket"}, backend.BucketLease, bucket)
	d.records = append(d.records, lease.ID(binary.BigEndian.Uint64(key)))
}

// reach runs and removes the hook for a step, if there is one.
func (d *disk) reach(step string) {
	if call := d.before[step]; call != nil {
		delete(d.before, step)
		call()
	}
}

// begin starts a transaction. The lessor calls it to delete the keys of a lease.
func (d *disk) begin() lease.TxnDelete {
	d.reach("begin")
	d.Lock()
	d.begun++
	return &txn{disk: d}
}

// A txn collects the keys that the lessor deletes. They are added to disk.keys only if End is called.
type txn struct {
	disk *disk
	keys []string
	done bool
}

func (t *txn) DeleteRange(iv interval.Interval) (n, rev int64) {
	t.disk.reach("delete " + string(iv.Begin()))
	expect(t.disk, ruleTogether, lang.Text{EN: "a single key is deleted", ZH: "一次只刪除一個鍵"}, true, iv.IsPoint())
	t.keys = append(t.keys, string(iv.Begin()))
	return 1, 0
}

func (t *txn) End() {
	if !t.done {
		t.disk.reach("end")
		t.disk.keys = append(t.disk.keys, t.keys)
	}
	t.Abort()
}

func (t *txn) Abort() {
	if !t.done {
		t.done = true
		t.disk.Unlock()
	}
}
