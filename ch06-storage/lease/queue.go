package lease

import (
	"container/heap"
	"time"
)

// A queue is a min-heap of leases, ordered by the time at which each is due. Each lease remembers its
// position in the heap, so moving or removing a lease needs no search and takes O(log n) time.
//
// Invariants:
//  1. leases[i] has position i+1 in this queue; a lease that is not in the queue has position 0.
//  2. leases[0] is the lease that is due first. Ties go to the smallest ID, which keeps simulations
//     deterministic.
type queue struct {
	leases []*lease
	of     func(*lease) *timer // returns the lease's timer for this queue
}

// A timer holds the time at which a lease is due in one queue, and its position in that queue.
type timer struct {
	at       time.Time
	position int // index in the heap plus one, or 0 if the lease is not queued
}

// first returns the lease that is due first, or nil if the queue is empty.
func (q *queue) first() *lease {
	if len(q.leases) == 0 {
		return nil
	}
	return q.leases[0]
}

// set queues l for the given time, moving it if it is already in the queue.
func (q *queue) set(l *lease, at time.Time) {
	a := q.of(l)
	a.at = at
	if a.position == 0 {
		heap.Push(q, l)
		return
	}
	heap.Fix(q, a.position-1)
}

// remove removes l if it is in the queue.
func (q *queue) remove(l *lease) {
	if a := q.of(l); a.position != 0 {
		heap.Remove(q, a.position-1)
	}
}

// clear removes all leases.
func (q *queue) clear() {
	for _, l := range q.leases {
		*q.of(l) = timer{}
	}
	q.leases = nil
}

// The remaining methods implement heap.Interface.

func (q *queue) Len() int { return len(q.leases) }

func (q *queue) Less(i, j int) bool {
	a, b := q.leases[i], q.leases[j]
	if order := q.of(a).at.Compare(q.of(b).at); order != 0 {
		return order < 0
	}
	return a.id < b.id
}

func (q *queue) Swap(i, j int) {
	q.leases[i], q.leases[j] = q.leases[j], q.leases[i]
	q.of(q.leases[i]).position = i + 1
	q.of(q.leases[j]).position = j + 1
}

func (q *queue) Push(x any) {
	l := x.(*lease)
	q.leases = append(q.leases, l)
	q.of(l).position = len(q.leases)
}

func (q *queue) Pop() any {
	last := len(q.leases) - 1
	l := q.leases[last]
	q.leases[last] = nil
	q.leases = q.leases[:last]
	q.of(l).position = 0
	return l
}
