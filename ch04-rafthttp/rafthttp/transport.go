package rafthttp

import (
	"context"
	"fmt"
	"log/slog"
	"net/http"
	"net/url"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"insideetcd/ch01-intro/ids"
	"insideetcd/ch03-etcdraft/raft"
	pb "insideetcd/ch03-etcdraft/raftpb"
	"insideetcd/ch04-rafthttp/rafthttp/stats"
	"insideetcd/ch04-rafthttp/transport"
)

// Raft is what a Transport needs of its member. The methods may be called from any goroutine.
type Raft interface {
	// Process handles a message from another member to this one. The sender is not a removed
	// member. Process may wait, and MUST return when ctx ends.
	Process(ctx context.Context, m pb.Message) error
	IsIDRemoved(id uint64) bool
	// ReportUnreachable and ReportSnapshot may come while Send or SendSnapshot runs: they MUST NOT
	// wait for the caller of those.
	ReportUnreachable(id uint64)
	ReportSnapshot(id uint64, status raft.SnapshotStatus)
}

// Transporter sends messages to the other members, and receives theirs.
type Transporter interface {
	// Start prepares the Transporter. It MUST be called first.
	Start() error
	// Handler handles the requests of other members, below RaftPrefix.
	Handler() http.Handler
	// Send sends messages without waiting. Messages with To = 0 or to unknown members are dropped.
	// It keeps the messages, but not the slice.
	Send(m []pb.Message)
	// SendSnapshot sends a snapshot with its database. It does not wait; m.Done is closed at the
	// end.
	SendSnapshot(m *SnapshotMessage)
	// AddRemote adds the address of a member that is not in this member's configuration yet.
	AddRemote(id ids.ID, urls []string)
	// AddPeer adds a member. It does nothing if the member was added before.
	AddPeer(id ids.ID, urls []string)
	// RemovePeer removes a member. It returns when no more messages come from it.
	RemovePeer(id ids.ID)
	RemoveAllPeers()
	// UpdatePeer sets the URLs of a member.
	UpdatePeer(id ids.ID, urls []string)
	// ActiveSince returns when a peer became reachable; zero if it is not reachable.
	ActiveSince(id ids.ID) time.Time
	// ActivePeers returns how many peers are reachable.
	ActivePeers() int
	// Stop stops all peers. When it returns, no more messages are delivered.
	Stop()
}

// Transport is a Transporter over HTTP. Set its fields before Start.
//
//  1. Another member is a peer or a remote, not both.
//  2. The Transport holds no lock while it stops a peer or calls raft.
//  3. At most maxLearned remotes are known from requests; for a further one the oldest is removed.
type Transport struct {
	Logger *slog.Logger // nil = slog.Default()

	DialTimeout       time.Duration // of one connection; etcd uses 1 s + the election timeout
	DialRetryInterval time.Duration // between two attempts to open a stream; 0 = 100 ms
	TLSInfo           transport.TLSInfo
	Dial              transport.Dialer // nil = TCP

	ID        ids.ID   // of this member
	URLs      []string // the peer URLs of this member
	ClusterID ids.ID

	Raft        Raft
	Snapshotter SnapshotStore // nil: snapshots with a database are refused
	ServerStats *stats.ServerStats
	LeaderStats *stats.LeaderStats

	// ErrorC receives an error after which this member has to stop, such as ErrMemberRemoved. The
	// Transport does not wait for a receiver.
	ErrorC chan error

	// Trace, if set, is called with the channel of each message. It must not wait.
	Trace func(to ids.ID, m *pb.Message, channel string)

	lg         *slog.Logger
	streamRt   http.RoundTripper // with a time limit for each read and write
	pipelineRt http.RoundTripper // without one: each request has its own
	closeIdle  func()

	mu      sync.RWMutex
	stopped bool
	peers   map[ids.ID]*peer
	remotes map[ids.ID]*remote
	learned []ids.ID // remotes that are known from requests, the oldest first

	pipelineProber *prober
	streamProber   *prober
}

var _ Transporter = (*Transport)(nil)

const (
	defaultRetryInterval = 100 * time.Millisecond
	maxLearned           = 16

	// The other member closes a connection that is idle for ConnReadTimeout. A request at that
	// moment would be lost, so this side closes it earlier.
	pipelineIdle = ConnReadTimeout * 9 / 10
)

// Start creates the round trippers.
func (t *Transport) Start() error {
	if t.ID == 0 || t.Raft == nil {
		return fmt.Errorf("rafthttp: a transport needs an ID and a Raft: got ID %s", t.ID)
	}
	t.lg = t.Logger
	if t.lg == nil {
		t.lg = slog.Default()
	}
	t.lg = t.lg.With("local", t.ID.String())
	if t.DialRetryInterval == 0 {
		t.DialRetryInterval = defaultRetryInterval
	}
	if t.ServerStats == nil {
		t.ServerStats = stats.NewServerStats("", t.ID.String())
	}
	if t.LeaderStats == nil {
		t.LeaderStats = stats.NewLeaderStats(t.ID.String())
	}
	client := transport.Client{TLS: t.TLSInfo, DialTimeout: t.DialTimeout, Dial: t.Dial, IdleTimeout: pipelineIdle}
	pipelineRt, err := transport.NewTransport(client)
	if err != nil {
		return fmt.Errorf("rafthttp: %w", err)
	}
	client.ReadTimeout, client.WriteTimeout = ConnReadTimeout, ConnWriteTimeout
	streamRt, err := transport.NewTransport(client)
	if err != nil {
		return fmt.Errorf("rafthttp: %w", err)
	}
	t.streamRt, t.pipelineRt = streamRt, pipelineRt
	t.closeIdle = func() {
		streamRt.CloseIdleConnections()
		pipelineRt.CloseIdleConnections()
	}
	t.peers, t.remotes = map[ids.ID]*peer{}, map[ids.ID]*remote{}
	t.pipelineProber = newProber(t.lg, t.pipelineRt, "pipeline")
	t.streamProber = newProber(t.lg, t.streamRt, "stream")
	return nil
}

// Handler handles the requests of other members.
func (t *Transport) Handler() http.Handler {
	mux := http.NewServeMux()
	mux.Handle(RaftPrefix, &pipelineHandler{tr: t, held: new(atomic.Int64), maxBytes: MaxMessageBytes})
	mux.Handle(RaftStreamPrefix+"/", &streamHandler{tr: t})
	mux.Handle(RaftSnapshotPrefix, newSnapshotHandler(t))
	mux.Handle(ProbingPrefix, probingHandler{})
	return mux
}

// Send passes each message to its peer or remote.
func (t *Transport) Send(messages []pb.Message) {
	for i := range messages {
		m := &messages[i]
		if m.To == 0 {
			continue // the caller does not want it sent
		}
		to := ids.ID(m.To)
		t.mu.RLock()
		p, g := t.peers[to], t.remotes[to]
		t.mu.RUnlock()
		switch {
		case p != nil:
			if isMsgApp(m) {
				t.ServerStats.SendAppendReq(m.Size())
			}
			p.send(*m)
		case g != nil:
			g.send(*m)
		default:
			t.lg.Debug("no such peer; dropped a message", "to", to, "type", m.Type)
		}
	}
}

// SendSnapshot passes a snapshot to its peer.
func (t *Transport) SendSnapshot(m *SnapshotMessage) {
	if p := t.peer(ids.ID(m.To)); p != nil {
		p.sendSnap(m)
		return
	}
	m.CloseWithError(fmt.Errorf("rafthttp: no peer %s", ids.ID(m.To)))
	t.Raft.ReportSnapshot(m.To, raft.SnapshotFailure)
}

// AddPeer adds a member.
func (t *Transport) AddPeer(id ids.ID, urls []string) {
	where := t.parseURLs(id, urls)
	t.mu.Lock()
	if t.stopped || id == t.ID || t.peers[id] != nil {
		t.mu.Unlock()
		return
	}
	g := t.detachRemote(id)
	p := t.startPeer(id, where)
	t.peers[id] = p
	t.pipelineProber.add(p)
	t.streamProber.add(p)
	t.mu.Unlock()
	knownPeers.WithLabelValues(t.ID.String(), id.String()).Set(1)
	if g != nil {
		g.stop()
	}
	t.lg.Info("added a peer", "peer", id, "urls", urls)
}

// AddRemote adds the address of a member that is not in this member's configuration yet.
func (t *Transport) AddRemote(id ids.ID, urls []string) { t.addRemote(id, urls, false) }

func (t *Transport) addRemote(id ids.ID, urls []string, learned bool) {
	where := t.parseURLs(id, urls)
	if len(where) == 0 {
		return
	}
	var forgotten *remote
	t.mu.Lock()
	if t.stopped || id == t.ID || t.peers[id] != nil || t.remotes[id] != nil {
		t.mu.Unlock()
		return
	}
	if learned {
		if len(t.learned) >= maxLearned {
			forgotten = t.detachRemote(t.learned[0])
		}
		t.learned = append(t.learned, id)
	}
	t.remotes[id] = t.startRemote(id, where)
	t.mu.Unlock()
	if forgotten != nil {
		forgotten.stop()
	}
	t.lg.Info("added a remote", "remote", id, "urls", urls)
}

// detachRemote removes a remote from the map; the caller stops it, without the lock.
func (t *Transport) detachRemote(id ids.ID) *remote {
	g := t.remotes[id]
	delete(t.remotes, id)
	if i := slices.Index(t.learned, id); i >= 0 {
		t.learned = slices.Delete(t.learned, i, i+1)
	}
	return g
}

// RemovePeer removes a member.
func (t *Transport) RemovePeer(id ids.ID) {
	t.mu.Lock()
	p := t.peers[id]
	g := t.detachRemote(id)
	delete(t.peers, id)
	t.mu.Unlock()
	t.stopPeer(p, g)
}

// stopPeer stops p and g, unless they are nil. The caller must not hold the lock.
func (t *Transport) stopPeer(p *peer, g *remote) {
	if p != nil {
		t.pipelineProber.remove(p.id)
		t.streamProber.remove(p.id)
		p.stop()
		knownPeers.WithLabelValues(t.ID.String(), p.id.String()).Set(0)
		t.LeaderStats.Forget(p.id.String())
		t.lg.Info("removed a peer", "peer", p.id)
	}
	if g != nil {
		g.stop()
	}
}

// RemoveAllPeers removes all members.
func (t *Transport) RemoveAllPeers() {
	t.mu.Lock()
	peers, remotes := t.peers, t.remotes
	t.peers, t.remotes = map[ids.ID]*peer{}, map[ids.ID]*remote{}
	t.learned = nil
	t.mu.Unlock()
	var all sync.WaitGroup
	for _, p := range peers {
		all.Go(func() { t.stopPeer(p, nil) })
	}
	for _, g := range remotes {
		all.Go(func() { t.stopPeer(nil, g) })
	}
	all.Wait()
}

// UpdatePeer sets the URLs of a member.
func (t *Transport) UpdatePeer(id ids.ID, urls []string) {
	if p := t.peer(id); p != nil {
		p.update(t.parseURLs(id, urls))
		t.lg.Info("updated a peer", "peer", id, "urls", urls)
	}
}

// ActiveSince returns when a peer became reachable; zero if it is not reachable.
func (t *Transport) ActiveSince(id ids.ID) time.Time {
	if p := t.peer(id); p != nil {
		return p.activeSince()
	}
	return time.Time{}
}

// ActivePeers returns how many peers are reachable.
func (t *Transport) ActivePeers() (n int) {
	t.mu.RLock()
	defer t.mu.RUnlock()
	for _, p := range t.peers {
		if !p.activeSince().IsZero() {
			n++
		}
	}
	return n
}

// Stop stops all peers.
func (t *Transport) Stop() {
	t.mu.Lock()
	t.stopped = true
	t.mu.Unlock()
	t.RemoveAllPeers()
	t.closeIdle()
}

// CutPeer drops all messages to and from a peer and keeps the connections, until MendPeer. Probes
// are still sent and answered.
func (t *Transport) CutPeer(id ids.ID) { t.setPaused(id, true) }

// MendPeer undoes CutPeer.
func (t *Transport) MendPeer(id ids.ID) { t.setPaused(id, false) }

func (t *Transport) setPaused(id ids.ID, paused bool) {
	if p := t.peer(id); p != nil {
		p.pause(paused)
	}
}

// Channel returns the channel that a message of this type to a peer would use now.
func (t *Transport) Channel(id ids.ID, typ pb.MessageType) string {
	if p := t.peer(id); p != nil {
		for _, ch := range p.channels(&pb.Message{Type: typ}) {
			if ch.open() {
				return ch.name()
			}
		}
	}
	return ChannelNone
}

func (t *Transport) peer(id ids.ID) *peer {
	t.mu.RLock()
	defer t.mu.RUnlock()
	return t.peers[id]
}

// process passes a message to raft.
func (t *Transport) process(ctx context.Context, m pb.Message) error {
	if isMsgApp(&m) {
		t.ServerStats.RecvAppendReq(ids.ID(m.From).String(), m.Size())
	}
	return t.Raft.Process(ctx, m)
}

// reportUndelivered reports to raft that a message was not delivered.
func (t *Transport) reportUndelivered(m *pb.Message) {
	t.Raft.ReportUnreachable(m.To)
	if isMsgSnap(m) {
		t.Raft.ReportSnapshot(m.To, raft.SnapshotFailure)
	}
}

func (t *Transport) reportCriticalError(err error) {
	t.lg.Error("this member has to stop", "error", err)
	select {
	case t.ErrorC <- err:
	default: // there is an error already, or no receiver
	}
}

func (t *Transport) trace(to ids.ID, m *pb.Message, channel string) {
	if t.Trace != nil {
		t.Trace(to, m, channel)
	}
}

// parseURLs parses the URLs of a member. Invalid ones are logged and left out.
func (t *Transport) parseURLs(id ids.ID, urls []string) (parsed []url.URL) {
	for _, text := range urls {
		u, err := transport.ParsePeerURL(text)
		if err != nil {
			t.lg.Warn("a member's URL cannot be used", "member", id, "url", truncate(text), "error", truncate(err.Error()))
			continue
		}
		parsed = append(parsed, *u)
	}
	return parsed
}
