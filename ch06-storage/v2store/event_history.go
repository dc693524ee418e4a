package v2store

import (
	"fmt"
	"sort"
)

// historyCapacity is the number of events that the store remembers. Writes of the server itself
// (members, version) are included.
const historyCapacity = 1000

// EventHistory has the newest events of the whole store, all namespaces together (book §6.1.2).
// The store's worldLock guards it: events are added under the write lock, in their order.
type EventHistory struct {
	Queue eventQueue
	// StartIndex and LastIndex are the indexes of the oldest and the newest event.
	StartIndex uint64
	LastIndex  uint64
}

// eventQueue is a ring. Worked example, with a capacity of 3, after events a to e:
//
//	Events  d e c     Size 3   Front 2 (c, the oldest)   Back 2 (next to be overwritten)
//
// Invariants
//  1. 0 <= Front, Back < Capacity and Size <= Capacity = len(Events).
//  2. Back = (Front + Size) mod Capacity.
//
// The array is saved as it is: 1000 slots, the unused ones null.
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

// addEvent appends e; if the ring is full, the oldest event is dropped.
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

// scan returns the events from an index on that matter to a path: the first one, or all of them.
// Refreshes are left out.
//
// These are more events than a waiting watcher gets (notifyPath, notifyRemoved): events of hidden
// nodes are included, and the removal of a directory above the path also if nothing was at the
// path itself.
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

// at returns the i-th event, counted from the oldest.
func (q *eventQueue) at(i int) *Event { return q.Events[(q.Front+i)%q.Capacity] }

// valid reports whether the invariants hold. It is called for a ring that was read from a saved
// store.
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

// clone copies the ring; the events in it never change and are shared.
func (h *EventHistory) clone() *EventHistory {
	c := *h
	c.Queue.Events = append([]*Event(nil), h.Queue.Events...)
	return &c
}
