package v2store

import "container/list"

// watchBuffer is the number of new events that a watcher's channel can hold before it overflows.
const watchBuffer = 100

// A Watcher receives the events for a path (book §6.1.3).
type Watcher interface {
	// EventChan returns a channel that delivers the events in order. The channel is closed in three
	// cases: after Remove, after the first event if the watcher is not a stream, and when the receiver
	// is so slow that the channel overflows. A stream therefore ends instead of skipping events, and
	// the client can watch again from the index after the last event that it got.
	EventChan() <-chan *Event

	// StartIndex returns the store's index at the time that the watch began.
	StartIndex() uint64

	// Remove cancels the watcher. Calling it again has no effect.
	Remove()
}

// watcher implements Watcher. It is guarded by the hub's mutex.
//
// Invariants:
//  1. A watcher is in the hub if and only if its channel is open.
//  2. Only the hub sends on the channel, and it never blocks, because a write must not have to wait
//     for the slowest client.
type watcher struct {
	eventChan  chan *Event
	path       string
	recursive  bool
	stream     bool
	sinceIndex uint64 // events before this index are not sent
	startIndex uint64
	hub        *watcherHub
	element    *list.Element // its entry in the hub's list for path, or nil if it is not in the hub
}

func (w *watcher) EventChan() <-chan *Event { return w.eventChan }

func (w *watcher) StartIndex() uint64 { return w.startIndex }

func (w *watcher) Remove() {
	w.hub.mutex.Lock()
	defer w.hub.mutex.Unlock()
	w.hub.remove(w)
}

// send delivers e without blocking (invariant 2 of [watcher]). It removes the watcher if the channel is
// full, or if the watcher wanted only one event.
func (w *watcher) send(e *Event) {
	select {
	case w.eventChan <- e:
		if w.stream {
			return
		}
	default:
	}
	w.hub.remove(w)
}
