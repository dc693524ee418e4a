package main

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	clientv3 "go.etcd.io/etcd/client/v3"

	"insideetcd/final/interop/scenarios/server"
)

// With RejectOldCluster, the client accepts only servers that report version 3.6 or later.
func TestRejectOldCluster(t *testing.T) {
	t.Parallel()
	binary, err := server.Build(t.Context(), t.TempDir())
	require.NoError(t, err)
	connect := func(flags ...string) (*clientv3.Client, error) {
		p, err := server.Start(binary, t.TempDir(), flags...)
		require.NoError(t, err)
		t.Cleanup(p.Kill)
		return clientv3.New(clientv3.Config{
			Endpoints:        []string{p.Endpoint},
			DialTimeout:      time.Minute,
			RejectOldCluster: true,
		})
	}

	_, err = connect()
	require.ErrorIs(t, err, clientv3.ErrOldCluster)

	client, err := connect("--emulated-etcd-version", "3.6.14")
	require.NoError(t, err)
	defer client.Close()
	_, err = client.Put(t.Context(), "a", "1")
	require.NoError(t, err)
}
