//go:build ignore

// This is an alternative solution to lab 6B, which `go run ./labs verify` uses to prove that the tests
// accept more than one correct answer.
package mvcc

func (h *watchHub) progress(w *watcher) {
	if w.state != synced || w.minRev-1 > h.rev {
		return
	}
	defer h.flush()
	h.offer(w.stream, WatchResponse{WatchID: w.id, Revision: h.rev})
}

// deliver sends a transaction's events to the watchers whose keys the events affect. This version goes
// through the watchers in reverse order.
func (h *watchHub) deliver(rev int64, plain, withPrev []Event) {
	defer h.flush()
	for _, w := range slices.Backward(h.matched) {
		r := WatchResponse{WatchID: w.id, Revision: rev}
		if w.prevKV {
			r.Events = w.batch.take(withPrev)
		} else {
			r.Events = w.batch.take(plain)
		}
		if !h.offer(w.stream, r) {
			h.addVictim(w, h.rev)
		}
	}
	h.matched = slices.Delete(h.matched, 0, len(h.matched))
}

// advance sends each watcher its events from a chunk of the history, and moves the watcher past that
// chunk. This version flushes the responses after each watcher, before it turns to the next.
func (h *watchHub) advance(watchers []*watcher, chunk historyChunk) {
	h.pass.next = chunk.end + 1
	for _, w := range watchers {
		events := w.batch.take(nil)
		if w.state == unsynced && w.minRev <= chunk.end {
			h.advanceOne(w, events, chunk)
		}
		h.flush()
		h.progressAll(w.stream)
	}
}

func (h *watchHub) advanceOne(w *watcher, events []Event, chunk historyChunk) {
	if w.minRev < chunk.compactRev {
		h.endCompacted(w, chunk.compactRev)
		return
	}
	if len(events) > 0 {
		if !h.offer(w.stream, WatchResponse{WatchID: w.id, Events: events, Revision: chunk.end}) {
			h.addVictim(w, w.minRev)
			return
		}
	}
	h.detach(w)
	w.moveTo(h.pass.next)
	h.classify(w)
}

func (h *watchHub) endCompacted(w *watcher, compactRev int64) {
	if h.offer(w.stream, WatchResponse{WatchID: w.id, Revision: h.rev, CompactRevision: compactRev}) {
		h.end(w)
	} else {
		h.addVictim(w, w.minRev)
	}
}
