package mvcc

// This file merges responses that are waiting for the same watcher, so that a receiver that has
// fallen behind has fewer to send. Otherwise there would be one response per watcher and commit.

const (
	// joinedEvents is the maximum number of events in a merged response.
	joinedEvents = 64

	// joinedBytes is the maximum total size of the events in a merged response.
	joinedBytes = 64 << 10
)

// An outboxSlot is the position of a watcher's latest response in its stream's outbox. If that
// response is still waiting at the next commit, the commit's events are appended to the response. A
// thousand watchers that fall ten commits behind thus need a thousand responses instead of ten thousand.
type outboxSlot struct {
	round uint64 // the slot is valid only while this equals outbox.round
	at    int    // index into outbox.waiting
}

// A joiner concatenates two lists of events. It caches the last result, because watchers of the same
// keys ask for the same concatenation one after another, and can then share a single list. Otherwise
// each watcher would need a list of its own, which the outbox's limit does not account for. In this
// example, each event is shown as its revision:
//
//	[5.0] and [6.0] → [5.0 6.0]            for the first watcher
//	[5.0] and [6.0] → the same list        for all the others
//	[5.0 6.0] and [7.0] → [5.0 6.0 7.0]    extended in place if there is room
//
// Lists are compared by address. The stream's receiver may keep the lists that it is given, so the
// joiner is reset whenever the receiver takes the waiting responses.
type joiner struct {
	first, second []Event // the arguments of the last call
	list          []Event // their concatenation, or nil if it is too large for one response
	bytes         int     // total size of the events in list
}

func (j *joiner) join(first, second []Event) (list []Event, ok bool) {
	if !isSameList(j.first, first) || !isSameList(j.second, second) {
		j.make(first, second)
	}
	return j.list, j.list != nil
}

func (j *joiner) make(first, second []Event) {
	bytes := bytesOf(second)
	isLonger := isSameList(j.list, first)
	if isLonger {
		bytes += j.bytes
	} else {
		bytes += bytesOf(first)
	}
	j.first, j.second = first, second
	switch {
	case len(first)+len(second) > joinedEvents || bytes > joinedBytes:
		j.list = nil
		return
	case !isLonger:
		first = first[:len(first):len(first)] // force a copy, since the spare capacity is not ours
	}
	j.list, j.bytes = append(first, second...), bytes
}

func isSameList(a, b []Event) bool {
	return len(a) == len(b) && len(a) > 0 && &a[0] == &b[0]
}

func bytesOf(events []Event) (n int) {
	for _, e := range events {
		n += len(e)
	}
	return n
}
