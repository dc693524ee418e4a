package mvcc

import (
	"bytes"
	"runtime"
	"time"

	"insideetcd/ch01-intro/api/mvccpb"
	"insideetcd/ch06-storage/backend"
)

// Compact implements KV. It returns after new readers can no longer read revisions before rev,
// and after the disk says so. The records are removed later.
func (s *Store) Compact(rev int64) (<-chan struct{}, error) {
	s.writeMu.Lock()
	defer s.writeMu.Unlock()
	s.mu.Lock()
	currentRev, compactRev, begun := s.currentRev, s.compactRev, s.compacted
	s.mu.Unlock()
	if rev <= compactRev {
		return begun, ErrCompacted
	}
	if rev > currentRev {
		return nil, ErrFutureRev
	}
	// On disk BEFORE the first record is removed: a restart in the middle of the compaction must
	// know its revision, and the current revision (regression S6).
	tx := s.b.BatchTx()
	tx.Lock()
	tx.UnsafePut(backend.BucketMeta, backend.MetaScheduledCompactRev, Revision{Main: rev}.AppendTo(nil))
	if s.cfg.OnCompact != nil {
		s.cfg.OnCompact(tx)
	}
	tx.Unlock()
	s.b.ForceCommit()
	return s.startCompaction(rev), nil
}

// compaction removes the records that are no longer needed after the store was compacted at rev.
type compaction struct {
	rev          int64
	olderReaders <-chan struct{} // closed when the last reader has ended that may read before rev
	done         chan struct{}

	from    []byte    // where the next slice begins
	began   time.Time // of the first slice
	removed int       // number of records
}

// startCompaction makes revisions before rev unreadable for new readers. Their records are
// removed AFTER the previous compaction is done, and AFTER the last reader that may still read
// them.
func (s *Store) startCompaction(rev int64) <-chan struct{} {
	s.mu.Lock()
	defer s.mu.Unlock()
	previous := s.compacted
	olderReaders := s.readers
	c := &compaction{
		rev:          rev,
		olderReaders: olderReaders.gone,
		done:         make(chan struct{}),
		from:         Revision{}.AppendTo(nil),
	}

	s.compactRev = rev
	s.readers = newReaders()
	s.compacted = c.done
	s.compactions = append(s.compactions, c)
	olderReaders.seal()
	observeRevisions(s.currentRev, s.compactRev)
	if !s.cfg.Manual {
		s.jobs.Go(func() {
			if !s.await(previous) || !s.await(c.olderReaders) {
				return
			}
			for s.removeUnneeded(c) {
				if !s.pause() {
					return
				}
			}
		})
	}
	return c.done
}

// await waits for c; false means that the store was closed first.
func (s *Store) await(c <-chan struct{}) bool {
	select {
	case <-c:
		return true
	case <-s.stop:
		return false
	}
}

// pause waits between two slices, so that other work continues; false means that the store was
// closed.
func (s *Store) pause() bool {
	timer := time.NewTimer(s.cfg.CompactionSleepInterval)
	defer timer.Stop()
	select {
	case <-timer.C:
		return true
	case <-s.stop:
		return false
	}
}

// CompactStep removes the next slice of a store that was opened with Config.Manual. It returns
// false if there is nothing to remove, or if a reader may still need the records.
func (s *Store) CompactStep() bool {
	s.mu.Lock()
	begun := s.compactions
	s.mu.Unlock()
	if len(begun) == 0 {
		return false
	}
	select {
	case <-begun[0].olderReaders:
		s.removeUnneeded(begun[0])
		return true
	default:
		return false
	}
}

// unneeded is a record to be removed.
type unneeded struct {
	key []byte
	rev Revision
}

// removeUnneeded handles the next slice of the records up to the compact revision. A record is
// removed from the key index and from disk under one batch lock. The last slice also writes, in
// the same batch, that the compaction is finished.
func (s *Store) removeUnneeded(c *compaction) (more bool) {
	start := time.Now()
	if c.began.IsZero() {
		c.began = start
	}
	found, next := s.findUnneeded(c.from, c.rev)
	s.remove(found, c.rev, next == nil)
	c.from = next
	c.removed += len(found)
	compactionPause.Observe(milliseconds(time.Since(start)))
	if next != nil {
		return true
	}
	took := time.Since(c.began)
	compactionTotal.Observe(milliseconds(took))
	compactionLast.SetToCurrentTime()
	s.lg.Info("compacted", "revision", c.rev, "removed_records", c.removed, "took", took,
		"current-db-size-bytes", s.b.Size(), "current-db-size-in-use-bytes", s.b.SizeInUse())
	s.mu.Lock()
	s.compactions = s.compactions[1:]
	s.mu.Unlock()
	close(c.done)
	return false
}

// findUnneeded looks at one slice of records, from the disk key from on. next is where the
// following slice begins, nil after the last.
func (s *Store) findUnneeded(from []byte, compactRev int64) (found []unneeded, next []byte) {
	tx := s.b.ConcurrentReadTx()
	defer tx.Unlock()
	end := Revision{Main: compactRev + 1}.AppendTo(nil)
	limit := s.cfg.CompactionBatchLimit
	keys, records := tx.UnsafeRange(backend.BucketKey, from, end, int64(limit))
	for i := range keys {
		rev := mustParse(keys[i])
		key := mvccpb.RawKeyValue(records[i]).Key()
		if !s.kvindex.needs(key, rev, compactRev) {
			found = append(found, unneeded{bytes.Clone(key), rev})
		}
	}
	if len(keys) < limit {
		return found, nil
	}
	return found, append(bytes.Clone(keys[len(keys)-1]), 0)
}

// remove removes records from disk and from the key index. A writer that waits in the meantime
// waits for one record, not for all.
func (s *Store) remove(found []unneeded, compactRev int64, last bool) {
	tx := s.b.BatchTx()
	tx.Lock()
	defer tx.Unlock()
	start := time.Now()
	var waited time.Duration
	for _, v := range found {
		if s.writers.Load() > 0 {
			waited += yieldLock(tx)
		}
		tx.UnsafeDelete(backend.BucketKey, v.rev.AppendTo(nil))
		s.kvindex.forget(v.key, v.rev)
	}
	indexCompactionPause.Observe(milliseconds(time.Since(start) - waited))
	compactionKeys.Add(float64(len(found)))
	if last {
		tx.UnsafePut(backend.BucketMeta, backend.MetaFinishedCompactRev, Revision{Main: compactRev}.AppendTo(nil))
	}
}

// yieldLock releases the batch lock while a writer waits for it.
func yieldLock(tx backend.BatchTx) time.Duration {
	start := time.Now()
	tx.Unlock()
	runtime.Gosched() // otherwise the waiting writer would be too late to take it
	tx.Lock()
	return time.Since(start)
}

// mustParse parses a disk key that was checked by NewStore or written by this store.
func mustParse(b []byte) Revision {
	rev, err := ParseRevision(b)
	if err != nil {
		panic(err.Error())
	}
	return rev
}

func milliseconds(d time.Duration) float64 { return float64(d) / float64(time.Millisecond) }
