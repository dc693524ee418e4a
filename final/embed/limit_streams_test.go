package embed

import (
	"bytes"
	"context"
	"log/slog"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch01-intro/support/testenv"
	"insideetcd/ch08-client/v3rpc/stub"
)

// The client opens 17,000 watch streams on one connection, and never closes them. With the default settings, the
// limit on streams must not block its next put.
func TestAClientThatLeaksStreamsCanStillWrite(t *testing.T) {
	testenv.Long(t)
	c := dial(t, running(t, config(t.TempDir())))
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()

	for range 17_000 {
		_, err := stub.NewWatchClient(c.conn).Watch(ctx)
		require.NoError(t, err)
	}
	_, err := c.Put(ctx, &pb.PutRequest{Key: []byte("a")})
	require.NoError(t, err)
}

func TestReachingTheStreamLimitIsLoggedOncePerConnection(t *testing.T) {
	var log bytes.Buffer
	cfg := config(t.TempDir())
	cfg.Logger = slog.New(slog.NewTextHandler(&log, nil))
	cfg.MaxConcurrentStreams = 10
	e := running(t, cfg)

	watch := func(c *client) {
		stream, err := stub.NewWatchClient(c.conn).Watch(within(t))
		require.NoError(t, err)
		create := &pb.WatchRequest_CreateRequest{CreateRequest: &pb.WatchCreateRequest{Key: []byte("a")}}
		require.NoError(t, stream.Send(&pb.WatchRequest{RequestUnion: create}))
		_, err = stream.Recv()
		require.NoError(t, err)
	}

	// The first client reaches the limit with every put. The second stays below it.
	leaking, modest := dial(t, e), dial(t, e)
	for range 9 {
		watch(leaking)
	}
	watch(modest)
	for range 20 {
		leaking.put(t, "b", "1")
		modest.put(t, "b", "1")
	}

	e.Close()
	require.Equal(t, 1, strings.Count(log.String(), "a client has reached --max-concurrent-streams"), log.String())
}
