package mvcc

import (
	"bytes"
	"runtime"
	"time"

	"insideetcd/ch01-intro/api/mvccpb"
	"insideetcd/ch06-storage/backend"
)

// Compact makes all revisions before rev unreadable, and returns once that change is on disk. The
// returned channel is closed when the obsolete records have been removed. See [KV] for details.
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

	// Commit the compact revision before removing any record. After a crash midway, the store needs it
	// both to resume the compaction and to work out the current revision, since the current
	// revision's only record may have been removed by then (regression S6).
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

// A compaction tracks the removal of the records that became obsolete when the store was compacted
// at rev.
type compaction struct {
	rev          int64
	olderReaders <-chan struct{} // closed once all transactions that can read revisions before rev have ended
	done         chan struct{}

	from    []byte    // backend key of the next record to examine
	began   time.Time // when the removal of records began
	removed int       // number of records removed so far
}

// startCompaction makes revisions before rev unreadable for new transactions, and schedules the
// removal of their records. The removal waits for the previous compaction to finish, and for all
// transactions that can still read those revisions to end.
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

// await waits until c is closed. It returns false if the store is closed first.
func (s *Store) await(c <-chan struct{}) bool {
	select {
	case <-c:
		return true
	case <-s.stop:
		return false
	}
}

// pause sleeps between two chunks of a compaction, to leave time for other work. It returns false if
// the store is closed in the meantime.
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

// CompactStep removes the next chunk of compacted records from a store that was opened with
// Config.Manual. It returns false if no compaction is pending, or if an open read transaction may
// still need the records.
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

// unneeded identifies a record that a compaction is about to remove.
type unneeded struct {
	key []byte
	rev Revision
}

// removeUnneeded examines the next chunk of records up to the compact revision, and removes those that
// are obsolete. It reports whether more chunks remain. If none do, it marks the compaction as finished.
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

// findUnneeded examines one chunk of records, starting at the given backend key, and returns the
// records that a compaction at compactRev can remove. It also returns the key at which the next chunk
// begins, or nil if this chunk was the last.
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
	return found, append(bytes.Clone(keys[len(keys)-1]), 0) // the smallest key after the last one read
}

// remove deletes records from both the backend and the key index. If last is set, it also records in
// the backend that the compaction has finished. Between deletions, it yields the backend's write lock
// to any waiting writer, so that the writer is delayed by one deletion rather than by all of them.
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

// yieldLock briefly releases the batch lock so that a waiting writer can take the lock. The result is
// the time that was spent getting the lock back.
func yieldLock(tx backend.BatchTx) time.Duration {
	start := time.Now()
	tx.Unlock()
	runtime.Gosched() // otherwise we would retake the lock before the writer woke up
	tx.Lock()
	return time.Since(start)
}

// mustParse parses a key from the "key" bucket. It cannot fail, because every such key was either
// validated by NewStore or written by this store.
func mustParse(b []byte) Revision {
	rev, err := ParseRevision(b)
	if err != nil {
		panic(err.Error())
	}
	return rev
}

func milliseconds(d time.Duration) float64 { return float64(d) / float64(time.Millisecond) }
