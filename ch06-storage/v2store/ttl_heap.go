package v2store

import (
	"container/heap"
	"time"
)

// minExpireTime is the earliest meaningful expiry time. Anything earlier, such as the zero value in a
// request that has no TTL, means that the node is permanent.
var minExpireTime = time.Date(2000, time.January, 1, 0, 0, 0, 0, time.UTC)

func expireTime(opts TTLOptionSet) time.Time {
	if opts.ExpireTime.Before(minExpireTime) {
		return Permanent
	}
	return opts.ExpireTime
}

// A ttlKeyHeap is a min-heap of the nodes that have an expiry time (book §6.1.4). It lets
// DeleteExpiredKeys find the expired nodes without searching the tree.
//
// Nodes that expire at the same moment are ordered by path, which puts a directory before its
// children. Without that tiebreaker, a member that had recovered from a snapshot could remove such
// nodes in a different order than the other members, and assign different indexes to the removals.
//
// Invariants:
//  1. array[i].heapIndex == i.
//  2. array[i] does not expire before its parent in the heap, array[(i-1)/2].
type ttlKeyHeap struct {
	array []*node
}

// set changes n's expiry time, which may be Permanent, and updates the heap to match.
func (h *ttlKeyHeap) set(n *node, expiry time.Time) {
	wasIn := !n.isPermanent()
	n.ExpireTime = expiry
	switch {
	case wasIn && n.isPermanent():
		heap.Remove(h, n.heapIndex)
	case wasIn:
		heap.Fix(h, n.heapIndex)
	case !n.isPermanent():
		heap.Push(h, n)
	}
}

// fill rebuilds the heap from the tree at root.
func (h *ttlKeyHeap) fill(root *node) {
	h.array = nil
	root.walk(func(n *node) {
		if !n.isPermanent() {
			h.Push(n)
		}
	})
	heap.Init(h)
}

// top returns the node that expires first, or nil if the heap is empty.
func (h *ttlKeyHeap) top() *node {
	if len(h.array) == 0 {
		return nil
	}
	return h.array[0]
}

// The following methods implement heap.Interface.

func (h *ttlKeyHeap) Len() int { return len(h.array) }

func (h *ttlKeyHeap) Less(i, j int) bool {
	a, b := h.array[i], h.array[j]
	if !a.ExpireTime.Equal(b.ExpireTime) {
		return a.ExpireTime.Before(b.ExpireTime)
	}
	return a.Path < b.Path
}

func (h *ttlKeyHeap) Swap(i, j int) {
	h.array[i], h.array[j] = h.array[j], h.array[i]
	h.array[i].heapIndex, h.array[j].heapIndex = i, j
}

func (h *ttlKeyHeap) Push(x any) {
	n := x.(*node)
	n.heapIndex = len(h.array)
	h.array = append(h.array, n)
}

func (h *ttlKeyHeap) Pop() any {
	last := len(h.array) - 1
	n := h.array[last]
	h.array[last] = nil // let the node be garbage collected
	h.array = h.array[:last]
	return n
}
