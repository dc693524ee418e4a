package rafthttp

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"go.uber.org/goleak"

	"insideetcd/ch01-intro/ids"
	"insideetcd/ch03-etcdraft/raft"
	pb "insideetcd/ch03-etcdraft/raftpb"
	"insideetcd/ch04-rafthttp/transport"
)

// node is a raft node that uses real sockets. It keeps its log in memory and has no real state machine.
type node struct {
	t       *testing.T
	id      ids.ID
	raft    raft.Node
	storage *raft.MemoryStorage
	tr      *Transport
	l       net.Listener
	server  *http.Server
	stopc   chan struct{}
	done    sync.WaitGroup

	snapshots atomic.Int64 // number of sent snapshots

	mu       sync.Mutex
	database []byte // to be sent with a snapshot
	applied  []pb.Entry
	reads    map[string]uint64
	notify   chan struct{} // closed and replaced when applied or reads change
}

// listen returns a listener and its URL, before any member is started.
func listen(t *testing.T) (l net.Listener, url string) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	return l, "http://" + l.Addr().String()
}

func startNode(
	t *testing.T, id, cluster ids.ID, l net.Listener, peers []raft.Peer, urls map[ids.ID]string,
	tls transport.TLSInfo, around func(http.Handler) http.Handler, store SnapshotStore,
) *node {
	n := &node{
		t: t, id: id, l: l, storage: raft.NewMemoryStorage(), stopc: make(chan struct{}),
		reads: map[string]uint64{}, notify: make(chan struct{}),
	}
	lg := slog.New(slog.DiscardHandler)
	n.raft = raft.StartNode(&raft.Config{
		ID: uint64(id), ElectionTick: 10, HeartbeatTick: 1, Storage: n.storage, MaxSizePerMsg: 512 << 10,
		MaxInflightMsgs: 512, CheckQuorum: true, PreVote: true, Logger: raft.NewSlogLogger(lg),
	}, peers)
	n.tr = &Transport{
		Logger: lg, DialTimeout: 2 * time.Second, ID: id, URLs: []string{urls[id]}, ClusterID: cluster,
		Raft: n, Snapshotter: store, ErrorC: make(chan error, 1), TLSInfo: tls,
	}
	require.NoError(t, n.tr.Start())
	n.serve(around(n.tr.Handler()))
	for peer, url := range urls {
		n.tr.AddPeer(peer, []string{url})
	}
	n.done.Go(n.run)
	return n
}

func (n *node) serve(h http.Handler) {
	l := Listener(n.l)
	if !n.tr.TLSInfo.Empty() {
		var err error
		l, err = transport.TLSListener(n.tr.lg, l, n.tr.TLSInfo)
		require.NoError(n.t, err)
	}
	n.server = Server(n.tr.lg, h)
	n.done.Go(func() { _ = n.server.Serve(l) })
}

func (n *node) stop() {
	close(n.stopc)
	_ = n.server.Close()
	n.tr.Stop()
	n.raft.Stop()
	n.done.Wait()
}

// run handles each Ready. The log is in memory.
func (n *node) run() {
	ticker := time.NewTicker(100 * time.Millisecond)
	defer ticker.Stop()
	for {
		select {
		case <-ticker.C:
			n.raft.Tick()
		case rd := <-n.raft.Ready():
			_ = n.storage.Save(rd)
			n.send(rd.Messages)
			n.apply(rd)
			n.raft.Advance()
		case <-n.stopc:
			return
		}
	}
}

// send sends messages, and adds the database to a snapshot.
func (n *node) send(messages []pb.Message) {
	n.mu.Lock()
	database := n.database
	n.mu.Unlock()
	for i, m := range messages {
		if m.Type == pb.MsgSnap && database != nil {
			n.tr.SendSnapshot(NewSnapshotMessage(m, io.NopCloser(bytes.NewReader(database)), int64(len(database))))
			n.snapshots.Add(1)
			messages[i].To = 0
		}
	}
	n.tr.Send(messages)
}

func (n *node) apply(rd raft.Ready) {
	for _, e := range rd.CommittedEntries {
		if e.Type == pb.EntryConfChange {
			var cc pb.ConfChange
			if err := cc.Unmarshal(e.Data); err == nil {
				n.raft.ApplyConfChange(cc)
			}
		}
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	n.applied = append(n.applied, rd.CommittedEntries...)
	for _, rs := range rd.ReadStates {
		n.reads[string(rs.RequestCtx)] = rs.Index
	}
	close(n.notify)
	n.notify = make(chan struct{})
}

// wait returns when f returns true. It calls f again after each change.
func (n *node) wait(what string, f func() bool) {
	n.t.Helper()
	deadline := time.After(30 * time.Second)
	for {
		n.mu.Lock()
		ok, notify := f(), n.notify
		n.mu.Unlock()
		if ok {
			return
		}
		select {
		case <-notify:
		case <-time.After(50 * time.Millisecond): // the role of raft may change without an applied entry
		case <-deadline:
			n.t.Fatalf("node %s: %s: did not happen", n.id, what)
		}
	}
}

// waitFor waits until an entry that contains text has been applied.
func (n *node) waitFor(text string) {
	n.t.Helper()
	n.wait(fmt.Sprintf("apply %q", text), func() bool {
		for _, e := range n.applied {
			if bytes.Contains(e.Data, []byte(text)) {
				return true
			}
		}
		return false
	})
}

func (n *node) leader() ids.ID { return ids.ID(n.raft.Status().Lead) }

func (n *node) Process(ctx context.Context, m pb.Message) error { return n.raft.Step(ctx, m) }
func (n *node) IsIDRemoved(uint64) bool                         { return false }
func (n *node) ReportUnreachable(id uint64)                     { n.raft.ReportUnreachable(id) }
func (n *node) ReportSnapshot(id uint64, status raft.SnapshotStatus) {
	n.raft.ReportSnapshot(id, status)
}

// Three members communicate over real sockets, once without TLS and once with client certificates. They
// must elect a leader, replicate entries, serve reads and leave no goroutine behind.
func TestARaftClusterOverRealSockets(t *testing.T) {
	for _, c := range []struct {
		name string
		tls  transport.TLSInfo
	}{{"http", transport.TLSInfo{}}, {"https", testTLS(t)}} {
		t.Run(c.name, func(t *testing.T) {
			defer goleak.VerifyNone(t, goleak.IgnoreCurrent())
			urls, listeners := map[ids.ID]string{}, map[ids.ID]net.Listener{}
			var peers []raft.Peer
			for id := ids.ID(1); id <= 3; id++ {
				l, url := listen(t)
				if !c.tls.Empty() {
					url = "https" + url[len("http"):]
				}
				listeners[id], urls[id] = l, url
				peers = append(peers, raft.Peer{ID: uint64(id)})
			}
			var nodes []*node
			for id, l := range listeners {
				unwrapped := func(h http.Handler) http.Handler { return h }
				nodes = append(nodes, startNode(t, id, 0xc1, l, peers, urls, c.tls, unwrapped, nil))
			}
			nodes[0].wait("a leader", func() bool { return nodes[0].leader() != 0 })
			for i, n := range nodes {
				text := fmt.Sprintf("proposal of %d", i)
				ctx, cancel := context.WithTimeout(t.Context(), 10*time.Second)
				require.NoError(t, n.raft.Propose(ctx, []byte(text)))
				cancel()
				for _, o := range nodes {
					o.waitFor(text)
				}
				require.NoError(t, n.raft.ReadIndex(t.Context(), []byte(text)))
				n.wait("a linearizable read", func() bool { return n.reads[text] > 0 })
			}
			for _, n := range nodes {
				n.stop()
			}
		})
	}
}
