package ctlv2

import (
	"context"
	"errors"
	"io"
	"net"
	"testing"

	"github.com/stretchr/testify/require"

	"insideetcd/ch08-client/clientv2"
)

// A cluster is unreachable only if every attempt failed to connect or timed out. A member that responded in any
// way, even by closing the connection (io.EOF), may still be able to execute the command.
func TestUnreachableMeansThatNoMemberAnswered(t *testing.T) {
	refused := &net.OpError{Op: "dial", Err: errors.New("connection refused")}
	cluster := func(errs ...error) error { return &clientv2.ClusterError{Errors: errs} }
	require.True(t, unreachable(cluster(refused, refused)))
	require.True(t, unreachable(context.DeadlineExceeded))
	require.False(t, unreachable(cluster(refused, io.EOF)), "a member that responds is reachable")
	require.False(t, unreachable(clientv2.Error{Code: clientv2.ErrorCodeUnauthorized}))
}
