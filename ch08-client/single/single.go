// Package single runs the member of package local for the duration of a test, on a loopback port. Tests
// of packages on top of clientv3 use it, so that they need no other program:
//
//	client := single.Client(t, single.Start(t))
//	client.Put(ctx, "a", "1")
package single

import (
	"testing"

	"github.com/stretchr/testify/require"

	"insideetcd/ch01-intro/hop"
	"insideetcd/ch08-client/clientv3"
	"insideetcd/ch08-client/local"
)

// Start starts a member with an empty store, and returns its endpoint when it is ready. The member
// stops with the test.
func Start(t testing.TB) (endpoint string) { return StartTraced(t, nil) }

// StartTraced is Start for a member that calls hook at each step of a request.
func StartTraced(t testing.TB, hook hop.Hook) (endpoint string) {
	t.Helper()
	_, endpoint, stop, err := local.Start("single", t.TempDir(), hook)
	require.NoError(t, err)
	t.Cleanup(stop)
	return endpoint
}

// Client connects to endpoints until the test ends.
func Client(t testing.TB, endpoints ...string) *clientv3.Client {
	t.Helper()
	c, err := clientv3.New(clientv3.Config{Endpoints: endpoints})
	require.NoError(t, err)
	t.Cleanup(func() { _ = c.Close() })
	return c
}
