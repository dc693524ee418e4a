//go:build ignore

// This is an alternative solution to lab 1A, which `go run ./labs verify` uses to prove that the tests
// accept more than one correct answer.
package model

// Events returns the events that w has not received yet, along with a copy of w that has been advanced
// past them. This version steps through the history one revision at a time.
func (s *Store) Events(w Watcher) ([]*mvccpb.Event, Watcher, error) {
	if w.Next < s.compacted {
		return nil, w, ErrCompacted
	}
	events := []*mvccpb.Event{}
	for ; w.Next <= s.Rev(); w.Next++ {
		for _, e := range s.history {
			if e.Kv.ModRevision != w.Next || !w.wants(e) {
				continue
			}
			event := &mvccpb.Event{Type: e.Type, Kv: e.Kv.CloneVT()}
			if w.Request.PrevKv {
				event.PrevKv = s.before(e)
			}
			events = append(events, event)
		}
	}
	return events, w, nil
}
