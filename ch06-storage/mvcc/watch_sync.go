package mvcc

import (
	"iter"
	"slices"

	"insideetcd/ch01-intro/api/mvccpb"
	"insideetcd/ch06-storage/backend"
)

// syncLimits bounds the work in one round of the sync loop, the goroutine that reads past events for
// watchers that are behind.
//
// Each round reads one chunk of history on behalf of several such watchers. The loop normally reads
// without holding WatchableStore.mu, so that the writer and other watchers can continue. But a busy
// writer could then stay ahead of the loop forever. So once the watchers have nearly caught up, the
// loop reads the chunk with the lock held.
type syncLimits struct {
	watchers int   // maximum number of watchers served in one round
	nearLag  int64 // watchers fewer than this many revisions behind have nearly caught up
	chunk    chunkLimit
}

// A chunkLimit bounds how much history is read at a time for watchers that are catching up. A chunk
// can exceed the limit by one revision, because the events of a transaction are never split.
//
// The limit must not be small. etcd sends a short history in one response, and some clients stop
// reading after that response.
type chunkLimit struct {
	bytes      int // total size of the records read
	deliveries int // number of events, counting an event once for each watcher that gets it
}

var defaultSyncLimits = syncLimits{
	watchers: 512,
	nearLag:  64,
	chunk:    chunkLimit{bytes: 1 << 20, deliveries: 64 << 10},
}

// scanRecords is the number of records that [storeTxnRead.history] fetches from the backend at a time.
const scanRecords = 256

// A historyChunk describes the part of the history that readChunk has read.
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

// syncWatchersLoop is the goroutine that helps watchers catch up, also called the sync loop. Whenever
// it is woken, it calls SyncWatchers until no watchers are left to serve. Every call makes progress,
// by either advancing some watchers or setting them aside because their streams are full.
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

// SyncWatchers sends a chunk of past events to some of the watchers that are behind. It returns false
// if no watchers are waiting to catch up. SyncWatchers is normally called by a background goroutine. If
// the store was opened with Config.Manual, the store's owner must make the calls instead.
func (s *WatchableStore) SyncWatchers() bool {
	s.reading.Lock()
	defer s.reading.Unlock()
	watchers, target, isServed := s.planRound()
	if len(watchers) > 0 && !isServed {
		chunk := s.store.Load().readChunk(watchers, target, s.limits.chunk)
		s.mu.Lock()
		defer s.mu.Unlock()
		s.hub.advance(watchers, chunk)
	}
	return len(watchers) > 0
}

// planRound chooses the watchers that SyncWatchers will serve next, and the revision that they should
// reach. If those watchers have nearly caught up, planRound serves them itself while it still holds
// the lock, and returns true for isServed.
func (s *WatchableStore) planRound() (watchers []*watcher, target int64, isServed bool) {
	s.mu.Lock()
	defer s.mu.Unlock()

	watchers = s.hub.nextUnsynced(s.limits.watchers)
	target = s.hub.rev
	if len(watchers) > 0 && target-watchers[0].minRev < s.limits.nearLag {
		chunk := s.store.Load().readChunk(watchers, target, s.limits.chunk)
		s.hub.advance(watchers, chunk)
		return watchers, target, true
	}
	return watchers, target, false
}

// readChunk reads the history up to the target revision, or until it reaches the limit, and adds the
// events that each watcher wants to that watcher's batch. The watchers must be sorted by minRev, the
// next revision that they need.
func (s *Store) readChunk(watchers []*watcher, target int64, limit chunkLimit) historyChunk {
	t := s.beginRead()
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
	m.countsPrev = !slices.ContainsFunc(watchers, func(w *watcher) bool { return !w.prevKV })
	for rev, record := range t.history(max(watchers[0].minRev, t.firstRev), target) {
		if rev.Main > m.rev && (m.bytes > limit.bytes || m.deliveries > limit.deliveries) {
			chunk.end = m.rev
			break
		}
		m.add(rev, record)
	}
	return chunk
}

// A matcher turns past records into events, and adds each event to the next response of every watcher
// that wants the event. Each event is encoded only once, however many watchers get it.
type matcher struct {
	group *watcherGroup
	t     *storeTxnRead
	sets  []*watcherSet

	// countsPrev says whether previous values count toward the limit. They do only if all watchers want
	// them, because the chunk would otherwise be shorter for the other watchers too.
	countsPrev bool

	rev               int64 // main revision of the last record added
	bytes, deliveries int   // totals so far, for comparison with a chunkLimit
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
				if m.countsPrev {
					m.bytes += len(withPrev) - len(plain)
				}
			}
			event := plain
			if w.prevKV {
				event = withPrev
			}
			w.batch.copied = append(w.batch.copied, event)
		}
	}
}

// history yields the records whose revisions are in the inclusive range [from, to], in order. The
// records are valid until the transaction ends.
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

// previousRecord takes the change at rev and its record, and returns the record that the same key had
// before that change's transaction. The result is valid until t ends. As in etcd 3.4, the result is nil
// if the previous revision has been compacted, or if the change created the key, even when the same
// transaction had just deleted that key.
func (t *storeTxnRead) previousRecord(rev Revision, record mvccpb.RawKeyValue) mvccpb.RawKeyValue {
	before := rev.Main - 1
	created := !rev.Tombstone && record.CreateRevision() == rev.Main
	if created || before < t.firstRev {
		return nil
	}
	past, found := t.s.kvindex.get(record.Key(), before)
	if !found {
		return nil
	}
	return t.record(past)
}
