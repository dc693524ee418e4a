package model

import (
	"slices"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch01-intro/api/mvccpb"
)

// A Watcher is a watch request together with its position in the history. The store does not keep
// track of watchers. The caller holds them and passes them to [Store.Events].
type Watcher struct {
	Request *pb.WatchCreateRequest
	Next    int64 // first revision whose changes have not been delivered yet
}

// Watch creates a watcher that receives changes from r.StartRevision onward, which may be in the
// past or the future. A start revision of 0 means the next change, and a negative start revision
// fails with ErrCompacted. An empty key stands for the smallest possible key.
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

// Events returns the changes that w has not yet received, in order, and an updated watcher to use
// for the next call. If some of those changes may have been compacted, Events returns ErrCompacted,
// which ends the watch. A real server reports [Store.Compacted] along with that error.
//
// A real server may split the events across any number of responses, as long as it keeps the events
// of each revision together.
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

// wants reports whether e affects a watched key and passes the watcher's filters.
func (w Watcher) wants(e *mvccpb.Event) bool {
	filter := pb.WatchCreateRequest_NOPUT
	if e.Type == mvccpb.Event_DELETE {
		filter = pb.WatchCreateRequest_NODELETE
	}
	return contains(w.Request.Key, w.Request.RangeEnd, e.Kv.Key) && !slices.Contains(w.Request.Filters, filter)
}

// before returns the key-value of e's key as it was one revision before e. It returns nil if the key
// did not exist then, or if that revision has been compacted.
func (s *Store) before(e *mvccpb.Event) *mvccpb.KeyValue {
	rev := e.Kv.ModRevision - 1
	if rev < s.compacted {
		return nil
	}
	return s.get(e.Kv.Key, rev).CloneVT()
}
