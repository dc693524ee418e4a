package etcdserver

import (
	"context"
	"fmt"
	"math"
	"runtime"
	"testing"

	"github.com/stretchr/testify/require"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
)

// Copying the keys of a lease takes at least 16 bytes for each key. A request that allocates less than half as much
// cannot have copied them all.
func TestRequestsDoNotScanAllKeysOfALease(t *testing.T) {
	const leaseID, keys = 7, 20_000
	s := started(t, withAuth(config(t.TempDir())))
	grant(t, s, leaseID, 1000)
	for i := range keys {
		require.NoError(t, s.machine.Lessor().Assign(fmt.Append(nil, "k", i), leaseID))
	}
	makeAccounts(t, s)

	put := &pb.PutRequest{Key: []byte("k"), Lease: leaseID}
	requests := map[string]func(context.Context) (any, error){
		"put": func(ctx context.Context) (any, error) { return s.Put(ctx, put) },
		"txn": func(ctx context.Context) (any, error) {
			op := &pb.RequestOp{Request: &pb.RequestOp_RequestPut{RequestPut: put}}
			return s.Txn(ctx, &pb.TxnRequest{Success: []*pb.RequestOp{op}})
		},
		"renew": func(ctx context.Context) (any, error) { return s.LeaseRenew(ctx, leaseID) },
		"list":  func(ctx context.Context) (any, error) { return s.LeaseLeases(ctx, &pb.LeaseLeasesRequest{}) },
	}
	for _, user := range []string{"root", "u"} {
		for name, request := range requests {
			t.Run(user+"/"+name, func(t *testing.T) {
				allocated := bytesPerCall(func() {
					_, err := request(as(t, user))
					require.NoError(t, err)
				})
				require.Less(t, allocated, 8*keys)
			})
		}
	}
}

// bytesPerCall returns how much memory f allocates. It takes the minimum of several calls, because
// the member's other goroutines occasionally allocate too.
func bytesPerCall(f func()) int {
	least := math.MaxInt
	for range 5 {
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		f()
		runtime.ReadMemStats(&after)
		least = min(least, int(after.TotalAlloc-before.TotalAlloc))
	}
	return least
}
