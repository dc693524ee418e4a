package simmember

import (
	"fmt"
	"hash/crc32"

	"insideetcd/ch06-storage/interval"
	"insideetcd/ch06-storage/mvcc"
)

// A watcher watches all keys on one member, from the time the member starts until it crashes. The
// watcher must receive every revision, in order, with the same events as all other watchers. That
// holds even if it reads the events late, or if a snapshot replaces the store. Only a compaction may
// make it skip revisions, and in that case it must be notified of the compaction.
type watcher struct {
	m      *member
	stream mvcc.WatchStream
	next   int64 // the next revision that it expects
}

func (m *member) newWatcher() (*watcher, error) {
	w := &watcher{m: m, stream: m.state.KV().NewWatchStream()}
	first := max(2, m.state.KV().FirstRev()) // revision 1 is the empty store, and has no events
	return w, w.watch(first + m.dice.Int64N(m.state.KV().Rev()+2-first))
}

func (w *watcher) watch(from int64) error {
	w.next = from
	_, err := w.stream.Watch(interval.All(), mvcc.WatchOptions{StartRev: from})
	return err
}

// take reads and checks the events that have arrived.
func (w *watcher) take() error {
	for _, r := range w.stream.Take() {
		switch {
		case r.CompactRevision > w.next:
			w.m.run.happened["watchers ended by a compaction"]++
			if err := w.watch(r.CompactRevision); err != nil {
				return err
			}
		case r.CompactRevision > 0:
			return fmt.Errorf("a watcher that needs revision %d was canceled by a compaction at %d",
				w.next, r.CompactRevision)
		}

		for events := r.Events; len(events) > 0; w.next++ {
			n, sum := 0, uint32(0)
			for n < len(events) && events[n].KV().ModRevision() == w.next {
				sum = crc32.Update(sum, crc32.IEEETable, events[n])
				n++
			}
			if n == 0 {
				return fmt.Errorf("a watcher needs revision %d, and is sent revision %d",
					w.next, events[0].KV().ModRevision())
			}
			if known, ok := w.m.run.events[w.next]; ok && known != sum {
				return fmt.Errorf("a watcher received different events for revision %d than the others: %q",
					w.next, events[:n])
			}
			w.m.run.events[w.next] = sum
			events = events[n:]
		}
	}
	return nil
}

// finish delivers all remaining events to the watcher, and checks that it has then seen the latest
// revision.
func (w *watcher) finish() error {
	for served := true; served; {
		served = w.m.state.KV().SyncWatchers()
		if err := w.take(); err != nil {
			return err
		}
	}
	if rev := w.m.state.KV().Rev(); w.next <= rev {
		return fmt.Errorf("S%d: a watcher has received events only up to revision %d, but the store is at %d",
			w.m.server.ID(), w.next-1, rev)
	}
	return nil
}
