package backend

import (
	"bytes"
	"sync/atomic"

	bolt "go.etcd.io/bbolt"
)

// A ReadTx reads a fixed state of the database. It sees all the changes, committed or not, that writers
// had finished by unlocking the [BatchTx] before the ReadTx was locked. It never sees later changes.
// The slices that it returns point into the memory map or the write buffer, so they are valid only
// until Unlock and must not be modified.
//
// A ReadTx is not safe for concurrent use. It does not block other readers, and it blocks a commit
// only if the memory map may have to move. While it is locked, however, old pages cannot be reused and
// a file that Defrag has replaced cannot be freed, so it must not stay locked while waiting for a client.
type ReadTx interface {
	// Lock begins the transaction.
	Lock()

	// Unlock ends the transaction.
	Unlock()

	// UnsafeGet returns the value of key, or nil if there is none. A series of calls is faster if
	// the keys are in ascending order.
	UnsafeGet(bucket Bucket, key []byte) []byte

	// UnsafeRange returns the pairs in the range [key, endKey), in key order. If limit is positive,
	// it returns at most that many. If endKey is nil, it looks up key alone.
	UnsafeRange(bucket Bucket, key, endKey []byte, limit int64) (keys, vals [][]byte)

	// UnsafeForEach calls visitor for every pair in the bucket, in key order. It stops at the first
	// error and returns it. The visitor may read from the same transaction.
	UnsafeForEach(bucket Bucket, visitor func(k, v []byte) error) error
}

// A boltView is a bbolt read transaction that is shared by all readers that start between two
// commits. Each reader holds a reference to the view, and so does the backend until it opens the next
// view. The transaction ends when the last reference is released.
type boltView struct {
	tx      *bolt.Tx
	buckets [numBuckets]*bolt.Bucket // nil for a bucket that does not exist in tx
	refs    atomic.Int64
	closed  chan struct{} // closed when tx has ended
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

// concurrentReadTx implements ReadTx. It combines a view of the last commit with the uncommitted
// changes that have been buffered since.
type concurrentReadTx struct {
	backend *backend
	view    *boltView // nil while the transaction is not locked
	bufs    [numBuckets]bucketBuffer
	cursors [numBuckets]*bolt.Cursor
	at      cursorPosition
}

// A cursorPosition records the key on which the last UnsafeGet left its bucket's cursor.
type cursorPosition struct {
	bucket Bucket
	key    []byte // nil if the position is unknown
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
	*t = concurrentReadTx{backend: t.backend}
	view.release()
}

// cursor returns a cursor over the bucket's committed pairs, or nil if the view has no such bucket.
func (t *concurrentReadTx) cursor(bucket Bucket) *bolt.Cursor {
	if t.cursors[bucket] == nil && t.view.buckets[bucket] != nil {
		t.cursors[bucket] = t.view.buckets[bucket].Cursor()
	}
	return t.cursors[bucket]
}

func (t *concurrentReadTx) UnsafeGet(bucket Bucket, key []byte) []byte {
	if change, ok := t.bufs[bucket].get(key); ok {
		return change.val
	}
	return t.committed(bucket, key)
}

// maxSteps is how many times [concurrentReadTx.committed] advances its cursor in search of a key
// before it starts over from the root of the tree. Starting over costs about as much as ten steps.
const maxSteps = 4

// committed looks up key in the last commit, ignoring buffered changes. When keys are read in
// ascending order, each is usually just after the previous one, so the method moves the cursor forward
// a few times before it resorts to a full search.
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

// unmapBytes is how many bytes of keys and values a long scan reads before it calls [unmapPages] to
// release the memory that they occupy.
const unmapBytes = 32 << 20

func (t *concurrentReadTx) UnsafeRange(bucket Bucket, key, endKey []byte, limit int64) (keys, vals [][]byte) {
	if endKey == nil {
		return one(key, t.UnsafeGet(bucket, key))
	}
	return collect(limit, func(fn func(k, v []byte) bool) { t.visit(bucket, key, endKey, fn) })
}

// UnsafeForEach implements ReadTx. A call may read the whole file, as happens at every startup. To
// limit memory use, the method therefore periodically unmaps the pages that it has read. That is only
// an optimization. Slices that the visitor has kept remain valid, because their pages are mapped again
// on demand.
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

// visit calls fn for each pair in the range [key, end) until fn returns false. It merges the
// committed pairs with the buffered changes, which take precedence.
func (t *concurrentReadTx) visit(bucket Bucket, key, end []byte, fn func(k, v []byte) bool) {
	changes := t.bufs[bucket].between(key, end)
	var c *bolt.Cursor // a separate cursor, because fn may move t's cursor by calling UnsafeGet
	if committed := t.view.buckets[bucket]; committed != nil {
		c = committed.Cursor()
	}

	// emit passes a pair to fn, unless it is a deletion, and reports whether to continue.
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
				return true // the change replaces the committed pair
			}
		}
		return emit(k, v)
	})

	for !done && len(changes) > 0 {
		emit(changes[0].key, changes[0].val)
		changes = changes[1:]
	}
}

// visitCommitted uses c to iterate over the keys in the range [key, end), and calls fn for each
// key-value pair until fn returns false. A nil end means that there is no upper bound.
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

// one returns a single key-value pair in the form that UnsafeRange returns. The result is empty if
// val is nil.
func one(key, val []byte) (keys, vals [][]byte) {
	if val == nil {
		return nil, nil
	}
	return [][]byte{key}, [][]byte{val}
}

// collect returns the key-value pairs produced by an iterator. If limit is positive, it stops after
// that many pairs.
func collect(limit int64, visit func(fn func(k, v []byte) bool)) (keys, vals [][]byte) {
	visit(func(k, v []byte) bool {
		keys, vals = append(keys, k), append(vals, v)
		return limit <= 0 || int64(len(keys)) < limit
	})
	return keys, vals
}

// forEach calls visitor for each key-value pair produced by an iterator. It stops at the first
// error and returns it.
func forEach(visitor func(k, v []byte) error, visit func(fn func(k, v []byte) bool)) (err error) {
	visit(func(k, v []byte) bool {
		err = visitor(k, v)
		return err == nil
	})
	return err
}
