package mvcc

import (
	"iter"

	"insideetcd/ch01-intro/api/mvccpb"
	"insideetcd/ch06-storage/backend"
)

// syncLimits limits the rounds of the sync loop, which reads the history for unsynced watchers in
// slices. A slice serves several watchers and is read without the store's lock, so that the
// writer and all other watchers continue. Only if the watchers are almost synced, a small slice
// is read under the lock; otherwise a writer could always be faster than the loop.
type syncLimits struct {
	watchers  int        // maximum number of watchers served in one round
	nearLag   int64      // watchers fewer than this many revisions behind have nearly caught up
	far, near chunkLimit // limits for a chunk that is read without and with the lock
}

// sliceLimit limits a slice. It ends with the revision that exceeds a limit, because a
// transaction is not divided.
type chunkLimit struct {
	bytes      int // total size of the records read
	deliveries int // number of events, counted once for each watcher that gets them
}

var defaultSyncLimits = syncLimits{
	watchers: 512,
	nearLag:  64,
	far:      chunkLimit{bytes: 1 << 20, deliveries: 64 << 10},
	near:     chunkLimit{bytes: 64 << 10, deliveries: 4 << 10},
}

// scanChunk is the number of records read from the backend in one call.
const scanRecords = 256

// historySlice describes the slice that was read.
type historyChunk struct {
	end        int64 // last revision in the chunk, all of whose changes were read
	compactRev int64 // the store's compact revision at the time
}

func (s *WatchableStore) wakeSyncLoop() {
	if s.hub.unsynced.Len() == 0 {
		return
	}
	select {
	case s.wake <- struct{}{}:
	default:
	}
}

// syncWatchersLoop works until there are no unsynced watchers, then sleeps. It gets there,
// because each round advances its watchers or makes them victims.
func (s *WatchableStore) syncWatchersLoop() {
	for {
		select {
		case <-s.wake:
		case <-s.stop:
			return
		}
		for s.SyncWatchers() {
			select {
			case <-s.stop:
				return
			default:
			}
		}
	}
}

// SyncWatchers reads one slice for some unsynced watchers; it returns false if there are none. The
// sync loop calls it, or the owner of a store that was opened with Config.Manual.
func (s *WatchableStore) SyncWatchers() bool {
	s.reading.Lock()
	defer s.reading.Unlock()
	watchers, target, isServed := s.planRound()
	if len(watchers) > 0 && !isServed {
		chunk := s.store.Load().readChunk(watchers, target, s.limits.far)
		s.mu.Lock()
		defer s.mu.Unlock()
		s.hub.advance(watchers, chunk)
	}
	return len(watchers) > 0
}

// planRound returns the watchers that are served next, and up to which revision. If they are
// almost synced, it serves them itself, while the writer waits.
func (s *WatchableStore) planRound() (watchers []*watcher, target int64, isServed bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	watchers = s.hub.nextUnsynced(s.limits.watchers)
	target = s.hub.rev
	if len(watchers) > 0 && target-watchers[0].minRev < s.limits.nearLag {
		chunk := s.store.Load().readChunk(watchers, target, s.limits.near)
		s.hub.advance(watchers, chunk)
		return watchers, target, true
	}
	return watchers, target, false
}

// readSlice reads the history for watchers, the first of which needs the oldest revision, up to
// revision target. It adds to each batch the events that the watcher wants. An event is encoded
// at most once.
func (s *Store) readChunk(watchers []*watcher, target int64, limit chunkLimit) historyChunk {
	t := s.newReadTxn()
	t.begin()
	defer t.End()
	chunk := historyChunk{end: target, compactRev: t.firstRev}
	group := newWatcherGroup()
	for _, w := range watchers {
		if w.minRev >= t.firstRev {
			group.add(w)
		}
	}
	if group.size == 0 {
		return chunk
	}
	m := matcher{group: group, t: t}
	for rev, record := range t.history(max(watchers[0].minRev, t.firstRev), target) {
		if rev.Main > m.rev && (m.bytes > limit.bytes || m.deliveries > limit.deliveries) {
			chunk.end = m.rev
			break
		}
		m.add(rev, record)
	}
	return chunk
}

// matcher adds records to the batches of the watchers that want them.
type matcher struct {
	group *watcherGroup
	t     *storeTxnRead
	sets  []*watcherSet

	rev               int64 // of the newest record
	bytes, deliveries int
}

func (m *matcher) add(rev Revision, record mvccpb.RawKeyValue) {
	m.rev = rev.Main
	m.bytes += len(record)
	m.sets = m.group.appendSets(m.sets[:0], record.Key())
	var plain, withPrev Event
	for _, set := range m.sets {
		for _, w := range set.list {
			if !w.wants(rev.Main, rev.Tombstone) {
				continue
			}
			m.deliveries++
			if plain == nil {
				plain = eventOf(rev, record)
			}
			if w.prevKV && withPrev == nil {
				withPrev = plain.withPrevKV(m.t.previousRecord(rev, record))
			}
			event := plain
			if w.prevKV {
				event = withPrev
			}
			w.batch.copied = append(w.batch.copied, event)
		}
	}
}

// history yields the records of the revisions in [from, to], in order. They are valid until the
// transaction ends.
func (t *storeTxnRead) history(from, to int64) iter.Seq2[Revision, mvccpb.RawKeyValue] {
	return func(yield func(Revision, mvccpb.RawKeyValue) bool) {
		next := Revision{Main: max(0, from)}.AppendTo(nil)
		end := Revision{Main: to + 1}.AppendTo(nil)
		for {
			keys, records := t.pin().UnsafeRange(backend.BucketKey, next, end, scanRecords)
			for i, k := range keys {
				if !yield(mustParse(k), records[i]) {
					return
				}
			}
			if len(keys) < scanRecords {
				return
			}
			next = append(next[:0], keys[len(keys)-1]...)
			next = append(next, 0) // the smallest key after the last one read
		}
	}
}

// previousRecord returns the record of the key before the transaction of revision rev, valid
// until the transaction ends. It is nil where 3.4 has no prev_kv: if the key was created, also by
// a put after a deletion in the same transaction, and if the revision before was compacted.
func (t *storeTxnRead) previousRecord(rev Revision, record mvccpb.RawKeyValue) mvccpb.RawKeyValue {
	before := rev.Main - 1
	created := !rev.Tombstone && record.CreateRevision() == rev.Main
	if created || before < t.firstRev {
		return nil
	}
	past, found := t.s.kvindex.liveRevision(record.Key(), before)
	if !found {
		return nil
	}
	return t.record(past)
}
