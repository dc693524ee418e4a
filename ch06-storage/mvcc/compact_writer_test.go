package mvcc

import (
	"fmt"
	"runtime"
	"testing"

	"insideetcd/ch06-storage/backend"

	"github.com/stretchr/testify/require"
)

// watchedBackend calls onDelete before each record is removed.
type watchedBackend struct {
	backend.Backend
	onDelete func()
}

func (b *watchedBackend) BatchTx() backend.BatchTx { return watchedTx{b.Backend.BatchTx(), b.onDelete} }

type watchedTx struct {
	backend.BatchTx
	onDelete func()
}

func (t watchedTx) UnsafeDelete(bucket backend.Bucket, key []byte) {
	t.onDelete()
	t.BatchTx.UnsafeDelete(bucket, key)
}

// A writer that arrives during a compaction must get its turn without waiting for the whole chunk of
// records to be removed.
func TestAWriterDoesNotWaitForAWholeCompactionChunk(t *testing.T) {
	const records = 5000
	m := startMember(t, t.TempDir()+"/db", Config{CompactionBatchLimit: 2 * records})
	defer m.stop()
	for i := range records {
		m.put("k", fmt.Sprint(i))
	}
	removed, before := 0, make(chan int, 1)

	// The callback runs before each record is removed. The first time, it starts a writer and waits until that
	// writer is queued for the lock. The writer reports how many records were removed before its turn.
	m.Store.b = &watchedBackend{m.b, func() {
		removed++
		if removed > 1 {
			return
		}
		go func() {
			txn := m.Write()
			before <- removed // The write lock protects removed.
			txn.End()
		}()
		for m.writers.Load() == 0 {
			runtime.Gosched()
		}
	}}
	m.compact(m.Rev())
	require.Less(t, <-before, records-1, "the writer waited until all records were removed")
	require.Equal(t, records-1, removed) // The newest record stays.
	m.requireIndexMatchesDisk()
}
