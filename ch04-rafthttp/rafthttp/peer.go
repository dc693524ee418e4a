package rafthttp

import (
	"context"
	"log/slog"
	"net/url"
	"sync"
	"time"

	"insideetcd/ch01-intro/ids"
	"insideetcd/ch01-intro/logbound"
	"insideetcd/ch03-etcdraft/raft"
	pb "insideetcd/ch03-etcdraft/raftpb"
	"insideetcd/ch04-rafthttp/rafthttp/stats"
)

// Peer is another member of the cluster.
type Peer interface {
	// send never waits. If it has to drop the message, it reports that to raft.
	send(m pb.Message)
	// sendSnap sends a snapshot with its database, without delaying other messages.
	sendSnap(m *SnapshotMessage)
	// update sets the URLs of the peer.
	update(urls []url.URL)
	// attachOutgoingConn passes a stream that the other member has opened. The Peer owns it from
	// then on.
	attachOutgoingConn(conn *outgoingConn)
	// activeSince returns the zero time while the peer cannot be reached.
	activeSince() time.Time
	// stop returns when no more messages are sent or passed to raft.
	stop()
}

// outcome is the result of channel.put.
type outcome int

const (
	accepted     outcome = iota
	full                 // the channel is open, but its queue is full: the message is dropped
	disconnected         // there is no connection: the next channel is tried
)

// The names of the channels, for Transport.Trace.
const (
	ChannelMsgApp   = "stream msgapp"
	ChannelMessage  = "stream message"
	ChannelPipeline = "pipeline"
	ChannelSnapshot = "snapshot"
	ChannelNone     = "dropped"
)

// channel is a way to send messages to a peer.
type channel interface {
	name() string
	open() bool               // there is a connection, or none is needed
	put(m pb.Message) outcome // never waits
}

// peer is the Peer of a running Transport.
//
//  1. send tries the channels of a message type in a fixed order, and uses the first one with a
//     connection, even if it is full: otherwise messages would change their order when there are
//     many.
//  2. A dropped message is reported to raft.
//  3. Messages from one stream are passed to raft in order; only proposals may be later, because
//     they wait for a leader.
type peer struct {
	id     ids.ID
	tr     *Transport
	status *peerStatus
	picker *urlPicker

	followerStats  *stats.FollowerStats
	msgAppV2Writer *streamWriter
	writer         *streamWriter
	pipeline       *pipeline
	snapSender     *snapshotSender
	msgAppV2Reader *streamReader
	msgAppReader   *streamReader // reads the message stream, in spite of its name

	allChannels [3]channel // msgapp stream, message stream, pipeline
	dropLog     dropLog
	refused     logbound.Incident // by raft

	recvc *mailbox
	propc *mailbox

	mu      sync.Mutex
	paused  bool
	stopped bool

	ctx    context.Context
	cancel context.CancelFunc
	tasks  sync.WaitGroup
}

var _ Peer = (*peer)(nil)

func (t *Transport) startPeer(id ids.ID, urls []url.URL) *peer {
	p := &peer{
		id: id, tr: t, status: newPeerStatus(t.lg, t.ID, id), picker: newURLPicker(urls),
		followerStats: t.LeaderStats.Follower(id.String()),
		recvc:         newMailbox(receiveBufferMessages), propc: newMailbox(proposalBufferMessages),
		dropLog: dropLog{lg: t.lg, receiver: "the peer", peer: id},
	}
	p.ctx, p.cancel = context.WithCancel(context.Background())
	p.tasks.Go(func() { p.deliver(p.recvc) })
	p.tasks.Go(func() { p.deliver(p.propc) })
	p.pipeline = t.startPipeline(p.ctx, id, p.picker, p.status, p.followerStats)
	p.snapSender = newSnapshotSender(p.ctx, t, id, p.picker, p.status)
	p.msgAppV2Writer = t.startStreamWriter(p, streamTypeMsgAppV2)
	p.writer = t.startStreamWriter(p, streamTypeMessage)
	p.allChannels = [3]channel{p.msgAppV2Writer, p.writer, p.pipeline}
	p.msgAppV2Reader = t.startStreamReader(p, streamTypeMsgAppV2)
	p.msgAppReader = t.startStreamReader(p, streamTypeMessage)
	return p
}

// deliver passes queued messages to raft, one after the other.
func (p *peer) deliver(queue *mailbox) {
	var m pb.Message
	for {
		select {
		case <-queue.ready:
			if queue.next(&m) {
				err := p.tr.process(p.ctx, m)
				p.logResult(m.Type, err)
			}
		case <-p.ctx.Done():
			return
		}
	}
}

// channels returns the channels for a message, the best first.
func (p *peer) logResult(typ pb.MessageType, err error) {
	if err == nil {
		if count, lasted, over := p.refused.Ended(); over {
			p.tr.lg.Info("raft is accepting messages again", "peer", p.id, "refused", count, "for", lasted)
		}
		return
	}
	if p.ctx.Err() == nil && p.refused.Occurred() {
		p.tr.lg.Log(p.ctx, levelOf(err), "raft is rejecting messages", "peer", p.id, "type", typ, "error", err)
	}
}

// channels returns the channels that can carry m, in order of preference.
func (p *peer) channels(m *pb.Message) []channel {
	switch {
	case isMsgSnap(m): // without a database, but still too long for a stream
		return p.allChannels[2:]
	case isMsgApp(m):
		return p.allChannels[:]
	}
	return p.allChannels[1:]
}

func (p *peer) send(m pb.Message) {
	p.mu.Lock()
	paused := p.paused
	p.mu.Unlock()
	if paused {
		return
	}
	for _, ch := range p.channels(&m) {
		switch ch.put(m) {
		case accepted:
			p.tr.trace(p.id, &m, ch.name())
			p.dropLog.delivered()
			return
		case full:
			p.tr.trace(p.id, &m, ChannelNone)
			p.dropLog.dropped(&m)
			sentFailures.WithLabelValues(p.id.String()).Inc()
			p.tr.reportUndelivered(&m)
			return
		}
	}
}

func (p *peer) sendSnap(m *SnapshotMessage) {
	p.mu.Lock()
	refused := p.paused || p.stopped
	if !refused { // with the lock, because stop waits for all tasks
		p.tasks.Go(func() { p.snapSender.send(m) })
	}
	p.mu.Unlock()
	if refused {
		m.CloseWithError(errNotSent)
		p.tr.Raft.ReportSnapshot(m.To, raft.SnapshotFailure)
		return
	}
	p.tr.trace(p.id, &m.Message, ChannelSnapshot)
}

func (p *peer) update(urls []url.URL) { p.picker.update(urls) }

func (p *peer) attachOutgoingConn(conn *outgoingConn) {
	w := p.writer
	if conn.t == streamTypeMsgAppV2 {
		w = p.msgAppV2Writer
	}
	if !w.attach(conn) {
		_ = conn.Close()
	}
}

func (p *peer) activeSince() time.Time { return p.status.activeSince() }

// pause drops all messages in both directions and keeps the connections. It is for tests.
func (p *peer) pause(paused bool) {
	p.mu.Lock()
	p.paused = paused
	p.mu.Unlock()
	p.msgAppReader.setPaused(paused)
	p.msgAppV2Reader.setPaused(paused)
}

func (p *peer) stop() {
	p.mu.Lock()
	p.stopped = true
	p.mu.Unlock()
	p.cancel()
	p.msgAppV2Writer.stop()
	p.writer.stop()
	p.pipeline.stop()
	p.msgAppV2Reader.stop()
	p.msgAppReader.stop()
	p.tasks.Wait()
	p.status.forget()
}

// remote is a member that this one does not know yet, but has to answer. An example: a new member
// gets entries and vote requests from members whose entries it has not applied yet. A remote has
// only a pipeline, and no streams.
type remote struct {
	id       ids.ID
	tr       *Transport
	status   *peerStatus
	pipeline *pipeline
	dropLog  dropLog
}

func (t *Transport) startRemote(id ids.ID, urls []url.URL) *remote {
	status := newPeerStatus(t.lg, t.ID, id)
	return &remote{
		id: id, tr: t, status: status, dropLog: dropLog{lg: t.lg, receiver: "the remote", peer: id},
		pipeline: t.startPipeline(context.Background(), id, newURLPicker(urls), status, nil),
	}
}

func (g *remote) send(m pb.Message) {
	if g.pipeline.put(m) == accepted {
		g.tr.trace(g.id, &m, ChannelPipeline)
		g.dropLog.delivered()
		return
	}
	g.tr.trace(g.id, &m, ChannelNone)
	g.dropLog.dropped(&m)
	sentFailures.WithLabelValues(g.id.String()).Inc()
	g.tr.reportUndelivered(&m)
}

func (g *remote) stop() {
	g.pipeline.stop()
	g.status.forget()
}

// failureType is the operation that has failed.
type failureType struct {
	source string // the channel
	action string // the operation on it
}

// peerStatus records whether a peer can be reached. A peer is active from the first successful
// operation until the next failure.
type peerStatus struct {
	lg            *slog.Logger
	local, id     ids.ID
	mu            sync.Mutex
	active        bool
	since         time.Time // of active; zero if it is not
	reportedBegin bool      // it was logged that the peer was never reached
}

func newPeerStatus(lg *slog.Logger, local, id ids.ID) *peerStatus {
	return &peerStatus{lg: lg, local: local, id: id}
}

func (s *peerStatus) activate() {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.active {
		return
	}
	s.active, s.since = true, time.Now()
	activePeers.WithLabelValues(s.local.String(), s.id.String()).Inc()
	s.lg.Info("peer became active", "peer", s.id)
}

// deactivate logs the reason if the state has changed.
func (s *peerStatus) deactivate(f failureType, reason error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	switch {
	case s.active:
		s.active, s.since = false, time.Time{}
		activePeers.WithLabelValues(s.local.String(), s.id.String()).Dec()
		disconnectedPeers.WithLabelValues(s.local.String(), s.id.String()).Inc()
		s.lg.Log(context.Background(), levelOf(reason), "peer became inactive", "peer", s.id, "channel", f.source, "action", f.action, "error", reason)
	case !s.reportedBegin:
		s.reportedBegin = true
		s.lg.Info("peer cannot be reached yet", "peer", s.id, "channel", f.source, "action", f.action, "error", reason)
	default:
		s.lg.Debug("peer is still inactive", "peer", s.id, "channel", f.source, "action", f.action, "error", reason)
	}
}

// forget is deactivate for a removed peer, without logging a failure.
func (s *peerStatus) forget() {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.active {
		s.active, s.since = false, time.Time{}
		activePeers.WithLabelValues(s.local.String(), s.id.String()).Dec()
	}
}

// activeSince returns the zero time while the peer is not active.
func (s *peerStatus) activeSince() time.Time {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.since
}

// urlPicker chooses one of a member's URLs: the last one that worked, and after a failure the next
// one.
type urlPicker struct {
	mu     sync.Mutex
	urls   []url.URL
	picked int // index in urls
}

func newURLPicker(urls []url.URL) *urlPicker { return &urlPicker{urls: urls} }

// update replaces the URLs, and begins with the first one.
func (p *urlPicker) update(urls []url.URL) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.urls, p.picked = urls, 0
}

// pick returns the URL to use now; false means that there is none.
func (p *urlPicker) pick() (url.URL, bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if len(p.urls) == 0 {
		return url.URL{}, false
	}
	return p.urls[p.picked], true
}

// unreachable moves on to the next URL, unless another caller has already done so.
func (p *urlPicker) unreachable(u url.URL) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if len(p.urls) > 0 && p.urls[p.picked] == u {
		p.picked = (p.picked + 1) % len(p.urls)
	}
}
