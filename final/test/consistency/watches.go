package consistency

import (
	"slices"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch01-intro/api/mvccpb"
	"insideetcd/ch01-intro/model"
)

// A Batch is one response to a watch. To be correct, the batch must contain every event that happened to
// the watched keys from revision From to revision Through, inclusive.
type Batch struct {
	Source        any // the caller's own record of the watch, which violations print
	Watch         *pb.WatchCreateRequest
	From, Through int64
	Events        []*mvccpb.Event

	// Compacted is the highest revision at which the store may have been compacted. Events up to
	// that revision may lack their previous value.
	Compacted int64
}

var allKeys = &pb.WatchCreateRequest{Key: []byte{0}, RangeEnd: []byte{0}}

// AddBatch records a response to a watch. Advance will check that response.
func (c *Checker) AddBatch(b Batch) { c.batches = append(c.batches, b) }

// verifyBatch checks that a watch received exactly the events that the model produces for its keys
// (rule 5 in the package comment).
func (c *Checker) verifyBatch(b Batch) {
	if b.From <= c.head && c.stores[b.From] == nil {
		return // Forget has dropped that revision
	}

	want := c.Events(b.Watch, b.From, b.Through)
	isCorrect := slices.EqualFunc(want, b.Events, func(want, got *mvccpb.Event) bool {
		isCompacted := got.PrevKv == nil && want.Kv.ModRevision <= b.Compacted
		return sameEvent(want, got) && (isCompacted || want.PrevKv.EqualVT(got.PrevKv))
	})
	if !isCorrect {
		v := Violation{Rule: Watch, Revision: b.From, Source: b.Source}
		c.report(v, wrongEvents, b.From, b.Through, b.Source, want, b.Events)
	}
}

// Events returns the events that a watch must receive for a range of revisions, which must not
// extend beyond Head.
func (c *Checker) Events(watch *pb.WatchCreateRequest, from, through int64) []*mvccpb.Event {
	var events []*mvccpb.Event
	for revision := from; revision <= through; revision++ {
		events = append(events, eventsAt(c.stores[revision], revision, watch)...)
	}
	return events
}

// eventsAt returns the events that a watch receives for revision, which must be the store's newest.
func eventsAt(store *model.Store, revision int64, watch *pb.WatchCreateRequest) []*mvccpb.Event {
	events, _, _ := store.Events(model.Watcher{Request: watch, Next: revision}) // the store is never compacted
	return events
}

func sameEvent(a, b *mvccpb.Event) bool { return a.Type == b.Type && a.Kv.EqualVT(b.Kv) }
