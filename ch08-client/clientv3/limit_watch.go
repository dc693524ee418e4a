package clientv3

import "sync"

// A caller that reads its watch slowly must neither block the other watches on the stream nor use up
// the client's memory. The client therefore tracks the size of the responses that are queued for each
// watch. When that size exceeds a limit, the client pauses the watch by canceling it on the server,
// which has the history anyway. Once the caller has caught up, the watch is recreated where it left
// off, just as it is after a broken stream. If the revision that the watch needs next has been compacted
// in the meantime, the caller gets ErrCompacted.

// watchBacklogBytes is how many bytes may be queued for one watch before the watch is paused. The
// response that crosses the limit is still queued in full.
const watchBacklogBytes = 16 << 20

// backlog tracks the size of the responses (see [report]) that are queued for the caller of one watch.
//
//	B1  While a watch is paused, at least one response is queued. Reading the queued responses is what
//	    resumes the watch, so the watch cannot stay paused forever.
type backlog struct {
	limit int64

	mu     sync.Mutex
	bytes  int64
	paused bool
}

// add adds the size of r to the backlog, and reports whether the watch must now be paused. To maintain
// invariant B1 of [backlog], add must be called before r is queued.
func (b *backlog) add(r *report) (pause bool) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.bytes += r.bytes()
	if b.paused || b.bytes <= b.limit {
		return false
	}
	b.paused = true
	return true
}

// taken subtracts bytes from the backlog after a response of that size has been delivered, and reports
// whether a paused watch should now resume. A watch resumes when the backlog falls to half the limit, so
// that the caller of Watch has something to read while the watch is being recreated. The size must be
// measured before delivery, because that caller is free to modify the response.
func (b *backlog) taken(bytes int64) (resume bool) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.bytes -= bytes
	if !b.paused || b.bytes > b.limit/2 {
		return false
	}
	b.paused = false
	return true
}

// bytes estimates how much memory the report occupies.
func (r *report) bytes() int64 {
	const reportBytes, eventBytes = 256, 256
	n := reportBytes
	for _, e := range r.response.Events {
		n += eventBytes
		n += len(e.Kv.GetKey()) + len(e.Kv.GetValue())
		n += len(e.PrevKv.GetKey()) + len(e.PrevKv.GetValue())
	}
	return int64(n)
}
