package v3rpc

import (
	"context"
	"fmt"
	"io"
	"log/slog"
	"net"
	"path/filepath"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"go.uber.org/goleak"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/test/bufconn"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch01-intro/api/mvccpb"
	"insideetcd/ch01-intro/ids"
	"insideetcd/ch06-storage/backend"
	"insideetcd/ch06-storage/interval"
	"insideetcd/ch06-storage/lease"
	"insideetcd/ch06-storage/mvcc"
	"insideetcd/ch06-storage/mvcc/mvcctest"
	"insideetcd/ch07-server/etcdserver"
	"insideetcd/ch07-server/membership"
	"insideetcd/ch08-client/v3rpc/codec"
	"insideetcd/ch08-client/v3rpc/stub"
)

var quiet = slog.New(slog.NewTextHandler(io.Discard, nil))

// testServer is a member that has only its stores and the services of this package, which it serves over
// in-memory connections. It writes to the stores directly, without a Raft log or an apply loop.
type testServer struct {
	t *testing.T
	member
	open
	lead     atomic.Uint64
	store    *mvcc.WatchableStore
	be       backend.Backend
	lessor   lease.Lessor
	stopping chan struct{}
	draining chan struct{}
	options  Options
	grpc     *grpc.Server
	wire     *bufconn.Listener

	mu      sync.Mutex
	history *mvcctest.History
}

func (b *testServer) Leader() ids.ID           { return ids.ID(b.lead.Load()) }
func (b *testServer) KV() mvcc.KV              { return b.store }
func (b *testServer) Backend() backend.Backend { return b.be }
func (b *testServer) QuotaBytes() int64        { return -1 }
func (b *testServer) Members(context.Context, bool) ([]*membership.Member, error) {
	return []*membership.Member{{ID: 1}, {ID: 7, RaftAttributes: membership.RaftAttributes{IsLearner: true}}}, nil
}

// newTestServer starts a testServer and stops it when the test ends. The test fails if it leaks a
// goroutine. If tune is not nil, it can adjust the server before it starts serving.
func newTestServer(t *testing.T, tune func(*testServer, *watchServer)) *testServer {
	t.Helper()
	ignore := goleak.IgnoreCurrent()
	t.Cleanup(func() { goleak.VerifyNone(t, ignore) })
	b := &testServer{
		t: t, history: mvcctest.NewHistory(),
		stopping: make(chan struct{}), draining: make(chan struct{}),
		options: Options{ElectionTimeout: 10 * time.Millisecond},
	}
	b.lead.Store(1)
	var err error
	b.be, err = backend.Open(backend.Config{Path: filepath.Join(t.TempDir(), "db"), UnsafeNoFsync: true, Logger: quiet})
	require.NoError(t, err)
	b.store, err = mvcc.NewWatchableStore(quiet, b.be, mvcc.Config{OnCommit: b.record})
	require.NoError(t, err)
	b.lessor, err = lease.NewLessor(quiet, b.be, lease.Config{})
	require.NoError(t, err)
	b.lessor.Promote(0)
	b.serve(tune)
	t.Cleanup(func() {
		b.grpc.Stop()
		b.lessor.Stop()
		require.NoError(t, b.store.Close())
		require.NoError(t, b.be.Close())
	})
	return b
}

func (b *testServer) serve(tune func(*testServer, *watchServer)) {
	hdr := header{clusterID: 2, memberID: 1, raft: b, kv: b.KV}
	ws := newWatchServer(hdr, b.store, b, 1<<20, 0)
	if tune != nil {
		tune(b, ws)
	}
	g := newInterceptor(b, b, newStreamEnds(b, b.stopping, b.draining, b.options.ElectionTimeout))
	b.grpc = grpc.NewServer(grpc.ForceServerCodecV2(codec.Codec{}), grpc.WaitForHandlers(true))
	b.grpc.RegisterService(g.guard(stub.Watch_ServiceDesc), ws)
	b.grpc.RegisterService(g.guard(stub.Lease_ServiceDesc), newLeaseServer(hdr, b))
	maintenance := &maintenanceServer{hdr: hdr, raft: b, stores: b, leader: b, auth: b}
	b.grpc.RegisterService(g.guard(stub.Maintenance_ServiceDesc), maintenance)
	b.wire = bufconn.Listen(1 << 16)
	go func() { _ = b.grpc.Serve(b.wire) }()
}

// MoveLeader behaves as if this were the only member of the cluster.
func (b *testServer) MoveLeader(_ context.Context, to ids.ID) error {
	switch {
	case b.lead.Load() != 1:
		return etcdserver.ErrNotLeader
	case to != 1:
		return etcdserver.ErrBadLeaderTransferee
	}
	return nil
}

// Snapshot and Defrag implement Storage.
func (b *testServer) Snapshot() backend.Snapshot { return b.be.Snapshot() }

func (b *testServer) Defrag() error { return b.be.Defrag() }

// dial opens a new connection.
func (b *testServer) dial() *grpc.ClientConn {
	conn, err := grpc.NewClient("passthrough:///bench", grpc.WithTransportCredentials(insecure.NewCredentials()),
		grpc.WithContextDialer(func(ctx context.Context, _ string) (net.Conn, error) {
			return b.wire.DialContext(ctx)
		}),
		grpc.WithDefaultCallOptions(grpc.ForceCodecV2(codec.Codec{}), grpc.MaxCallRecvMsgSize(1<<30)))
	require.NoError(b.t, err)
	b.t.Cleanup(func() { _ = conn.Close() })
	return conn
}

// watch opens a stream on a connection of its own.
func (b *testServer) watch(ctx context.Context) *client {
	stream, err := stub.NewWatchClient(b.dial()).Watch(ctx)
	require.NoError(b.t, err)
	return &client{b.t, stream}
}

func (b *testServer) record(_ int64, changes []mvcc.Change) {
	b.mu.Lock()
	defer b.mu.Unlock()
	events := make([]*mvccpb.Event, len(changes))
	for i, c := range changes {
		kv, err := c.Record.Decode()
		require.NoError(b.t, err)
		events[i] = &mvccpb.Event{Kv: kv}
		if c.Rev.Tombstone {
			events[i].Type, kv.ModRevision = mvccpb.DELETE, c.Rev.Main
		}
	}
	require.NoError(b.t, b.history.Add(events...))
}

// put writes keys in one transaction.
func (b *testServer) put(value string, keys ...string) (rev int64) {
	tx := b.store.Write()
	for _, k := range keys {
		rev = tx.Put([]byte(k), []byte(value), 0)
	}
	tx.End()
	return rev
}

func (b *testServer) delete(key string) {
	tx := b.store.Write()
	tx.DeleteRange(interval.Point([]byte(key)))
	tx.End()
}

func (b *testServer) compact(rev int64) {
	done, err := b.store.Compact(rev)
	require.NoError(b.t, err)
	<-done
}

// client is the client side of a watch stream.
type client struct {
	t      *testing.T
	stream stub.Watch_WatchClient
}

func create(r *pb.WatchCreateRequest) *pb.WatchRequest {
	return &pb.WatchRequest{RequestUnion: &pb.WatchRequest_CreateRequest{CreateRequest: r}}
}

func cancel(id int64) *pb.WatchRequest {
	return &pb.WatchRequest{
		RequestUnion: &pb.WatchRequest_CancelRequest{CancelRequest: &pb.WatchCancelRequest{WatchId: id}},
	}
}

func progress() *pb.WatchRequest {
	return &pb.WatchRequest{RequestUnion: &pb.WatchRequest_ProgressRequest{ProgressRequest: &pb.WatchProgressRequest{}}}
}

func (c *client) send(r *pb.WatchRequest) {
	c.t.Helper()
	require.NoError(c.t, c.stream.Send(r))
}

func (c *client) recv() *pb.WatchResponse {
	c.t.Helper()
	r, err := c.stream.Recv()
	require.NoError(c.t, err)
	require.EqualValues(c.t, 2, r.Header.ClusterId)
	require.EqualValues(c.t, 1, r.Header.MemberId)
	require.EqualValues(c.t, 3, r.Header.RaftTerm)
	return r
}

// create creates a watcher, and returns its ID and the revision in the server's confirmation.
func (c *client) create(r *pb.WatchCreateRequest) (id, rev int64) {
	c.t.Helper()
	c.send(create(r))
	answer := c.recv()
	require.True(c.t, answer.Created && !answer.Canceled, "%v", answer)
	return answer.WatchId, answer.Header.Revision
}

// until receives responses up to revision rev. It joins fragments into whole responses.
func (c *client) until(rev int64) (stream []mvcctest.Response) {
	c.t.Helper()
	var parts []*mvccpb.Event
	for {
		r := c.recv()
		parts = append(parts, r.Events...)
		if r.Fragment {
			continue
		}
		stream = append(stream, mvcctest.Response{
			WatchID: r.WatchId, Revision: r.Header.Revision, CompactRevision: r.CompactRevision, Events: parts,
		})
		if n := len(parts); n > 0 && parts[n-1].Kv.ModRevision >= rev {
			return stream
		}
		parts = nil
	}
}

// requireGuarantees checks that stream satisfies the seven watch guarantees of package mvcctest.
func (b *testServer) requireGuarantees(w mvcctest.Watch, stream []mvcctest.Response) {
	b.t.Helper()
	b.mu.Lock()
	defer b.mu.Unlock()
	require.Empty(b.t, mvcctest.Check(b.history, w, stream))
}

// format returns a response as one line.
func format(r *pb.WatchResponse) string {
	s := fmt.Sprintf("id=%d rev=%d", r.WatchId, r.Header.Revision)
	for _, word := range []struct {
		is   bool
		text string
	}{
		{r.Created, " created"}, {r.Canceled, " canceled"}, {r.Fragment, " fragment"},
		{r.CompactRevision != 0, fmt.Sprintf(" compact=%d", r.CompactRevision)},
		{r.CancelReason != "", " reason: " + r.CancelReason},
	} {
		if word.is {
			s += word.text
		}
	}
	for _, e := range r.Events {
		s += fmt.Sprintf(" %s %s@%d", e.Type, e.Kv.Key, e.Kv.ModRevision)
		if e.PrevKv != nil {
			s += fmt.Sprintf(" was@%d", e.PrevKv.ModRevision)
		}
	}
	return s
}

// The following methods stand in for the lease methods of EtcdServer. They bypass the Raft log.

func (b *testServer) LeaseGrant(_ context.Context, r *pb.LeaseGrantRequest) (*pb.LeaseGrantResponse, error) {
	l, err := b.lessor.Grant(lease.ID(r.ID), r.TTL)
	if err != nil {
		return nil, err
	}
	return &pb.LeaseGrantResponse{Header: &pb.ResponseHeader{Revision: b.store.Rev()}, ID: int64(l.ID), TTL: l.TTL}, nil
}

func (b *testServer) LeaseRevoke(_ context.Context, r *pb.LeaseRevokeRequest) (*pb.LeaseRevokeResponse, error) {
	return &pb.LeaseRevokeResponse{Header: new(pb.ResponseHeader)}, b.lessor.Revoke(lease.ID(r.ID))
}

func (b *testServer) LeaseRenew(ctx context.Context, id lease.ID) (int64, error) {
	return b.lessor.Renew(ctx, id)
}

func (b *testServer) LeaseTimeToLive(
	_ context.Context, r *pb.LeaseTimeToLiveRequest,
) (*pb.LeaseTimeToLiveResponse, error) {
	l := b.lessor.Lookup(lease.ID(r.ID))
	if l == nil {
		return nil, fmt.Errorf("time to live: %w", lease.ErrLeaseNotFound)
	}
	return &pb.LeaseTimeToLiveResponse{Header: new(pb.ResponseHeader), ID: r.ID, TTL: l.TTL, GrantedTTL: l.TTL}, nil
}

func (b *testServer) LeaseLeases(context.Context, *pb.LeaseLeasesRequest) (*pb.LeaseLeasesResponse, error) {
	resp := &pb.LeaseLeasesResponse{Header: new(pb.ResponseHeader)}
	for _, l := range b.lessor.Leases() {
		resp.Leases = append(resp.Leases, &pb.LeaseStatus{ID: int64(l.ID)})
	}
	return resp, nil
}
