//go:build ignore

// Another solution of lab 1A. `go run ./labs verify` proves that it passes, too.
package model

// Events advances the watcher by one revision at a time.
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
