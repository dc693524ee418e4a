package rafthttp

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"runtime/pprof"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"insideetcd/ch01-intro/ids"
	"insideetcd/ch01-intro/support/memnet"
	"insideetcd/ch03-etcdraft/raft"
	pb "insideetcd/ch03-etcdraft/raftpb"
)

const testCluster ids.ID = 0xc1

// member is a Transport and its HTTP server, running on a host of an in-memory network. It stands in for
// raft and records the messages that it receives.
type member struct {
	t      *testing.T
	n      *memnet.Network
	id     ids.ID
	tr     *Transport
	server *http.Server
	served sync.WaitGroup // done when server.Serve has returned
	log    lockedBuffer   // warnings and errors

	mu          sync.Mutex
	got         []pb.Message
	unreachable map[uint64]int
	snapshots   map[uint64][]raft.SnapshotStatus
	removed     map[uint64]bool
	waiting     sync.WaitGroup
	process     func(context.Context, pb.Message) error // replaces the recording of messages
	dials       map[string]int                          // answered stream requests, by path
	channels    []string                                // the channel of each message sent
	saved       map[uint64][]byte                       // databases by index
	saveErr     error
	syncing     time.Duration // the time to sync a database
}

// start returns a member with a running server. The caller has to stop it.
func start(t *testing.T, n *memnet.Network, id ids.ID) *member {
	m := &member{
		t: t, n: n, id: id, unreachable: map[uint64]int{}, snapshots: map[uint64][]raft.SnapshotStatus{},
		removed: map[uint64]bool{}, dials: map[string]int{}, saved: map[uint64][]byte{},
	}
	m.tr = &Transport{
		Logger:      slog.New(slog.NewTextHandler(&m.log, &slog.HandlerOptions{Level: slog.LevelWarn})),
		DialTimeout: time.Second, Dial: n.Host(m.host()).DialContext,
		ID: id, URLs: []string{m.url()}, ClusterID: testCluster, Raft: m, Snapshotter: m, ErrorC: make(chan error, 1),
		Trace: func(_ ids.ID, _ *pb.Message, channel string) {
			m.mu.Lock()
			defer m.mu.Unlock()
			m.channels = append(m.channels, channel)
		},
	}
	require.NoError(t, m.tr.Start())
	m.serve()
	return m
}

func (m *member) host() string { return fmt.Sprintf("m%s", m.id) }
func (m *member) addr() string { return m.host() + ":2380" }
func (m *member) url() string  { return "http://" + m.addr() }

// serve starts the member's HTTP server. To stop it and close all connections, call halt.
func (m *member) serve() {
	l, err := m.n.Host(m.host()).Listen(m.addr())
	require.NoError(m.t, err)
	m.serveOn(l)
}

func (m *member) serveOn(l net.Listener) {
	h := m.tr.Handler()
	server := Server(m.tr.lg, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		m.mu.Lock()
		m.dials[r.URL.Path]++
		m.mu.Unlock()
		h.ServeHTTP(w, r)
	}))
	m.server = server
	m.served.Go(func() { _ = server.Serve(Listener(l)) })
}

// halt closes the member's port and its connections. It waits for Serve, because Close leaves the port open if
// Serve has not started yet.
func (m *member) halt() {
	_ = m.server.Close()
	m.served.Wait()
}

func (m *member) stop() {
	m.halt()
	m.tr.Stop()
}

// countGoroutines returns the number of goroutines in the test's bubble, once all of them are idle. It counts their
// stacks, because runtime.NumGoroutine can include goroutines that have already exited.
func countGoroutines(t *testing.T) int {
	synctest.Wait()
	var stacks bytes.Buffer
	require.NoError(t, pprof.Lookup("goroutine").WriteTo(&stacks, 2))
	count := bytes.Count(stacks.Bytes(), []byte("synctest bubble"))
	require.Positive(t, count, "the format of stack traces has changed")
	return count
}

// connectAll makes all members peers of each other.
func connectAll(members ...*member) {
	for _, m := range members {
		for _, o := range members {
			m.tr.AddPeer(o.id, []string{o.url()}) // the Transport ignores its own ID
		}
	}
}

// pair starts two members and waits until all streams between them are open.
func pair(t *testing.T) (n *memnet.Network, a, b *member) {
	n = memnet.New()
	a, b = start(t, n, 0xa), start(t, n, 0xb)
	connectAll(a, b)
	synctest.Sleep(time.Second) // the first dials may fail, because the other member does not know the peer yet
	require.True(t, a.streaming(b) && b.streaming(a), "all four streams are open")
	return n, a, b
}

// streaming reports whether both streams to o are open.
func (m *member) streaming(o *member) bool {
	p := m.tr.peer(o.id)
	return p.msgAppV2Writer.open() && p.writer.open()
}

// stopAll stops the members at the end of a test in virtual time. It then waits for net/http, whose server
// pauses before it closes a connection on which a request was cut short. The clock stops when the test
// returns, so synctest would otherwise report that pause as a leak.
func stopAll(members ...*member) {
	for _, m := range members {
		m.stop()
	}
	time.Sleep(time.Second)
}

// Process records messages.
func (m *member) Process(ctx context.Context, msg pb.Message) error {
	m.mu.Lock()
	process := m.process
	m.mu.Unlock()
	if process != nil {
		return process(ctx, msg)
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	m.got = append(m.got, msg)
	return nil
}

func (m *member) IsIDRemoved(id uint64) bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.removed[id]
}

func (m *member) ReportUnreachable(id uint64) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.unreachable[id]++
}

func (m *member) ReportSnapshot(id uint64, status raft.SnapshotStatus) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.snapshots[id] = append(m.snapshots[id], status)
}

// SaveDBFrom keeps a database, unless there is an error.
func (m *member) SaveDBFrom(r io.Reader, index uint64) (int64, error) {
	b, err := io.ReadAll(r)
	time.Sleep(m.syncing)
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.saveErr != nil {
		err = m.saveErr
	}
	if err != nil {
		return 0, err
	}
	m.saved[index] = b
	return int64(len(b)), nil
}

// received returns the messages since the last call.
func (m *member) received() []pb.Message {
	m.mu.Lock()
	defer m.mu.Unlock()
	got := m.got
	m.got = nil
	return got
}

func (m *member) reports(id ids.ID) (unreachable int, snapshots []raft.SnapshotStatus) {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.unreachable[uint64(id)], slices.Clone(m.snapshots[uint64(id)])
}

func (m *member) dialsOf(path string) int {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.dials[path]
}

func (m *member) traced() []string {
	m.mu.Lock()
	defer m.mu.Unlock()
	channels := m.channels
	m.channels = nil
	return channels
}

// send sends one message to o.
func (m *member) send(o *member, msg pb.Message) {
	msg.From, msg.To = uint64(m.id), uint64(o.id)
	m.tr.Send([]pb.Message{msg})
}

func entries(first uint64, term uint64, n, bytes int) (ents []pb.Entry) {
	for i := range n {
		ents = append(ents, pb.Entry{Term: term, Index: first + uint64(i), Data: make([]byte, bytes)})
	}
	return ents
}

// lockedBuffer is a log that may be written from any goroutine.
type lockedBuffer struct {
	mu sync.Mutex
	b  bytes.Buffer
}

func (l *lockedBuffer) Write(p []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.b.Write(p)
}

func (l *lockedBuffer) String() string {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.b.String()
}
