package main

import (
	"context"
	"testing"

	"github.com/stretchr/testify/require"

	"insideetcd/ch08-client/clientv2"
)

// fixedChange is a Watcher that always reports the same change.
type fixedChange clientv2.Response

func (c *fixedChange) Next(context.Context) (*clientv2.Response, error) {
	return (*clientv2.Response)(c), nil
}

// The server reports a recursive delete as one event for the directory, not as one for each key.
func TestDeletingTheDirectoryRemovesAllInstances(t *testing.T) {
	r := &registry{
		known:   []string{"10.0.0.1", "10.0.0.2"},
		changes: &fixedChange{Action: "delete", Node: &clientv2.Node{Key: directory, Dir: true}},
	}
	_, err := r.next(t.Context())
	require.NoError(t, err)
	require.Empty(t, r.known)
}
