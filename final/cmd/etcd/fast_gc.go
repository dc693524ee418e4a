package main

import (
	"runtime"
	"runtime/debug"
	"runtime/metrics"
)

// By default, Go collects garbage whenever the heap has doubled. With a small heap, that happens many times
// a second. With a large heap, this policy doubles the memory needed. This program instead aims for 32 MiB
// of garbage between collections, while keeping GOGC between 50 and 400. A small heap thus trades memory for
// CPU time, and a large heap does the opposite.
const (
	garbageBytes               = 32 << 20
	minGCPercent, maxGCPercent = 50, 400
)

// paceGC sets GOGC to suit the size of the live heap, and arranges to be called again after the next
// collection.
func paceGC() {
	live := []metrics.Sample{{Name: "/gc/heap/live:bytes"}}
	metrics.Read(live)
	debug.SetGCPercent(gcPercent(live[0].Value.Uint64()))

	// The new object is unreachable from the start, so the next collection runs its cleanup.
	runtime.AddCleanup(new(*byte), func(struct{}) { paceGC() }, struct{}{})
}

func gcPercent(liveBytes uint64) int {
	return int(min(max(100*garbageBytes/max(liveBytes, 1), minGCPercent), maxGCPercent))
}
