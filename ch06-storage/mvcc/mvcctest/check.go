package mvcctest

import (
	"bytes"
	"fmt"

	"insideetcd/ch01-intro/api/mvccpb"
)

// Guarantee is one of the seven guarantees.
type Guarantee string

// The package comment says what each of them means.
const (
	Ordered      Guarantee = "ordered"
	Unique       Guarantee = "unique"
	Reliable     Guarantee = "reliable"
	Atomic       Guarantee = "atomic"
	Resumable    Guarantee = "resumable"
	Bookmarkable Guarantee = "bookmarkable"
	Faithful     Guarantee = "faithful"
)

// AllWatches is the watch ID of a progress response for all watches of a stream.
const AllWatches int64 = -1

// Watch has the request of a watcher, as in the API.
type Watch struct {
	ID       int64
	Key      []byte
	RangeEnd []byte // empty: the one key; a zero byte: everything from the key on
	// StartRev is the first revision of which events are due. For a watch from now on, it
	// is one more than the revision in the header of the response that created it.
	StartRev int64
	PrevKV   bool
	NoPut    bool
	NoDelete bool
	// Through, if not 0, says that the test waited until the events of this revision must have
	// arrived. Otherwise an event is missed only if a later one, or progress, has arrived.
	Through int64
}

// Response is one message on a stream, with its fragments joined. Without events and without a
// compact revision it is progress.
type Response struct {
	WatchID         int64
	Revision        int64
	CompactRevision int64
	Events          []*mvccpb.Event
}

// Violation is a broken guarantee. At is the position of the response on the stream, or -1 for
// events that were missing at its end.
type Violation struct {
	Guarantee Guarantee
	WatchID   int64
	At        int
	Detail    string
}

// String says in one line which response broke which guarantee.
func (v Violation) String() string {
	return fmt.Sprintf("watch %d, response %d: not %s: %s", v.WatchID, v.At, v.Guarantee, v.Detail)
}

// Check returns every broken guarantee of the watch; nil if there is none. Responses to other
// watches on the stream are ignored.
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

// checker checks one stream.
type checker struct {
	h          *History
	w          Watch
	at         int // of the response
	sentIn     map[int]int
	newest     int   // position in the history of the newest event sent, plus one
	reached    int64 // the client has everything up to here, and would resume after it
	bookmark   int64 // of the newest progress
	settled    int   // position in the history: missing events before it are reported
	firstRev   int64 // of the first event sent
	ended      bool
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
		c.violated(Bookmarkable, "%s after progress at %d", show(e), c.bookmark)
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

// find returns the position of the event in the history. If a transaction has the same change of a
// key several times, they are matched in their order.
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

// requireAtomic checks that no other response has events of the same transaction.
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

// requireContent compares an event with what happened, and with the request.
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

// missed reports the events that should have arrived by the end of the stream.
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

// due yields the positions of events up to rev that the watch should get, and that were neither
// sent nor reported as missing.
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
