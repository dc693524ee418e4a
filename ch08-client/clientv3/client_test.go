package clientv3

import (
	"context"
	"encoding/json"
	"math"
	"net"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"go.uber.org/goleak"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch01-intro/support/testenv/loopback"
	"insideetcd/ch08-client/v3rpc/codec"
	"insideetcd/ch08-client/v3rpc/rpctypes"
	"insideetcd/ch08-client/v3rpc/stub"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// unreliableKV is a KV service whose first calls fail with err.
type unreliableKV struct {
	stub.UnimplementedKVServer
	failures atomic.Int64 // the number of calls that fail before one succeeds
	calls    atomic.Int64
	err      error
	silent   bool // if set, Put never responds
}

func (k *unreliableKV) answer() error {
	k.calls.Add(1)
	if k.failures.Add(-1) >= 0 {
		return k.err
	}
	return nil
}

func (k *unreliableKV) Range(context.Context, *pb.RangeRequest) (*pb.RangeResponse, error) {
	return &pb.RangeResponse{Header: &pb.ResponseHeader{}}, k.answer()
}

func (k *unreliableKV) Put(ctx context.Context, _ *pb.PutRequest) (*pb.PutResponse, error) {
	err := k.answer()
	if k.silent {
		<-ctx.Done()
		return nil, ctx.Err() // The server's timer may fire before the client's.
	}
	return &pb.PutResponse{Header: &pb.ResponseHeader{}}, err
}

func serve(t *testing.T, k *unreliableKV) (endpoint string) {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	s := grpc.NewServer(grpc.ForceServerCodecV2(codec.Codec{}))
	stub.RegisterKVServer(s, k)
	done := make(chan struct{})
	go func() { defer close(done); _ = s.Serve(l) }()
	t.Cleanup(func() { s.Stop(); <-done })
	return l.Addr().String()
}

func open(t *testing.T, cfg Config) *Client {
	t.Helper()
	c, err := New(cfg)
	require.NoError(t, err)
	t.Cleanup(func() { _ = c.Close() })
	return c
}

func soon(t *testing.T) context.Context {
	t.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	t.Cleanup(cancel)
	return ctx
}

// unusedAddress returns an address on which nothing is listening.
func unusedAddress(t *testing.T) string {
	t.Helper()
	return loopback.Free(t)
}

// A read is retried after a temporary error, unless retries are disabled. A write that may have taken effect is
// never retried. The server fails the first two calls, so a retried call succeeds at the third attempt.
//
// Each row has the server's error, whether retries are disabled, whether the call is a read, how many calls the
// server should receive, and whether the caller should succeed.
func TestReadsAreRetriedAndWritesAreNot(t *testing.T) {
	for _, c := range []struct {
		name      string
		err       error
		disable   bool
		read      bool
		wantCalls int64
		ok        bool
	}{
		{"a read that found no leader", rpctypes.ErrGRPCLeaderChanged, false, true, 3, true},
		{"a read that the server refused", rpctypes.ErrGRPCCompacted, false, true, 1, false},
		{"a write that may have been done", rpctypes.ErrGRPCTimeout, false, false, 1, false},
		{"a write to a stopping member", rpctypes.ErrGRPCStopped, false, false, 1, false},
		{"a read, retries off", rpctypes.ErrGRPCLeaderChanged, true, true, 1, false},
	} {
		t.Run(c.name, func(t *testing.T) {
			k := &unreliableKV{err: c.err}
			k.failures.Store(2)
			client := open(t, Config{Endpoints: []string{serve(t, k)}})
			client.cfg.DisableRetry = c.disable // Set this after connecting, so that it affects only retries.
			var err error
			if c.read {
				_, err = client.Get(soon(t), "k")
			} else {
				_, err = client.Put(soon(t), "k", "v")
			}
			require.Equal(t, c.ok, err == nil, "%v", err)
			if !c.ok {
				require.Equal(t, rpctypes.Error(c.err), err, "callers compare the error with the values in rpctypes")
			}
			require.Equal(t, c.wantCalls, k.calls.Load())
		})
	}
}

// The server refuses a write if the users or roles change between checking and applying it. The client must retry,
// even if that happens three times in a row, and even though it has no token to renew.
func TestAWriteIsRetriedWhileThePermissionsKeepChanging(t *testing.T) {
	k := &unreliableKV{err: rpctypes.ErrGRPCAuthOldRevision}
	k.failures.Store(3)
	_, err := open(t, Config{Endpoints: []string{serve(t, k)}}).Put(soon(t), "k", "v")
	require.NoError(t, err)
}

// Calls avoid the endpoints on which nothing is listening. If there is no other endpoint, a call waits until its
// context ends. The client recovers when SetEndpoints gives it one that works.
func TestCallsWaitForAMember(t *testing.T) {
	good := &unreliableKV{}
	client := open(t, Config{Endpoints: []string{unusedAddress(t), serve(t, good), unusedAddress(t)}})
	for range 20 {
		_, err := client.Put(soon(t), "k", "v")
		require.NoError(t, err)
	}
	require.EqualValues(t, 20, good.calls.Load())

	alone := open(t, Config{Endpoints: []string{unusedAddress(t)}})
	ctx, cancel := context.WithTimeout(context.Background(), 50*time.Millisecond)
	defer cancel()
	_, err := alone.Put(ctx, "k", "v")
	require.ErrorIs(t, err, context.DeadlineExceeded)
	canceled, stop := context.WithCancel(context.Background())
	stop()
	_, err = alone.Get(canceled, "k")
	require.Equal(t, context.Canceled, err)
	alone.SetEndpoints(serve(t, good))
	_, err = alone.Put(soon(t), "k", "v")
	require.NoError(t, err, "new endpoints are used")
}

func TestRetriesCanBeDisabled(t *testing.T) {
	client := open(t, Config{Endpoints: []string{unusedAddress(t)}, DisableRetry: true})
	_, err := client.Put(soon(t), "k", "v")
	require.Equal(t, codes.Unavailable, status.Code(err), "the call fails immediately, not when its context expires")
}

// A client cannot be created without endpoints, or with both a user name and a token.
func TestInvalidConfigs(t *testing.T) {
	_, err := New(Config{})
	require.Equal(t, ErrNoAvailableEndpoints, err)
	_, err = NewFromURLs(nil)
	require.Equal(t, ErrNoAvailableEndpoints, err)
	_, err = New(Config{Endpoints: []string{"a:1"}, Username: "al", Token: "a token"})
	require.Equal(t, ErrMutuallyExclusiveCfg, err)
}

// A Config can be decoded from JSON, in which a duration is a number of nanoseconds.
func TestAConfigFromJSON(t *testing.T) {
	var cfg Config
	require.NoError(t, json.Unmarshal([]byte(`{"endpoints": ["a:1", "b:1"], "dial-timeout": 5000000000, "username": "al"}`), &cfg))
	require.Equal(t, Config{Endpoints: []string{"a:1", "b:1"}, DialTimeout: 5 * time.Second, Username: "al"}, cfg)
}

func TestTheNumberOfAttemptsIsLimited(t *testing.T) {
	k := &unreliableKV{err: rpctypes.ErrGRPCLeaderChanged}
	k.failures.Store(1000)
	client := open(t, Config{Endpoints: []string{serve(t, k)}, MaxUnaryRetries: 4, BackoffWaitBetween: time.Nanosecond})
	_, err := client.Get(soon(t), "k")
	require.Equal(t, rpctypes.ErrLeaderChanged, err)
	require.EqualValues(t, 4, k.calls.Load())
}

func TestPausesBetweenStreamsDoubleUpToALimit(t *testing.T) {
	for round, ms := range []time.Duration{25, 50, 100, 200, 400, 500, 500} {
		require.InEpsilon(t, ms*time.Millisecond, backoffFor(round), 1.01*jitter)
	}
	require.InEpsilon(t, longPause, backoffFor(math.MaxInt), 1.01*jitter)
}

// Even if no member ever responds, Close returns and closes the channels of watches and renewals (invariant C1
// of Client). If a channel stayed open, one of the empty loops would never end.
func TestCloseEndsWaitingCalls(t *testing.T) {
	client, err := New(Config{Endpoints: []string{unusedAddress(t)}})
	require.NoError(t, err)
	ctx, cancel := context.WithCancel(context.Background())
	cancel()
	watch := client.Watch(ctx, "k") // returns because ctx ended
	lease, err := client.KeepAlive(context.Background(), 1)
	require.NoError(t, err)
	waiting := make(chan WatchChan)
	go func() { waiting <- client.Watch(context.Background(), "k") }()
	require.NoError(t, client.Close())
	for range watch {
	}
	for range <-waiting {
	}
	for range lease {
	}
	_, err = client.KeepAlive(context.Background(), 1)
	require.Equal(t, ErrKeepAliveHalted{Reason: context.Canceled}, err)
	require.ErrorIs(t, err, context.Canceled)
}

// NewCtxClient returns a client that connects to nothing. Endpoints and SetEndpoints must still work on it.
func TestAClientWithoutAConnectionHasEndpoints(t *testing.T) {
	c := NewCtxClient(t.Context())
	defer c.Close()
	require.Empty(t, c.Endpoints())
	c.SetEndpoints("m1:2379")
	require.Equal(t, []string{"m1:2379"}, c.Endpoints())
}
