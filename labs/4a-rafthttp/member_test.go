package traffic

import (
	"context"
	"log/slog"
	"net/http"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"insideetcd/ch01-intro/ids"
	"insideetcd/ch01-intro/support/memnet"
	"insideetcd/ch03-etcdraft/raft"
	pb "insideetcd/ch03-etcdraft/raftpb"
	"insideetcd/ch04-rafthttp/rafthttp"
	"insideetcd/labs/internal/explain"
)

// clusterID is the ID of the cluster in all tests.
const clusterID ids.ID = 0xc1

// hostOf returns the name of a member's host. The member listens at addressOf(id), and its URL is urlOf(id).
func hostOf(id ids.ID) string    { return "m" + id.String() }
func addressOf(id ids.ID) string { return hostOf(id) + ":2380" }
func urlOf(id ids.ID) string     { return "http://" + addressOf(id) }

// member is a Transport with its server, on its own host of an in-memory network. It takes the place of raft,
// and records what the Transport delivers and reports.
type member struct {
	*explain.Story // what the test has done to the member

	Tr     *rafthttp.Transport
	server *http.Server

	mu          sync.Mutex
	received    []pb.Message
	streamError error
	unreachable int
	snapshots   []raft.SnapshotStatus
}

// start starts a member, which serves requests until Stop is called.
func start(t testing.TB, n *memnet.Network, id ids.ID) *member {
	t.Helper()
	m := &member{Story: explain.Begin(t)}
	m.Tr = &rafthttp.Transport{
		Logger: slog.New(streamLog{m}), DialTimeout: time.Second, Dial: n.Host(hostOf(id)).DialContext,
		ID: id, URLs: []string{urlOf(id)}, ClusterID: clusterID, Raft: m, ErrorC: make(chan error, 1),
	}
	require.NoError(t, m.Tr.Start())
	m.server = serve(t, n, id, m.Tr.Handler())
	return m
}

// serve serves h at the address of a member.
func serve(t testing.TB, n *memnet.Network, id ids.ID, h http.Handler) *http.Server {
	t.Helper()
	l, err := n.Host(hostOf(id)).Listen(addressOf(id))
	require.NoError(t, err)
	server := rafthttp.Server(slog.New(slog.DiscardHandler), h)
	go func() { _ = server.Serve(rafthttp.Listener(l)) }()
	return server
}

// Stop stops the member. It stops the Transport before the server, so that the streams shut down cleanly.
func (m *member) Stop() {
	m.Tr.Stop()
	_ = m.server.Close()
}

// Process keeps the message for Received. It and the next three methods implement rafthttp.Raft.
func (m *member) Process(_ context.Context, msg pb.Message) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.received = append(m.received, msg)
	return nil
}

// IsIDRemoved is always false, because this lab removes no member.
func (m *member) IsIDRemoved(uint64) bool { return false }

// ReportUnreachable counts the call for Reports, if it is about member b.
func (m *member) ReportUnreachable(id uint64) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if ids.ID(id) == other {
		m.unreachable++
	}
}

// ReportSnapshot keeps the status for Reports, if it is about member b.
func (m *member) ReportSnapshot(id uint64, status raft.SnapshotStatus) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if ids.ID(id) == other {
		m.snapshots = append(m.snapshots, status)
	}
}

// Received returns the messages that raft has received since the last call. It waits until all goroutines
// are idle.
func (m *member) Received() []pb.Message {
	synctest.Wait()
	m.mu.Lock()
	defer m.mu.Unlock()
	got := m.received
	m.received = nil
	return got
}

// Reports returns what was reported to raft about member b so far. It waits until all goroutines are idle.
func (m *member) Reports() (unreachable int, snapshots []raft.SnapshotStatus) {
	synctest.Wait()
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.unreachable, append([]raft.SnapshotStatus(nil), m.snapshots...)
}

// StreamError returns the error that ended the last stream from a peer, or nil if none has ended. It waits
// until all goroutines are idle.
func (m *member) StreamError() error {
	synctest.Wait()
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.streamError
}

// streamLog is a slog.Handler that records the error that ends a stream. The tests need it because a Transport
// reports a decoder's error only in its log.
type streamLog struct{ m *member }

func (l streamLog) Enabled(context.Context, slog.Level) bool { return true }
func (l streamLog) WithAttrs([]slog.Attr) slog.Handler       { return l }
func (l streamLog) WithGroup(string) slog.Handler            { return l }

func (l streamLog) Handle(_ context.Context, r slog.Record) error {
	if r.Message != "lost a stream from a peer" {
		return nil
	}
	l.m.mu.Lock()
	defer l.m.mu.Unlock()
	for a := range r.Attrs {
		if err, ok := a.Value.Any().(error); ok {
			l.m.streamError = err
		}
	}
	return nil
}
