package model

import (
	"slices"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch01-intro/api/mvccpb"
)

// Watcher is a watch that has received all events before the revision Next. It is a value; the
// store does not know it.
type Watcher struct {
	Request *pb.WatchCreateRequest
	Next    int64 // the first revision whose changes it has not received
}

// Watch creates a watch. With a start revision of 0 it begins now; any other is the first revision
// whose changes it gets, in the past or in the future. A negative one counts as compacted. An empty
// key means the first possible key.
func (s *Store) Watch(r *pb.WatchCreateRequest) (Watcher, error) {
	r = r.CloneVT()
	if len(r.Key) == 0 {
		r.Key = []byte{0}
	}
	end := r.RangeEnd
	isEmpty := len(end) > 0 && !isOpen(end) && string(end) <= string(r.Key)
	switch {
	case isEmpty:
		return Watcher{}, ErrWatchRangeEmpty
	case r.StartRevision < 0:
		return Watcher{}, ErrCompacted
	case r.StartRevision == 0:
		return Watcher{r, s.Rev() + 1}, nil
	}
	return Watcher{r, r.StartRevision}, nil
}

// Events returns the new events of the watched keys, in order, and the watcher for the next call.
// If events may have been compacted, the watch has ended: the error is ErrCompacted, and a server
// reports [Store.Compacted] with it.
//
// A server may send the events in any number of responses, but those of one revision are in the same
// response.
func (s *Store) Events(w Watcher) ([]*mvccpb.Event, Watcher, error) {
	if w.Next < s.compacted {
		return nil, w, ErrCompacted
	}
	var events []*mvccpb.Event
	for _, e := range s.history {
		if e.Kv.ModRevision >= w.Next && w.wants(e) {
			e = e.CloneVT()
			if w.Request.PrevKv {
				e.PrevKv = s.before(e)
			}
			events = append(events, e)
		}
	}
	w.Next = max(w.Next, s.Rev()+1)
	return events, w, nil
}

// wants reports whether the change is of a watched key, and not filtered out.
func (w Watcher) wants(e *mvccpb.Event) bool {
	filter := pb.WatchCreateRequest_NOPUT
	if e.Type == mvccpb.Event_DELETE {
		filter = pb.WatchCreateRequest_NODELETE
	}
	return contains(w.Request.Key, w.Request.RangeEnd, e.Kv.Key) && !slices.Contains(w.Request.Filters, filter)
}

// before returns the key of a change one revision before it; nil if it did not exist, or that
// revision was compacted.
func (s *Store) before(e *mvccpb.Event) *mvccpb.KeyValue {
	rev := e.Kv.ModRevision - 1
	if rev < s.compacted {
		return nil
	}
	return s.get(e.Kv.Key, rev).CloneVT()
}
