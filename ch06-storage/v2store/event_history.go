package v2store

import (
	"fmt"
	"sort"
)

// historyCapacity is the number of events that the store remembers. That includes the server's own
// writes, such as membership changes.
const historyCapacity = 1000

// An EventHistory holds the most recent events from the whole store, in order (book §6.1.2). It is
// guarded by the store's worldLock.
type EventHistory struct {
	Queue eventQueue
	// StartIndex and LastIndex are the indexes of the oldest and the newest event.
	StartIndex uint64
	LastIndex  uint64
}

// An eventQueue is a ring buffer. For example, with a capacity of 3, adding events a through e gives:
//
//	Events  d e c     Size 3   Front 2 (c, the oldest)   Back 2 (next to be overwritten)
//
// Invariants:
//  1. 0 <= Front, Back < Capacity and Size <= Capacity = len(Events).
//  2. Back = (Front + Size) mod Capacity.
//
// In a saved store, the whole buffer appears as JSON, with null for each unused slot.
type eventQueue struct {
	Events   []*Event
	Size     int
	Front    int
	Back     int
	Capacity int
}

func newEventHistory(capacity int) *EventHistory {
	return &EventHistory{Queue: eventQueue{Events: make([]*Event, capacity), Capacity: capacity}}
}

// addEvent appends e to the history, dropping the oldest event if the history is full.
func (h *EventHistory) addEvent(e *Event) {
	h.Queue.insert(e)
	h.LastIndex = e.Index()
	h.StartIndex = h.Queue.Events[h.Queue.Front].Index()
}

func (q *eventQueue) insert(e *Event) {
	q.Events[q.Back] = e
	q.Back = (q.Back + 1) % q.Capacity
	if q.Size == q.Capacity {
		q.Front = (q.Front + 1) % q.Capacity
	} else {
		q.Size++
	}
}

// scan returns the first event at or after index that concerns nodePath. If the all argument is true,
// scan returns every such event. Events that only refresh a TTL are skipped.
//
// Searching the history finds slightly more events than a watcher would have received as they
// happened. The result includes events for hidden nodes, and the removal of a directory above
// nodePath even if nodePath did not exist.
func (h *EventHistory) scan(nodePath string, recursive bool, index uint64, all bool) ([]*Event, *Error) {
	if index < h.StartIndex {
		cause := fmt.Sprintf("the requested history has been cleared [%d/%d]", h.StartIndex, index)
		return nil, NewError(EcodeEventIndexCleared, cause, 0)
	}

	var found []*Event
	q := &h.Queue
	first := sort.Search(q.Size, func(i int) bool { return q.at(i).Index() >= index })
	for i := first; i < q.Size; i++ {
		if e := q.at(i); !e.Refresh && e.concerns(nodePath, recursive) {
			found = append(found, e)
			if !all {
				break
			}
		}
	}
	return found, nil
}

// at returns the i'th oldest event.
func (q *eventQueue) at(i int) *Event { return q.Events[(q.Front+i)%q.Capacity] }

// valid reports whether a queue that was decoded from a saved store satisfies the invariants of
// [eventQueue].
func (q *eventQueue) valid() bool {
	if q.Capacity <= 0 || len(q.Events) != q.Capacity || q.Size < 0 || q.Size > q.Capacity {
		return false
	}
	if q.Front < 0 || q.Front >= q.Capacity || q.Back != (q.Front+q.Size)%q.Capacity {
		return false
	}
	for i := range q.Size {
		if e := q.at(i); e == nil || e.Node == nil {
			return false
		}
	}
	return true
}

// clone returns a copy of the history. The events themselves are immutable, and so are shared.
func (h *EventHistory) clone() *EventHistory {
	c := *h
	c.Queue.Events = append([]*Event(nil), h.Queue.Events...)
	return &c
}
