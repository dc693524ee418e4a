package main

import (
	"runtime"
	"runtime/metrics"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// The map gives the expected GOGC for each size of the live heap. It allows 32 MiB of garbage, but is never
// below 50% or above 400%.
func TestGarbageIsAFixedAmountOrHalfOfTheHeap(t *testing.T) {
	for liveMiB, percent := range map[uint64]int{0: 400, 8: 400, 16: 200, 32: 100, 64: 50, 4096: 50} {
		require.Equal(t, percent, gcPercent(liveMiB<<20), "%d MiB are live", liveMiB)
	}
}

// GOGC falls to its minimum while a large slice is live, and rises again once the slice can be collected.
func TestGOGCFollowsTheHeap(t *testing.T) {
	paceGC()
	becomes := func(want func(percent uint64) bool) {
		require.Eventually(t, func() bool {
			runtime.GC()
			gogc := []metrics.Sample{{Name: "/gc/gogc:percent"}}
			metrics.Read(gogc)
			return want(gogc[0].Value.Uint64())
		}, time.Minute, time.Millisecond)
	}
	large := make([]byte, 100<<20)
	becomes(func(percent uint64) bool { return percent == minGCPercent })
	runtime.KeepAlive(large)
	becomes(func(percent uint64) bool { return percent > minGCPercent })
}
