package leases

import (
	"encoding/binary"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch06-storage/backend"
	"insideetcd/ch06-storage/interval"
	"insideetcd/ch06-storage/lease"
	"insideetcd/labs/internal/explain"
)

// disk stands for a member's backend and store. It has only the methods that a lessor needs, and notes
// what is deleted. Where the real lock would block forever, the test fails.
type disk struct {
	backend.BatchTx
	*explain.Story
	locked  bool
	begun   int               // transactions
	keys    [][]string        // deleted by each transaction that has ended
	records []lease.ID        // deleted
	before  map[string]func() // called once, before "begin", "delete" or "end"
}

func newDisk(story *explain.Story) *disk { return &disk{Story: story, before: map[string]func(){}} }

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
	expect(d, ruleTogether, lang.Text{EN: "the record is deleted in the transaction", ZH: "記錄是在交易中刪除的"}, true, d.locked && d.begun > len(d.keys))
	expect(d, ruleTogether, lang.Text{EN: "bucket", ZH: "記錄所在的bucket"}, backend.BucketLease, bucket)
	d.records = append(d.records, lease.ID(binary.BigEndian.Uint64(key)))
}

func (d *disk) reach(step string) {
	if call := d.before[step]; call != nil {
		delete(d.before, step)
		call()
	}
}

func (d *disk) begin() lease.TxnDelete {
	d.reach("begin")
	d.Lock()
	d.begun++
	return &txn{disk: d}
}

type txn struct {
	disk *disk
	keys []string
	done bool
}

func (t *txn) DeleteRange(iv interval.Interval) (n, rev int64) {
	t.disk.reach("delete")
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
