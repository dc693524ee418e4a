package mvcc

import (
	"cmp"
	"fmt"
	"math"
	"slices"

	"insideetcd/ch01-intro/api/mvccpb"

	"github.com/google/btree"
)

// watchHub has all watchers of a store, and decides which responses they get. It puts them into
// the outboxes of the streams. It has no lock, goroutine or clock: those are in WatchableStore.
//
// Invariants:
//  1. A watcher is in exactly one set: synced, unsynced, or the victims of its stream. Its
//     state says in which.
//  2. Synced watchers have been sent everything up to rev. rev is increased by each commit.
//  3. Every watcher is in the watchers of its stream until it is canceled, or its end was taken;
//     slow of the stream counts those that are unsynced or victims.
type watchHub struct {
	rev      int64
	synced   *watcherGroup
	unsynced *btree.BTreeG[*watcher] // by minRev, then by age
	victims  int
	moves    WatcherCounts // how often watchers entered each state
	nextSeq  uint64
	pass     syncPass

	// Memory that each commit uses again:
	sets    []*watcherSet
	matched []*watcher
	held    []*watchStream
}

func newWatchHub(rev int64) *watchHub {
	return &watchHub{
		rev: rev, synced: newWatcherGroup(),
		unsynced: btree.NewG(16, func(a, b *watcher) bool {
			return cmp.Or(cmp.Compare(a.minRev, b.minRev), cmp.Compare(a.seq, b.seq)) < 0
		}),
	}
}

// add adds a new watcher. If it starts in the future, it is synced at once: its events come with
// later commits, and wants refuses earlier ones (regression W3).
func (h *watchHub) add(w *watcher, startRev int64) {
	h.nextSeq++
	w.seq, w.minRev = h.nextSeq, startRev
	if startRev == 0 {
		w.minRev = h.rev + 1
	}
	watcherTotal.Add(1)
	w.stream.watchers[w.id] = w
	h.classify(w)
}

// end ends a watcher. Its ID stays in use.
func (h *watchHub) end(w *watcher) {
	h.detach(w)
	watcherTotal.Add(-1)
}

// cancelWatcher removes a watcher from its stream.
func (h *watchHub) cancelWatcher(w *watcher) {
	if w.state != gone {
		h.end(w)
	}
	delete(w.stream.watchers, w.id)
}

// classify makes a watcher synced or unsynced, depending on its minRev.
func (h *watchHub) classify(w *watcher) {
	if w.minRev > h.rev {
		h.synced.add(w)
		w.state = synced
		h.moves.Synced++
		return
	}
	h.unsynced.ReplaceOrInsert(w)
	w.state = unsynced
	h.moves.Unsynced++
	h.addSlow(w, 1)
}

// addVictim makes a watcher a victim that needs everything from minRev on.
func (h *watchHub) addVictim(w *watcher, minRev int64) {
	h.detach(w)
	w.moveTo(minRev)
	st := w.stream
	w.slot = len(st.victims)
	st.victims = append(st.victims, w)
	h.victims++
	h.moves.Victims++
	w.state = victim
	h.addSlow(w, 1)
}

// detach removes a watcher from the set of its state.
func (h *watchHub) detach(w *watcher) {
	switch st := w.stream; w.state {
	case synced:
		h.synced.delete(w)
	case unsynced:
		if _, found := h.unsynced.Delete(w); !found {
			panic(fmt.Sprintf("mvcc: unsynced watcher %d from %d is not among them (invariant 1)", w.id, w.minRev))
		}
		h.addSlow(w, -1)
	case victim:
		last := len(st.victims) - 1
		st.victims[w.slot] = st.victims[last]
		st.victims[w.slot].slot = w.slot
		st.victims[last] = nil
		st.victims = st.victims[:last]
		h.victims--
		h.addSlow(w, -1)
	case gone:
		panic(fmt.Sprintf("mvcc: watcher %d is moved after it has ended", w.id))
	}
	w.state = gone
}

func (h *watchHub) addSlow(w *watcher, n int) {
	w.stream.slow += n
	slowWatcherTotal.Add(int64(n))
}

// offer puts a response on the watcher's stream if it fits. Receivers see it only after flush.
func (h *watchHub) offer(st *watchStream, r WatchResponse) bool { return h.offerEvents(st, r, nil) }

// offerEvents is offer for a response with events; last is the slot of the watcher's newest
// events.
func (h *watchHub) offerEvents(st *watchStream, r WatchResponse, last *outboxSlot) bool {
	if !st.held {
		st.held = true
		st.box.hold()
		h.held = append(h.held, st)
	}
	return st.box.add(r, last)
}

// flush makes the new responses visible to receivers: everything of one commit at once.
func (h *watchHub) flush() {
	for i, st := range h.held {
		st.held = false
		st.box.release()
		h.held[i] = nil
	}
	h.held = h.held[:0]
}

// pastReader reads the record that a change has replaced: see Store.previousRecord.
type pastReader interface {
	previousRecord(Change) mvccpb.RawKeyValue
}

// commit sends the changes of a transaction to the synced watchers. past is used at most once for
// each change, and only if a watcher wants prev_kv.
func (h *watchHub) commit(rev int64, changes []Change, past pastReader) {
	if rev != h.rev+1 {
		panic(fmt.Sprintf("mvcc: commit of revision %d reaches the watchers after revision %d (invariant 2)", rev, h.rev))
	}
	h.rev = rev
	var plain, withPrev []Event
	for i, change := range changes {
		h.sets = h.synced.appendSets(h.sets[:0], change.Record.Key())
		for _, set := range h.sets {
			for _, w := range set.list {
				if !w.wants(rev, change.Rev.Tombstone) {
					continue
				}
				if plain == nil {
					plain = eventsOf(changes)
				}
				if w.prevKV && withPrev == nil {
					withPrev = make([]Event, len(changes))
				}
				if w.prevKV && withPrev[i] == nil {
					withPrev[i] = plain[i].withPrevKV(past.previousRecord(change))
				}
				h.match(w, i, plain, withPrev)
			}
		}
	}
	h.deliver(rev, plain, withPrev)
}

func eventsOf(changes []Change) []Event {
	events := make([]Event, len(changes))
	for i, change := range changes {
		events[i] = change.Event
	}
	return events
}

func (h *watchHub) match(w *watcher, i int, plain, withPrev []Event) {
	if w.batch.isEmpty() {
		h.matched = append(h.matched, w)
	}
	if w.prevKV {
		plain = withPrev
	}
	w.batch.add(i, plain)
}

// deliver sends each matched watcher its events. A watcher whose events do not fit becomes a
// victim.
func (h *watchHub) deliver(rev int64, plain, withPrev []Event) {
	for i, w := range h.matched {
		list := plain
		if w.prevKV {
			list = withPrev
		}
		r := WatchResponse{WatchID: w.id, Events: w.batch.take(list), Revision: rev}
		if !h.offerEvents(w.stream, r, &w.last) {
			h.addVictim(w, rev)
		}
		h.matched[i] = nil
	}
	h.matched = h.matched[:0]
	h.flush()
}

// resumeVictims makes the victims of a stream unsynced, after its receiver has taken the
// responses.
func (h *watchHub) resumeVictims(st *watchStream) {
	for len(st.victims) > 0 {
		w := st.victims[len(st.victims)-1]
		h.detach(w)
		h.classify(w)
	}
	h.progressAll(st)
}

// progress puts a progress response of w on its stream, if w has all events up to now.
func (h *watchHub) progress(w *watcher) {
	if w.state == synced && w.minRev <= h.rev+1 {
		h.offer(w.stream, WatchResponse{WatchID: w.id, Revision: h.rev})
		h.flush()
	}
}

// progressAll responds to a waiting request for progress of all watchers of the stream. All of
// them are synced, so the response follows all events up to its revision (regression W1).
func (h *watchHub) progressAll(st *watchStream) {
	if !st.progressRequested || st.slow > 0 || st.closed {
		return
	}
	for _, w := range st.watchers {
		if w.minRev > h.rev+1 {
			st.progressRequested = false
			return
		}
	}
	if h.offer(st, WatchResponse{WatchID: InvalidWatchID, Revision: h.rev}) {
		st.progressRequested = false
		st.progressPending = true
	}
	h.flush()
}

// storeReplaced handles a store whose contents were replaced; it now has revision rev. Synced
// watchers do not get events again that they have seen (regression W2), and watchers that start
// in the future continue to wait (regression W5).
func (h *watchHub) storeReplaced(rev int64) {
	seen := h.rev
	h.rev = rev
	h.pass = syncPass{}

	all := h.synced.all()
	h.unsynced.Ascend(func(w *watcher) bool {
		all = append(all, w)
		return true
	})
	slices.SortFunc(all, func(a, b *watcher) int { return cmp.Compare(a.seq, b.seq) })
	for _, w := range all {
		minRev := w.minRev
		if w.state == synced {
			minRev = max(minRev, seen+1)
		}
		h.detach(w)
		w.moveTo(minRev)
		h.classify(w)
	}
}

// syncPass is one pass of the sync loop through the history, from the oldest revision that a
// watcher needs to the revision of the store at its beginning. A pass never goes back, so
// watchers do not have to wait for those that come later.
type syncPass struct {
	next int64 // next revision to read
	end  int64 // last revision of the pass
}

// nextUnsynced returns the watchers to be served next, at most limit, the one with the lowest
// revision first; nil if there is no unsynced watcher.
func (h *watchHub) nextUnsynced(limit int) (next []*watcher) {
	pick := func(w *watcher) bool {
		if w.minRev > h.pass.end || len(next) == limit {
			return false
		}
		next = append(next, w)
		return true
	}
	h.unsynced.AscendGreaterOrEqual(&watcher{minRev: h.pass.next}, pick)
	if len(next) == 0 && h.unsynced.Len() > 0 {
		h.pass = syncPass{next: math.MinInt64, end: h.rev}
		h.unsynced.Ascend(pick)
	}
	return next
}

// advance sends the watchers what was found in the history up to slice.end.
func (h *watchHub) advance(watchers []*watcher, chunk historyChunk) {
	for _, w := range watchers {
		batch := w.batch.take(nil)
		w.last = outboxSlot{} // never merge a chunk of history into an earlier response
		r := WatchResponse{WatchID: w.id, Events: batch, Revision: h.rev}
		switch {
		case w.state != unsynced: // it was canceled while the chunk was being read
		case w.minRev < chunk.compactRev:
			h.endCompacted(w, chunk.compactRev)
		case w.minRev > chunk.end: // the chunk ended before the revision that it needs
		case len(batch) > 0 && !h.offerEvents(w.stream, r, &w.last):
			h.addVictim(w, w.minRev)
		default:
			h.detach(w)
			w.moveTo(chunk.end + 1)
			h.classify(w)
		}
	}
	h.flush()
	for _, w := range watchers {
		h.progressAll(w.stream)
	}
	h.pass.next = chunk.end + 1
}

// endCompacted tells a watcher that the history it needs was compacted. If the response does not
// fit, the watcher becomes a victim and gets it later (regression W4). Its ID stays in use until
// the receiver has taken the response; otherwise the client could take it for the end of the next
// watcher.
func (h *watchHub) endCompacted(w *watcher, compactRev int64) {
	if h.offer(w.stream, WatchResponse{WatchID: w.id, CompactRevision: compactRev, Revision: h.rev}) {
		h.end(w)
		return
	}
	h.addVictim(w, w.minRev)
}
