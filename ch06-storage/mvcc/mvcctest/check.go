package mvcctest

import (
	"bytes"
	"fmt"

	"insideetcd/ch01-intro/api/mvccpb"
)

// A Guarantee is one of the promises that etcd makes about watches.
type Guarantee string

// These are the seven guarantees. The package documentation defines them.
const (
	Ordered      Guarantee = "ordered"
	Unique       Guarantee = "unique"
	Reliable     Guarantee = "reliable"
	Atomic       Guarantee = "atomic"
	Resumable    Guarantee = "resumable"
	Bookmarkable Guarantee = "bookmarkable"
	Faithful     Guarantee = "faithful"
)

// AllWatches is the watch ID of a progress response that applies to every watch on a stream.
const AllWatches int64 = -1

// A Watch describes what a client asked to watch, in the same terms as the API.
type Watch struct {
	ID       int64
	Key      []byte
	RangeEnd []byte // empty for just Key, or a zero byte for all keys from Key on

	// StartRev is the first revision whose events the watch should get. If the client gave no start
	// revision, StartRev is one more than the revision in the response that confirmed the watch.
	StartRev int64

	PrevKV   bool
	NoPut    bool
	NoDelete bool

	// Through, if nonzero, is a revision whose events must all have arrived, because the test waited
	// for them. An event after that revision counts as missing only if a later event or progress
	// response has arrived.
	Through int64
}

// A Response is one message on a stream, after any fragments have been joined. A Response that has
// neither events nor a compact revision is a progress response.
type Response struct {
	WatchID         int64
	Revision        int64
	CompactRevision int64
	Events          []*mvccpb.Event
}

// A Violation describes a broken guarantee.
type Violation struct {
	Guarantee Guarantee
	WatchID   int64
	At        int // index of the offending response, or -1 if events were missing at the end
	Detail    string
}

// String returns a one-line description of the violation.
func (v Violation) String() string {
	return fmt.Sprintf("watch %d, response %d: not %s: %s", v.WatchID, v.At, v.Guarantee, v.Detail)
}

// Check compares the responses on a stream with the history, and returns all violations that affect
// the watch w, or nil if there are none. It ignores responses to other watches.
func Check(h *History, w Watch, stream []Response) []Violation {
	c := &checker{h: h, w: w, sentIn: map[int]int{}, reached: w.StartRev - 1}
	for at, r := range stream {
		isProgress := len(r.Events) == 0 && r.CompactRevision == 0
		isForAll := isProgress && r.WatchID == AllWatches && !c.ended
		if r.WatchID != w.ID && !isForAll {
			continue
		}

		c.at = at
		switch {
		case c.ended:
			c.violated(Ordered, "a response follows the one that canceled the watch")
		case isProgress:
			c.progress(r)
		case r.CompactRevision != 0:
			c.compacted(r)
		default:
			c.events(r)
		}
	}

	c.at = -1
	c.missed()
	return c.violations
}

// A checker holds the state of one call to Check. Events are identified by their position in
// h.events.
type checker struct {
	h          *History
	w          Watch
	at         int         // index of the response being checked
	sentIn     map[int]int // for each event that has been sent, the index of its response
	newest     int         // one past the position of the newest event that has been sent
	reached    int64       // the revision after which the client would resume
	bookmark   int64       // highest revision that a response has reported beyond its events
	settled    int         // missing events before this position have already been reported
	firstRev   int64       // revision of the first event that was sent
	ended      bool        // whether a compaction has canceled the watch
	violations []Violation
}

func (c *checker) violated(g Guarantee, format string, args ...any) {
	c.violations = append(c.violations, Violation{
		Guarantee: g,
		WatchID:   c.w.ID,
		At:        c.at,
		Detail:    fmt.Sprintf(format, args...),
	})
}

func (c *checker) progress(r Response) {
	if r.Revision < c.reached {
		c.violated(Ordered, "progress at %d after revision %d", r.Revision, c.reached)
	}
	for i := range c.due(r.Revision) {
		c.violated(Bookmarkable, "progress at %d, but this was not sent: %s", r.Revision, show(c.h.events[i]))
	}
	if _, to := c.h.at(r.Revision); to > c.settled {
		c.settled = to
	}
	c.bookmark = max(c.bookmark, r.Revision)
	c.reached = max(c.reached, r.Revision)
}

func (c *checker) compacted(r Response) {
	c.ended = true
	if needed := c.reached + 1; needed >= r.CompactRevision {
		c.violated(Resumable, "canceled by the compaction at %d, but it only needs revision %d next",
			r.CompactRevision, needed)
	}
	if r.CompactRevision > c.h.compacted {
		c.violated(Resumable, "canceled by a compaction at %d, but there was none after %d",
			r.CompactRevision, c.h.compacted)
	}
}

func (c *checker) events(r Response) {
	for _, e := range r.Events {
		c.event(e)
		if rev := e.GetKv().GetModRevision(); r.Revision < rev {
			c.violated(Ordered, "a response at revision %d contains %s", r.Revision, show(e))
		}
	}
	if r.Revision > c.reached {
		c.bookmark = max(c.bookmark, r.Revision)
	}
}

func (c *checker) event(e *mvccpb.Event) {
	rev := e.GetKv().GetModRevision()
	i, isNew, found := c.find(e)
	if !found {
		c.violated(Faithful, "this never happened: %s", show(e))
		return
	}
	if !isNew {
		c.violated(Unique, "already sent in response %d: %s", c.sentIn[i], show(e))
		return
	}

	switch {
	case i < c.newest-1:
		c.violated(Ordered, "%s after %s", show(e), show(c.h.events[c.newest-1]))
	case rev <= c.bookmark:
		c.violated(Bookmarkable, "%s after a response at revision %d", show(e), c.bookmark)
	case rev < c.w.StartRev:
		c.violated(Resumable, "the watch starts at %d, but was sent %s", c.w.StartRev, show(e))
	}
	c.requireAtomic(i, rev)
	c.requireContent(e, c.h.events[i])

	c.sentIn[i] = c.at
	c.newest = max(c.newest, i+1)
	c.reached = max(c.reached, rev)
	if c.firstRev == 0 {
		c.firstRev = rev
	}
}

// find returns the position of e in the history, and whether e is being sent for the first time.
// If a transaction changed the same key in the same way several times, those events are matched in
// order.
func (c *checker) find(e *mvccpb.Event) (position int, isNew, found bool) {
	from, to := c.h.at(e.GetKv().GetModRevision())
	for i := from; i < to; i++ {
		known := c.h.events[i]
		if known.Type != e.Type || !bytes.Equal(known.Kv.Key, e.Kv.Key) {
			continue
		}
		position, found = i, true
		if _, wasSent := c.sentIn[i]; !wasSent {
			return i, true, true
		}
	}
	return position, false, found
}

// requireAtomic checks that no earlier response contained part of the same transaction as event i.
func (c *checker) requireAtomic(i int, rev int64) {
	from, to := c.h.at(rev)
	for j := from; j < to; j++ {
		if at, wasSent := c.sentIn[j]; wasSent && j != i && at != c.at {
			c.violated(Atomic, "%s and %s belong to one transaction, but are in responses %d and %d",
				show(c.h.events[j]), show(c.h.events[i]), at, c.at)
			return
		}
	}
}

// requireContent checks that the watch asked for the received event e, and that e matches the
// corresponding event in the history. The known argument is that event from the history.
func (c *checker) requireContent(e, known *mvccpb.Event) {
	if !c.w.wants(known) {
		c.violated(Faithful, "not asked for: %s", show(e))
	}
	if !e.Kv.EqualVT(known.Kv) {
		c.violated(Faithful, "sent {%v}, but it is {%v}", e.Kv, known.Kv)
	}

	mayBeMissing := known.Kv.ModRevision-1 < c.h.compacted
	switch {
	case e.PrevKv == nil && (!c.w.PrevKV || known.PrevKv == nil || mayBeMissing):
	case e.PrevKv != nil && !c.w.PrevKV:
		c.violated(Faithful, "prev_kv was not asked for: %s", show(e))
	case !e.PrevKv.EqualVT(known.PrevKv):
		c.violated(Faithful, "%s has prev_kv {%v}, want {%v}", show(e), e.PrevKv, known.PrevKv)
	}
}

// missed records a violation for each event that should have arrived by the end of the stream but
// did not.
func (c *checker) missed() {
	through := c.reached
	if !c.ended {
		through = max(through, c.w.Through)
	}
	for i := range c.due(through) {
		e := c.h.events[i]
		if e.Kv.ModRevision < c.firstRev {
			c.violated(Resumable, "the watch starts at %d, but its first event is at %d, which skips %s",
				c.w.StartRev, c.firstRev, show(e))
		} else {
			c.violated(Reliable, "left out: %s", show(e))
		}
	}
}

// due yields the positions of the events up to rev that the watch should have received but did not.
// It skips events that have already been reported as missing.
func (c *checker) due(rev int64) func(yield func(int) bool) {
	return func(yield func(int) bool) {
		first, _ := c.h.at(c.w.StartRev)
		for i := max(first, c.settled); i < len(c.h.events) && c.h.events[i].Kv.ModRevision <= rev; i++ {
			if _, wasSent := c.sentIn[i]; !wasSent && c.w.wants(c.h.events[i]) && !yield(i) {
				return
			}
		}
	}
}

func (w Watch) wants(e *mvccpb.Event) bool {
	if e.Type == mvccpb.Event_DELETE {
		return !w.NoDelete && w.contains(e.Kv.Key)
	}
	return !w.NoPut && w.contains(e.Kv.Key)
}

func (w Watch) contains(key []byte) bool {
	switch {
	case len(w.RangeEnd) == 0:
		return bytes.Equal(key, w.Key)
	case bytes.Equal(w.RangeEnd, []byte{0}):
		return bytes.Compare(w.Key, key) <= 0
	}
	return bytes.Compare(w.Key, key) <= 0 && bytes.Compare(key, w.RangeEnd) < 0
}

func show(e *mvccpb.Event) string {
	return fmt.Sprintf("%s %q at %d", e.GetType(), e.GetKv().GetKey(), e.GetKv().GetModRevision())
}
