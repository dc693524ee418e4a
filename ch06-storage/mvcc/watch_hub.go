package mvcc

import (
	"cmp"
	"fmt"
	"math"
	"slices"

	"insideetcd/ch01-intro/api/mvccpb"

	"github.com/google/btree"
)

// A watchHub keeps track of a store's watchers, decides which responses they get, and puts those
// responses into the streams' outboxes. The hub has no lock, goroutine or clock of its own, and relies
// on WatchableStore for them.
// See [watchState] for what it means for a watcher to be synced, unsynced or a victim.
//
// Invariants:
//  1. Every active watcher is in exactly one of three places, as indicated by its state: the synced
//     group, the unsynced tree, or its stream's list of victims.
//  2. Synced watchers have been sent everything up to rev, and each commit advances rev by one.
//  3. A watcher stays in its stream's watchers map until it is canceled or its final response has
//     been taken. The stream's slow field counts its watchers that are unsynced or victims.
type watchHub struct {
	rev      int64
	synced   *watcherGroup
	unsynced *btree.BTreeG[*watcher] // sorted by minRev, and then by seq
	victims  int                     // number of victims on all streams
	moves    WatcherCounts           // how many times a watcher has entered each state
	nextSeq  uint64
	pass     syncPass

	// These slices are scratch space that every commit reuses.
	sets    []*watcherSet
	matched []*watcher     // watchers that have events in the current commit
	held    []*watchStream // streams whose outboxes are locked until the next flush
}

func newWatchHub(rev int64) *watchHub {
	return &watchHub{
		rev:    rev,
		synced: newWatcherGroup(),
		unsynced: btree.NewG(16, func(a, b *watcher) bool {
			return cmp.Or(cmp.Compare(a.minRev, b.minRev), cmp.Compare(a.seq, b.seq)) < 0
		}),
	}
}

// add registers a new watcher. A watcher that starts at a future revision counts as synced (up to
// date) right away, because all of its events will come from later commits. [watcher.wants] filters
// out the events before its start revision (regression W3).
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

// end stops a watcher, but leaves its ID in use on the stream.
func (h *watchHub) end(w *watcher) {
	h.detach(w)
	watcherTotal.Add(-1)
}

// cancelWatcher stops a watcher if it is still active, and frees its ID.
func (h *watchHub) cancelWatcher(w *watcher) {
	if w.state != gone {
		h.end(w)
	}
	delete(w.stream.watchers, w.id)
}

// classify adds w to the synced watchers if it is up to date, and to the unsynced watchers if it needs
// past events. The watcher must not currently be in any set.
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

// addVictim sets w aside as a [victim] because its stream is full. The watcher later resumes at minRev.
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

// detach removes a watcher from the set that it is in, whether synced, unsynced or victims. The
// watcher's state is [gone] until it is added to another set.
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

// offer tries to add a response to a stream's outbox, and reports whether the response fit. The
// stream's receiver does not see the response until [watchHub.flush] is called.
func (h *watchHub) offer(st *watchStream, r WatchResponse) bool {
	if !st.held {
		st.held = true
		st.box.hold()
		h.held = append(h.held, st)
	}
	return st.box.add(r)
}

// flush unlocks the outboxes that [watchHub.offer] has locked. Each stream's receiver thus gets
// all of a commit's responses together.
func (h *watchHub) flush() {
	for i, st := range h.held {
		st.held = false
		st.box.release()
		h.held[i] = nil
	}
	h.held = h.held[:0]
}

// A pastReader looks up the record that a change replaced. It is implemented by Store.
type pastReader interface {
	previousRecord(Change) mvccpb.RawKeyValue
}

// commit sends the changes of a transaction to the watchers that are up to date. If any watcher has
// asked for previous values, commit looks those up with past.previousRecord, at most once per change.
func (h *watchHub) commit(rev int64, changes []Change, past pastReader) {
	if rev != h.rev+1 {
		panic(fmt.Sprintf("mvcc: commit of revision %d reaches the watchers after revision %d (invariant 2)",
			rev, h.rev))
	}
	h.rev = rev

	var plain, withPrev []Event // the events without and with previous values, built on demand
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
		events[i] = eventOf(change.Rev, change.Record)
	}
	return events
}

// match adds the transaction's i'th event to the events collected for w, and remembers w so that
// [watchHub.deliver] will send them.
func (h *watchHub) match(w *watcher, i int, plain, withPrev []Event) {
	if w.batch.isEmpty() {
		h.matched = append(h.matched, w)
	}
	if w.prevKV {
		plain = withPrev
	}
	w.batch.add(i, plain)
}

// deliver sends each watcher the events that [watchHub.match] collected for it. If the events do not
// fit in the stream's outbox, the watcher is set aside as a [victim].
func (h *watchHub) deliver(rev int64, plain, withPrev []Event) {
	for i, w := range h.matched {
		list := plain
		if w.prevKV {
			list = withPrev
		}
		r := WatchResponse{WatchID: w.id, Events: w.batch.take(list), Revision: rev}
		if !h.offer(w.stream, r) {
			h.addVictim(w, rev)
		}
		h.matched[i] = nil
	}
	h.matched = h.matched[:0]
	h.flush()
}

// resumeVictims lets the watchers that were set aside because their stream was full (see [victim])
// start catching up. It is called after the stream's receiver has emptied the outbox.
func (h *watchHub) resumeVictims(st *watchStream) {
	for len(st.victims) > 0 {
		w := st.victims[len(st.victims)-1]
		h.detach(w)
		h.classify(w)
	}
	h.progressAll(st)
}

// progress sends w a progress response, provided that w is up to date and does not start in the future.
func (h *watchHub) progress(w *watcher) {
	if w.state == synced && w.minRev <= h.rev+1 {
		h.offer(w.stream, WatchResponse{WatchID: w.id, Revision: h.rev})
		h.flush()
	}
}

// progressAll answers the stream's pending RequestProgressAll, if there is one. The answer waits until
// all of the stream's watchers have caught up. Otherwise the response could overtake events up to the
// revision that it reports, and a client that resumed from that revision would miss those events
// (regression W1).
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

	// If the response does not fit, the request stays pending until the outbox has been emptied.
	if h.offer(st, WatchResponse{WatchID: InvalidWatchID, Revision: h.rev}) {
		st.progressRequested = false
		st.progressPending = true
	}
	h.flush()
}

// storeReplaced tells the hub that the store's contents have been replaced by a snapshot at revision
// rev. The hub then rechecks which watchers are up to date. No watcher is sent events that it has
// already seen (regression W2), and watchers that start in the future keep waiting (regression W5).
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

// A syncPass is one sweep through the history, on behalf of watchers that are catching up. The pass
// runs from the oldest revision that any watcher needs to the revision that the store had when the pass
// began. A pass never moves backward, so a steady supply of new watchers with old start revisions
// cannot starve the other watchers.
type syncPass struct {
	next int64 // next revision to read
	end  int64 // last revision of the pass
}

// nextUnsynced returns up to limit watchers that are behind and should be served next, sorted by the
// next revision that they need. It starts a new [syncPass] if the current pass has no watchers left.
// It returns nil if no watcher is waiting to catch up.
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

// advance sends each watcher the events that [Store.readChunk] collected for it from a chunk of
// history, and moves the watcher past that chunk. The response carries the chunk's last revision
// rather than the store's, because some clients resume after the revision of their latest response.
func (h *watchHub) advance(watchers []*watcher, chunk historyChunk) {
	for _, w := range watchers {
		batch := w.batch.take(nil)
		r := WatchResponse{WatchID: w.id, Events: batch, Revision: chunk.end}
		switch {
		case w.state != unsynced: // w was canceled while the chunk was being read
		case w.minRev < chunk.compactRev:
			h.endCompacted(w, chunk.compactRev)
		case w.minRev > chunk.end: // the chunk ended before the revision that w needs
		case len(batch) > 0 && !h.offer(w.stream, r):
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

// endCompacted cancels a watcher whose next revision has been compacted, and sends it a final
// response. If that response does not fit in the outbox, the watcher becomes a [victim] and gets the
// response later (regression W4). The watcher's ID stays in use until the response has been taken,
// because the client could otherwise think that the response cancels a new watcher with the same ID.
func (h *watchHub) endCompacted(w *watcher, compactRev int64) {
	if h.offer(w.stream, WatchResponse{WatchID: w.id, CompactRevision: compactRev, Revision: h.rev}) {
		h.end(w)
		return
	}
	h.addVictim(w, w.minRev)
}
