package e2e

import (
	"context"
	"fmt"
	"net"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch08-client/v3rpc/stub"
)

// TestLargeClientsAreServed runs legitimate clients that move hundreds of megabytes. None of them may be starved
// or disconnected. To compare the times and the peak memory of our server (o) with those of Debian's etcd (d):
//
//	go test ./final/test/e2e -run LargeClients -v --stalled.at od
func TestLargeClientsAreServed(t *testing.T) {
	for _, scenario := range []struct {
		name string
		run  func(*testing.T, *Server)
	}{
		{"a list after rejected puts", listAfterRejectedPuts},
		{"a list among slow readers", listAmongSlowReaders},
		{"concurrent puts and a watch", concurrentPutsAndAWatch},
	} {
		for _, kind := range *stalledAt {
			t.Run(fmt.Sprintf("%s/%c", scenario.name, kind), func(t *testing.T) {
				binary := ours
				if kind == debianKind {
					binary = reference
				}
				s := start(t, binary(t), Options{})
				scenario.run(t, s)
				t.Logf("peak memory: %d MiB", s.peakMemory())
			})
		}
	}
}

func listAfterRejectedPuts(t *testing.T, s *Server) {
	putMegabytes(t, s, "list/", 60)
	conn := connectTo(t, s)
	startWatch(t, conn, "a") // With a watch, the connection is never idle.

	tooLarge := &pb.PutRequest{Key: []byte("a"), Value: make([]byte, 3e6)}
	for range 600 {
		_, err := stub.NewKVClient(conn).Put(t.Context(), tooLarge)
		require.Equal(t, codes.ResourceExhausted, status.Code(err))
	}
	requireList(t, s, "list/", 60)
}

func listAmongSlowReaders(t *testing.T, s *Server) {
	putMegabytes(t, s, "slow/", 10)
	putMegabytes(t, s, "list/", 85)

	ctx, cancel := context.WithCancel(t.Context())
	var readers sync.WaitGroup
	defer readers.Wait()
	defer cancel()
	var received atomic.Int64
	for range 32 {
		conn := connectTo(t, s, grpc.WithContextDialer(func(ctx context.Context, addr string) (net.Conn, error) {
			conn, err := new(net.Dialer).DialContext(ctx, "tcp", addr)
			return slowConn{Conn: conn, received: &received}, err
		}))
		readers.Go(func() {
			for ctx.Err() == nil {
				if _, err := listPrefix(ctx, conn, "slow/"); err != nil && ctx.Err() == nil {
					t.Errorf("a slow reader has failed: %v", err)
					return
				}
			}
		})
	}

	underWay := func() bool { return received.Load() > 32e6 }
	require.Eventually(t, underWay, time.Minute, 10*time.Millisecond)
	requireList(t, s, "list/", 85)
}

func concurrentPutsAndAWatch(t *testing.T, s *Server) {
	conn := connectTo(t, s)
	kv := stub.NewKVClient(conn)
	watch := startWatch(t, conn, "a")

	began := time.Now()
	value := make([]byte, 1_400_000)
	var puts sync.WaitGroup
	var timedOut atomic.Int32
	for i := range 300 {
		puts.Go(func() {
			_, err := kv.Put(t.Context(), &pb.PutRequest{Key: fmt.Append(nil, "put/", i), Value: value})
			// On a slow disk, the last puts wait longer than a request may take. The same happens with etcd.
			if status.Convert(err).Message() == "etcdserver: request timed out" {
				timedOut.Add(1)
			} else if err != nil {
				t.Errorf("put %d: %v", i, err)
			}
		})
	}
	puts.Wait()
	t.Logf("the puts took %v, and %d of them timed out", time.Since(began), timedOut.Load())

	putWatchedKey := func() bool {
		_, err := kv.Put(t.Context(), &pb.PutRequest{Key: []byte("a")})
		return err == nil
	}
	require.Eventually(t, putWatchedKey, 2*time.Minute, 10*time.Millisecond)
	resp, err := watch.Recv()
	require.NoError(t, err, "the watch has survived")
	require.NotEmpty(t, resp.Events)
}

// slowConn is a connection that reads 500 KB per second.
type slowConn struct {
	net.Conn
	received *atomic.Int64
}

func (c slowConn) Read(p []byte) (int, error) {
	n, err := c.Conn.Read(p)
	c.received.Add(int64(n))
	time.Sleep(time.Duration(n) * time.Second / 500e3)
	return n, err
}

func connectTo(t *testing.T, s *Server, options ...grpc.DialOption) *grpc.ClientConn {
	conn, err := dial(s.ClientAddr, options...)
	require.NoError(t, err)
	t.Cleanup(func() { conn.Close() })
	return conn
}

// putMegabytes puts n values of one megabyte under the prefix.
func putMegabytes(t *testing.T, s *Server, prefix string, n int) {
	for i := range n {
		put := &pb.PutRequest{Key: fmt.Append(nil, prefix, i), Value: make([]byte, 1e6)}
		_, err := stub.NewKVClient(s.Conn).Put(t.Context(), put)
		require.NoError(t, err)
	}
}

func listPrefix(ctx context.Context, conn *grpc.ClientConn, prefix string) (*pb.RangeResponse, error) {
	request := &pb.RangeRequest{Key: []byte(prefix), RangeEnd: []byte(prefix + "\xff")}
	return stub.NewKVClient(conn).Range(ctx, request)
}

// requireList asserts that a new client can list the n keys under the prefix.
func requireList(t *testing.T, s *Server, prefix string, n int) {
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	began := time.Now()
	resp, err := listPrefix(ctx, connectTo(t, s), prefix)
	require.NoError(t, err)
	require.Equal(t, n, len(resp.Kvs))
	t.Logf("the list took %v", time.Since(began))
}

// startWatch starts a watch of key, and waits until it has been created.
func startWatch(t *testing.T, conn *grpc.ClientConn, key string) stub.Watch_WatchClient {
	watch, err := stub.NewWatchClient(conn).Watch(t.Context())
	require.NoError(t, err)
	create := &pb.WatchCreateRequest{Key: []byte(key)}
	request := &pb.WatchRequest{RequestUnion: &pb.WatchRequest_CreateRequest{CreateRequest: create}}
	require.NoError(t, watch.Send(request))
	_, err = watch.Recv()
	require.NoError(t, err)
	return watch
}
