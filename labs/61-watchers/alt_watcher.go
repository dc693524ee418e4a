//go:build ignore

// Another solution of lab 6.1. `go run ./labs verify` proves that it passes, too.
package v2store

// send can ask for the length first, because only the hub sends.
func (w *watcher) send(e *Event) {
	fits := len(w.eventChan) < cap(w.eventChan)
	if fits {
		w.eventChan <- e
	}
	if !fits || !w.stream {
		w.hub.remove(w)
	}
}
