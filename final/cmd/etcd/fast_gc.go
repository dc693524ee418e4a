package main

import (
	"runtime"
	"runtime/debug"
	"runtime/metrics"
)

// By default Go collects garbage when the heap has doubled. For a small heap that is many times a
// second, and a large one needs twice its memory, although most of it (the key index, the raft log)
// has few pointers and is cheap to collect. So the heap may grow by up to 32 MiB, or by half.
const (
	garbageBytes               = 32 << 20
	minGCPercent, maxGCPercent = 50, 400
)

// paceGC sets GOGC, now and after each collection.
func paceGC() {
	live := []metrics.Sample{{Name: "/gc/heap/live:bytes"}}
	metrics.Read(live)
	debug.SetGCPercent(gcPercent(live[0].Value.Uint64()))
	runtime.AddCleanup(new(*byte), func(struct{}) { paceGC() }, struct{}{}) // garbage at once
}

func gcPercent(liveBytes uint64) int {
	return int(min(max(100*garbageBytes/max(liveBytes, 1), minGCPercent), maxGCPercent))
}
