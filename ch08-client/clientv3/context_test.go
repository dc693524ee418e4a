package clientv3_test

import (
	"context"
	"testing"

	"github.com/stretchr/testify/require"

	"insideetcd/ch08-client/v3rpc/v3rpctest"
)

// uncomparable is a context that makes == panic.
type uncomparable struct {
	context.Context
	_ func()
}

// The client must not compare contexts with ==, which panics for a type such as uncomparable.
func TestKeepAliveAcceptsAnyContext(t *testing.T) {
	client := v3rpctest.Client(t, v3rpctest.Start(t))
	lease, err := client.Grant(t.Context(), 60)
	require.NoError(t, err)

	ctx, cancel := context.WithCancel(t.Context())
	renewals, err := client.KeepAlive(uncomparable{Context: ctx}, lease.ID)
	require.NoError(t, err)
	require.NotNil(t, <-renewals)
	cancel()
	for range renewals { // The loop ends when the client has handled the cancellation without a panic.
	}
}
