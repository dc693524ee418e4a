package v2store

import (
	"container/heap"
	"time"
)

// minExpireTime is the earliest expiry time; an earlier time, such as the zero of a request
// without one, means permanent.
var minExpireTime = time.Date(2000, time.January, 1, 0, 0, 0, 0, time.UTC)

func expireTime(opts TTLOptionSet) time.Time {
	if opts.ExpireTime.Before(minExpireTime) {
		return Permanent
	}
	return opts.ExpireTime
}

// ttlKeyHeap orders the nodes with an expiry, the earliest on top (book §6.1.4), so that a SYNC
// finds the expired nodes without looking at the rest of the tree.
//
// Nodes that expire at the same moment are ordered by path. So a store that was recovered from a
// snapshot removes them in the same order, with the same indexes, as one that was not. A
// directory comes before its children.
//
// Invariants
//  1. array[i].heapIndex == i.
//  2. array[i] does not expire before array[(i-1)/2] (the rule of a heap).
type ttlKeyHeap struct {
	array []*node
}

// set changes the expiry of a node, and adds it to the heap, moves it or removes it. Permanent
// means no expiry.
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

// fill adds all nodes of a tree that have an expiry.
func (h *ttlKeyHeap) fill(root *node) {
	h.array = nil
	root.walk(func(n *node) {
		if !n.isPermanent() {
			h.Push(n)
		}
	})
	heap.Init(h)
}

// top returns the node that expires first; nil if there is none.
func (h *ttlKeyHeap) top() *node {
	if len(h.array) == 0 {
		return nil
	}
	return h.array[0]
}

// What follows is heap.Interface.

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
	h.array[last] = nil // release it
	h.array = h.array[:last]
	return n
}
