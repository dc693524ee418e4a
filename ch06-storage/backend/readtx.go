package backend

import (
	"bytes"
	"sync"
	"sync/atomic"

	bolt "go.etcd.io/bbolt"
)

// ReadTx reads one state of the file: that at Lock, including all changes of batch transactions
// that were unlocked before, and none of later ones. Returned slices refer to the memory map or
// the write buffer: they are valid until Unlock and must not be changed.
//
// Every ReadTx is for one goroutine. It blocks neither the writer nor other readers. But while it
// is open, old pages cannot be used again and a file that Defrag has replaced is not freed, so it
// must not be kept while waiting for a client.
type ReadTx interface {
	Lock()
	Unlock()
	// UnsafeGet returns the value of key, nil if there is none. It is faster if many keys are
	// read in ascending order.
	UnsafeGet(bucket Bucket, key []byte) []byte
	// UnsafeRange returns the pairs with key <= k < endKey in key order, at most limit
	// of them if limit > 0. With a nil endKey it returns the one pair of key.
	UnsafeRange(bucket Bucket, key, endKey []byte, limit int64) (keys, vals [][]byte)
	// UnsafeForEach calls visitor for every pair of the bucket in key order and stops
	// at the first error, which it returns. The visitor may read from the same transaction.
	UnsafeForEach(bucket Bucket, visitor func(k, v []byte) error) error
}

// boltView is a bbolt read transaction that all readers between two commits share. The backend
// has one reference until the view is replaced. The transaction ends when the last reference is
// released.
type boltView struct {
	tx      *bolt.Tx
	buckets [numBuckets]*bolt.Bucket // nil if the bucket did not exist then
	cursors [numBuckets]sync.Pool    // unused *bolt.Cursor
	refs    atomic.Int64
	closed  chan struct{}
}

func newBoltView(tx *bolt.Tx) *boltView {
	v := &boltView{tx: tx, closed: make(chan struct{})}
	for b := range v.buckets {
		v.buckets[b] = tx.Bucket(bucketNames[b])
	}
	v.refs.Store(1)
	return v
}

func (v *boltView) release() {
	if v.refs.Add(-1) > 0 {
		return
	}
	if err := v.tx.Rollback(); err != nil {
		panic("backend: cannot end a read transaction: " + err.Error())
	}
	close(v.closed)
}

// concurrentReadTx has a shared view and the write buffer that belongs to it.
type concurrentReadTx struct {
	backend *backend
	view    *boltView // nil: not locked
	bufs    [numBuckets]bucketBuffer
	cursors [numBuckets]*bolt.Cursor
	at      cursorPosition
}

// cursorPosition is where the last UnsafeGet has left the cursor of its bucket.
type cursorPosition struct {
	bucket Bucket
	key    []byte // nil: unknown
}

func (t *concurrentReadTx) Lock() {
	if t.view != nil {
		panic("backend: ReadTx locked twice")
	}
	b := t.backend
	b.mu.Lock()
	t.view, t.bufs = b.view, b.published
	t.view.refs.Add(1)
	b.mu.Unlock()
}

func (t *concurrentReadTx) Unlock() {
	view := t.view
	for bucket, c := range t.cursors {
		if c != nil {
			view.cursors[bucket].Put(c)
		}
	}
	*t = concurrentReadTx{backend: t.backend}
	view.release()
}

// cursor returns a cursor for the committed pairs of the bucket, nil if there are none.
func (t *concurrentReadTx) cursor(bucket Bucket) *bolt.Cursor {
	if t.cursors[bucket] == nil && t.view.buckets[bucket] != nil {
		if c, ok := t.view.cursors[bucket].Get().(*bolt.Cursor); ok {
			t.cursors[bucket] = c
		} else {
			t.cursors[bucket] = t.view.buckets[bucket].Cursor()
		}
	}
	return t.cursors[bucket]
}

func (t *concurrentReadTx) UnsafeGet(bucket Bucket, key []byte) []byte {
	if change, ok := t.bufs[bucket].get(key); ok {
		return change.val
	}
	return t.committed(bucket, key)
}

// maxSteps is how many pairs after the last one are tried before the tree is searched. A search
// costs as much as ten steps.
const maxSteps = 4

// committed returns the value of key from the committed pairs. If keys are read in ascending
// order, the next one is mostly a few steps after the last.
func (t *concurrentReadTx) committed(bucket Bucket, key []byte) []byte {
	c := t.cursor(bucket)
	if c == nil {
		return nil
	}
	if at := t.at; at.key != nil && at.bucket == bucket && bytes.Compare(at.key, key) < 0 {
		for range maxSteps {
			k, v := c.Next()
			order := bytes.Compare(k, key)
			if k == nil || order > 0 {
				break
			}
			if order == 0 {
				t.at.key = k
				return v
			}
		}
	}
	k, v := c.Seek(key)
	if !bytes.Equal(k, key) {
		t.at.key = nil
		return nil
	}
	t.at = cursorPosition{bucket, k}
	return v
}

// unmapBytes is how many bytes of pairs are visited between two calls of unmapPages.
const unmapBytes = 32 << 20

func (t *concurrentReadTx) UnsafeRange(bucket Bucket, key, endKey []byte, limit int64) (keys, vals [][]byte) {
	if endKey == nil {
		return one(key, t.UnsafeGet(bucket, key))
	}
	return collect(limit, func(fn func(k, v []byte) bool) { t.visit(bucket, key, endKey, fn) })
}

// UnsafeForEach may read the whole file, as it does at every start. So it releases the memory of
// the pages that were read; if visitor has kept slices of them, they are mapped again when they
// are used.
func (t *concurrentReadTx) UnsafeForEach(bucket Bucket, visitor func(k, v []byte) error) error {
	visited := 0 // bytes since the last call of unmapPages
	return forEach(visitor, func(fn func(k, v []byte) bool) {
		t.visit(bucket, nil, nil, func(k, v []byte) bool {
			visited += len(k) + len(v)
			if visited >= unmapBytes {
				unmapPages(t.view.tx)
				visited = 0
			}
			return fn(k, v)
		})
	})
}

// visit merges the committed pairs with the buffered changes, which replace them.
func (t *concurrentReadTx) visit(bucket Bucket, key, end []byte, fn func(k, v []byte) bool) {
	changes := t.bufs[bucket].between(key, end)
	var c *bolt.Cursor // not t.cursor, which fn would move by calling UnsafeGet
	if committed := t.view.buckets[bucket]; committed != nil {
		c = committed.Cursor()
	}
	done := false
	emit := func(k, v []byte) bool {
		done = v != nil && !fn(k, v)
		return !done
	}

	visitCommitted(c, key, end, func(k, v []byte) bool {
		for len(changes) > 0 {
			order := bytes.Compare(changes[0].key, k)
			if order > 0 {
				break
			}
			change := changes[0]
			changes = changes[1:]
			if !emit(change.key, change.val) {
				return false
			}
			if order == 0 {
				return true
			}
		}
		return emit(k, v)
	})
	for !done && len(changes) > 0 {
		emit(changes[0].key, changes[0].val)
		changes = changes[1:]
	}
}

// get finds key with a cursor that may be used again; nil if it is not there.
func get(c *bolt.Cursor, key []byte) []byte {
	if c == nil {
		return nil
	}
	if k, v := c.Seek(key); bytes.Equal(k, key) {
		return v
	}
	return nil
}

// visitCommitted calls fn for the pairs with key <= k < end until it returns false; a nil end
// means no upper limit.
func visitCommitted(c *bolt.Cursor, key, end []byte, fn func(k, v []byte) bool) {
	if c == nil {
		return
	}
	for k, v := c.Seek(key); k != nil; k, v = c.Next() {
		if end != nil && bytes.Compare(k, end) >= 0 {
			return
		}
		if !fn(k, v) {
			return
		}
	}
}

func one(key, val []byte) (keys, vals [][]byte) {
	if val == nil {
		return nil, nil
	}
	return [][]byte{key}, [][]byte{val}
}

func collect(limit int64, visit func(fn func(k, v []byte) bool)) (keys, vals [][]byte) {
	visit(func(k, v []byte) bool {
		keys, vals = append(keys, k), append(vals, v)
		return limit <= 0 || int64(len(keys)) < limit
	})
	return keys, vals
}

func forEach(visitor func(k, v []byte) error, visit func(fn func(k, v []byte) bool)) (err error) {
	visit(func(k, v []byte) bool {
		err = visitor(k, v)
		return err == nil
	})
	return err
}
