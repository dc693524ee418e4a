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
	"insideetcd/ch01-intro/logbound"
	"insideetcd/ch03-etcdraft/raft"
	pb "insideetcd/ch03-etcdraft/raftpb"
	"insideetcd/ch04-rafthttp/rafthttp/stats"
	"insideetcd/ch04-rafthttp/transport"
)

// Raft is the interface through which a Transport talks to the local member. Its methods must be safe
// for concurrent use.
type Raft interface {
	// Process handles an incoming message. The Transport has already checked that the message is
	// addressed to this member and does not come from a removed member. Process may block, but must
	// return when ctx is done.
	Process(ctx context.Context, m pb.Message) error

	// IsIDRemoved reports whether the given member has been removed from the cluster.
	IsIDRemoved(id uint64) bool

	// ReportUnreachable tells raft that a message to member id was not delivered, and ReportSnapshot
	// tells raft whether a snapshot was delivered. Both methods may be called from within Send or
	// SendSnapshot, so they must not wait for the goroutine that is sending.
	ReportUnreachable(id uint64)
	ReportSnapshot(id uint64, status raft.SnapshotStatus)
}

// A Transporter exchanges raft messages with the other members of a cluster.
type Transporter interface {
	// Start initializes the Transporter. It must be called before any other method.
	Start() error

	// Handler returns the HTTP handler for requests from other members. It serves RaftPrefix and the
	// paths below it.
	Handler() http.Handler

	// Send queues messages for delivery, without blocking. It drops any message whose To field is 0
	// or names an unknown member. The caller may reuse the slice, but not the data in the messages.
	Send(m []pb.Message)

	// SendSnapshot starts sending a snapshot and its database, without blocking. The channel m.Done
	// is closed when the attempt is over.
	SendSnapshot(m *SnapshotMessage)

	// AddRemote records the address of a member that is not in this member's configuration yet, so
	// that messages can be sent to it.
	AddRemote(id ids.ID, urls []string)

	// AddPeer adds a member and starts connecting to it. It does nothing if the member is already a
	// peer.
	AddPeer(id ids.ID, urls []string)

	// RemovePeer removes a member, and waits until its streams have stopped delivering messages.
	RemovePeer(id ids.ID)

	// RemoveAllPeers removes all members that were added with AddPeer or AddRemote.
	RemoveAllPeers()

	// UpdatePeer replaces the URLs of a member.
	UpdatePeer(id ids.ID, urls []string)

	// ActiveSince returns the time at which a peer became reachable, or the zero time if it is not
	// reachable.
	ActiveSince(id ids.ID) time.Time

	// ActivePeers returns the number of reachable peers.
	ActivePeers() int

	// Stop removes all peers, and waits until their streams have stopped delivering messages.
	Stop()
}

// Transport implements Transporter over HTTP. Set its exported fields before calling Start.
//
// Invariants:
//
//  1. Another member is either a [peer] or a [remote] (a member that is not in the local configuration
//     yet), never both.
//  2. The Transport holds no lock while it stops a peer or calls into raft.
//  3. At most maxLearned of the remotes have addresses that were learned from incoming requests.
//     Learning one more address evicts the oldest of those remotes.
type Transport struct {
	Logger *slog.Logger // if nil, slog.Default is used

	DialTimeout       time.Duration // limits each dial; etcd uses 1s plus the election timeout
	DialRetryInterval time.Duration // the time between attempts to open a stream; 100ms if zero
	TLSInfo           transport.TLSInfo
	Dial              transport.Dialer // if nil, TCP is used
	QueueMessages     int              // if not zero, replaces the capacities of each peer's queues

	ID        ids.ID   // this member's ID
	URLs      []string // this member's peer URLs
	ClusterID ids.ID

	Raft        Raft
	Snapshotter SnapshotStore // if nil, snapshots that include a database are rejected
	ServerStats *stats.ServerStats
	LeaderStats *stats.LeaderStats

	// ErrorC receives errors that require this member to stop, such as ErrMemberRemoved. The
	// Transport drops the error if the channel is not ready, so the channel should be buffered.
	ErrorC chan error

	// Trace, if set, is called for each outgoing message with the name of the channel that carries
	// the message, such as ChannelPipeline. The function must not block.
	Trace func(to ids.ID, m *pb.Message, channel string)

	lg         *slog.Logger
	streamRt   http.RoundTripper // has a timeout on every read and write
	pipelineRt http.RoundTripper // has no such timeouts, because each request sets its own
	closeIdle  func()            // closes the idle connections of both round trippers
	refusals   logbound.Reasons  // why requests have been refused recently
	mustStop   sync.Once         // see reportCriticalError

	mu      sync.RWMutex
	stopped bool
	peers   map[ids.ID]*peer
	remotes map[ids.ID]*remote
	learned []ids.ID // the remotes that were learned from incoming requests, oldest first

	// Streams and the pipeline use separate connections, which are probed separately because a firewall,
	// for example, may affect only one of the two.
	pipelineProber *prober
	streamProber   *prober
}

var _ Transporter = (*Transport)(nil)

const (
	defaultRetryInterval = 100 * time.Millisecond
	maxLearned           = 16

	// pipelineIdle is how long the pipeline keeps an idle connection. The other member closes an idle
	// connection after ConnReadTimeout, and a request sent at that very moment would be lost, so this
	// side closes the connection a little earlier.
	pipelineIdle = ConnReadTimeout * 9 / 10
)

// Start fills in defaults and creates the HTTP clients. It fails if ID or Raft is missing, or if the
// TLS settings are invalid.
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

// Handler implements Transporter.
func (t *Transport) Handler() http.Handler {
	mux := http.NewServeMux()
	mux.Handle(RaftPrefix, &pipelineHandler{tr: t, held: new(atomic.Int64), maxBytes: MaxMessageBytes})
	mux.Handle(RaftStreamPrefix+"/", &streamHandler{tr: t})
	mux.Handle(RaftSnapshotPrefix, newSnapshotHandler(t))
	mux.Handle(ProbingPrefix, probingHandler{})
	return mux
}

// Send implements Transporter by passing each message to the [peer] or [remote] for its recipient.
func (t *Transport) Send(messages []pb.Message) {
	for i := range messages {
		m := &messages[i]
		if m.To == 0 {
			continue // the caller has canceled this message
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
			if isMsgSnap(m) { // raft sends that member no entries until it hears the result
				t.reportUndelivered(m)
			}
		}
	}
}

// SendSnapshot implements Transporter. If the recipient is not a peer, SendSnapshot closes m with an error
// and tells raft that the snapshot has failed.
func (t *Transport) SendSnapshot(m *SnapshotMessage) {
	if p := t.peer(ids.ID(m.To)); p != nil {
		p.sendSnap(m)
		return
	}
	m.CloseWithError(fmt.Errorf("rafthttp: no peer %s", ids.ID(m.To)))
	t.Raft.ReportSnapshot(m.To, raft.SnapshotFailure)
}

// AddPeer implements Transporter. If the member was known only as a [remote], the new peer replaces that
// remote.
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

// AddRemote implements Transporter.
func (t *Transport) AddRemote(id ids.ID, urls []string) { t.addRemote(id, urls, false) }

// addRemote adds a [remote] unless the member is already known. The learned argument is true if the URLs
// came from an incoming request. At most maxLearned such remotes are kept (invariant 3 of Transport).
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

// detachRemote removes a remote from the Transport and returns it, or nil if there is none. The caller
// must hold t.mu, and must stop the remote after releasing the lock.
func (t *Transport) detachRemote(id ids.ID) *remote {
	g := t.remotes[id]
	delete(t.remotes, id)
	if i := slices.Index(t.learned, id); i >= 0 {
		t.learned = slices.Delete(t.learned, i, i+1)
	}
	return g
}

// RemovePeer implements Transporter.
func (t *Transport) RemovePeer(id ids.ID) {
	t.mu.Lock()
	p := t.peers[id]
	g := t.detachRemote(id)
	delete(t.peers, id)
	t.mu.Unlock()
	t.stopPeer(p, g)
}

// stopPeer stops p and g, either of which may be nil. The caller must not hold t.mu.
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

// RemoveAllPeers implements Transporter.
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

// UpdatePeer implements Transporter.
func (t *Transport) UpdatePeer(id ids.ID, urls []string) {
	if p := t.peer(id); p != nil {
		p.update(t.parseURLs(id, urls))
		t.lg.Info("updated a peer", "peer", id, "urls", urls)
	}
}

// ActiveSince implements Transporter.
func (t *Transport) ActiveSince(id ids.ID) time.Time {
	if p := t.peer(id); p != nil {
		return p.activeSince()
	}
	return time.Time{}
}

// Peers returns the URL that is currently used for each peer. It leaves out remotes.
func (t *Transport) Peers() map[ids.ID]url.URL {
	t.mu.RLock()
	defer t.mu.RUnlock()
	urls := map[ids.ID]url.URL{}
	for id, p := range t.peers {
		urls[id], _ = p.picker.pick()
	}
	return urls
}

// ActivePeers implements Transporter.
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

// Stop implements Transporter.
func (t *Transport) Stop() {
	t.mu.Lock()
	t.stopped = true
	t.mu.Unlock()
	t.RemoveAllPeers()
	t.closeIdle()
}

// CutPeer simulates a network partition. Until MendPeer is called, the Transport drops messages to the peer,
// as well as messages that arrive on the peer's streams. The connections stay open, and probes are unaffected.
func (t *Transport) CutPeer(id ids.ID) { t.setPaused(id, true) }

// MendPeer undoes CutPeer.
func (t *Transport) MendPeer(id ids.ID) { t.setPaused(id, false) }

func (t *Transport) setPaused(id ids.ID, paused bool) {
	if p := t.peer(id); p != nil {
		p.pause(paused)
	}
}

// Channel returns the name of the stream or pipeline that would currently carry a message of type typ to the
// given peer. The name is a constant such as ChannelMsgApp, or ChannelNone if the peer is unknown.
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

// reportUndelivered tells raft that m was not delivered.
func (t *Transport) reportUndelivered(m *pb.Message) {
	t.Raft.ReportUnreachable(m.To)
	if isMsgSnap(m) {
		t.Raft.ReportSnapshot(m.To, raft.SnapshotFailure)
	}
}

// reportCriticalError tells the server, through ErrorC, that this member has to stop. It logs only the first
// error, because a member whose disk is stuck cannot stop, and keeps being refused.
func (t *Transport) reportCriticalError(err error) {
	t.mustStop.Do(func() { t.lg.Error("this member has to stop", "error", err) })
	select {
	case t.ErrorC <- err:
	default: // an earlier error is still pending, or nobody is listening
	}
}

func (t *Transport) trace(to ids.ID, m *pb.Message, channel string) {
	if t.Trace != nil {
		t.Trace(to, m, channel)
	}
}

// parseURLs parses a member's URLs. It logs and skips those that are invalid.
func (t *Transport) parseURLs(id ids.ID, urls []string) (parsed []url.URL) {
	for _, text := range urls {
		u, err := transport.ParsePeerURL(text)
		if err != nil {
			t.lg.Warn("a member's URL cannot be used",
				"member", id, "url", truncate(text), "error", truncate(err.Error()))
			continue
		}
		parsed = append(parsed, *u)
	}
	return parsed
}
