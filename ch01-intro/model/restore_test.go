package model_test

import (
	"math/rand/v2"
	"testing"

	"github.com/stretchr/testify/require"

	"insideetcd/ch01-intro/model"
	"insideetcd/ch01-intro/support/oracle/compare"
	"insideetcd/ch01-intro/support/oracle/draw"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
)

// The test sends the same random requests to two stores, and rebuilds one of them with Restore after
// every request. Both must respond alike, although the rebuilt one keeps only what was not compacted.
func TestARestoredStoreRespondsLikeTheOriginal(t *testing.T) {
	whole, restored, random := model.New(), model.New(), rand.New(rand.NewPCG(1, 0))
	for i := range 2000 {
		request := draw.Request(random, whole, draw.Options{})
		// Restore does not bring back leases, so the test grants none.
		if _, isGrant := request.(*pb.LeaseGrantRequest); isGrant {
			continue
		}
		var want, got compare.Outcome
		want.Response, want.Err = whole.Do(request)
		got.Response, got.Err = restored.Do(request)
		require.True(t, compare.Same(want, got), "request %d: %v", i, request)
		restored = model.Restore(restored.Remembered(), restored.Compacted())
	}
	// Compactions must have removed most of the history, or the test would prove little.
	require.Less(t, len(restored.Remembered()), int(whole.Rev()/4))
}
