package demo

import (
	"context"
	"log/slog"
	"net/http"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"insideetcd/ch01-intro/ids"
	"insideetcd/ch01-intro/support/memnet"
	"insideetcd/ch03-etcdraft/raft"
	pb "insideetcd/ch03-etcdraft/raftpb"
	"insideetcd/ch04-rafthttp/rafthttp"
)

const tick = 100 * time.Millisecond

// A raftMember is a real raft node with a Transport. Its state machine is a list of the words proposed so far.
type raftMember struct {
	id      ids.ID
	node    raft.Node
	storage *raft.MemoryStorage
	tr      *rafthttp.Transport
	server  *http.Server
	stopc   <-chan struct{}
	cancel  func() // closes stopc
	done    sync.WaitGroup
	ticks   atomic.Bool // whether the node's clock is running

	heartbeats atomic.Int32 // the number of heartbeats received

	// stalledUntil, if set, is the time until which incoming messages are held back.
	stalledUntil atomic.Pointer[time.Time]

	mu    sync.Mutex
	words []string
}

// startRaftMember starts one member of a cluster whose IDs are 1, 2 and 3. It has etcd's default timeouts.
func startRaftMember(n *memnet.Network, id ids.ID, preVote bool) *raftMember {
	ctx, cancel := context.WithCancel(context.Background())
	m := &raftMember{id: id, storage: raft.NewMemoryStorage(), stopc: ctx.Done(), cancel: cancel}
	peers := []raft.Peer{{ID: 1}, {ID: 2}, {ID: 3}}
	quiet := slog.New(slog.DiscardHandler)
	m.node = raft.StartNode(&raft.Config{
		ID:              uint64(id),
		ElectionTick:    10,
		HeartbeatTick:   1,
		Storage:         m.storage,
		MaxSizePerMsg:   1 << 20,
		MaxInflightMsgs: 256,
		CheckQuorum:     true,
		PreVote:         preVote,
		RandIntn:        func(n int) int { return n - 3 }, // makes every run the same
		Logger:          raft.NewSlogLogger(quiet),
	}, peers)

	m.tr = &rafthttp.Transport{
		Logger:      quiet,
		Dial:        n.Host(host(id)).DialContext,
		DialTimeout: 100 * time.Millisecond,
		ID:          id,
		URLs:        []string{url(id)},
		ClusterID:   clusterID,
		Raft:        m,
	}
	must(m.tr.Start())

	l, err := n.Host(host(id)).Listen(addr(id))
	must(err)
	m.server = rafthttp.Server(quiet, m.tr.Handler())
	m.done.Go(func() { _ = m.server.Serve(rafthttp.Listener(l)) })
	m.done.Go(m.run)
	return m
}

// stop stops the member. It may be called more than once.
func (m *raftMember) stop() {
	m.cancel()
	must(m.server.Close())
	m.tr.Stop()
	m.node.Stop()
	m.done.Wait()
}

// run ticks the node and handles its Readies until the member is stopped.
func (m *raftMember) run() {
	ticker := time.NewTicker(tick)
	defer ticker.Stop()
	for {
		select {
		case <-ticker.C:
			if m.ticks.Load() {
				m.node.Tick()
			}
		case rd := <-m.node.Ready():
			must(m.storage.Save(rd))
			m.tr.Send(rd.Messages)
			m.apply(rd)
			m.node.Advance()
		case <-m.stopc:
			return
		}
	}
}

func (m *raftMember) apply(rd raft.Ready) {
	m.mu.Lock()
	defer m.mu.Unlock()
	for _, e := range rd.CommittedEntries {
		switch e.Type {
		case pb.EntryConfChange:
			var cc pb.ConfChange
			must(cc.Unmarshal(e.Data))
			m.node.ApplyConfChange(cc)
		case pb.EntryNormal:
			m.words = append(m.words, string(e.Data))
		}
	}
}

func (m *raftMember) has(word string) bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	return slices.Contains(m.words, word)
}

// The following methods implement rafthttp.Raft.

func (m *raftMember) Process(ctx context.Context, msg pb.Message) error {
	if until := m.stalledUntil.Load(); until != nil {
		time.Sleep(time.Until(*until))
	}
	if msg.Type == pb.MsgHeartbeat {
		m.heartbeats.Add(1)
	}
	return m.node.Step(ctx, msg)
}

func (m *raftMember) IsIDRemoved(uint64) bool { return false }

func (m *raftMember) ReportUnreachable(id uint64) {
	m.node.ReportUnreachable(id)
}

func (m *raftMember) ReportSnapshot(id uint64, status raft.SnapshotStatus) {
	m.node.ReportSnapshot(id, status)
}

func (m *raftMember) propose(word string) {
	ctx, cancel := context.WithTimeout(context.Background(), 5*time.Second)
	defer cancel()
	must(m.node.Propose(ctx, []byte(word)))
}
