package v3rpc

import (
	"context"
	"fmt"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/require"
	"google.golang.org/grpc/metadata"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch06-storage/interval"
	"insideetcd/ch07-server/auth"
)

// checkCounter permits every read and counts the checks. Its version follows a real auth store.
type checkCounter struct {
	testAccounts
	store  *auth.Store
	checks atomic.Int64
}

func (c *checkCounter) AuthVersion() auth.Version { return c.store.Version() }

func (c *checkCounter) MayRead(context.Context, interval.Interval) error {
	c.checks.Add(1)
	return nil
}

func TestAfterAnAuthChangeOnlyWatchersWithEventsAreCheckedAgain(t *testing.T) {
	counter := new(checkCounter)
	server := newTestServer(t, func(server *testServer, ws *watchServer) {
		var err error
		counter.store, err = auth.NewStore(quiet, server, nil, 0)
		require.NoError(t, err)
		ws.authorizer = counter
	})
	stream := server.watch(metadata.AppendToOutgoingContext(t.Context(), "token", "root"))
	for i := range 20 {
		stream.create(&pb.WatchCreateRequest{Key: fmt.Append(nil, "k", i)})
	}
	checksForEvent := func(key string) int64 {
		counter.checks.Store(0)
		stream.until(server.put("v", key))
		return counter.checks.Load()
	}

	require.EqualValues(t, 0, checksForEvent("k0"), "nothing has changed since this watcher was created")

	require.NoError(t, counter.store.RoleAdd(auth.At{}, &pb.AuthRoleAddRequest{Name: "r"}))
	require.EqualValues(t, 1, checksForEvent("k1"))
	require.EqualValues(t, 0, checksForEvent("k1"), "nothing has changed since this watcher was checked")
	require.EqualValues(t, 1, checksForEvent("k2"), "this watcher has not been checked yet")
}
