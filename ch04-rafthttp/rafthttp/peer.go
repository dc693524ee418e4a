package rafthttp

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
	"net"
	"net/url"
	"sync"
	"time"

	"insideetcd/ch01-intro/ids"
	"insideetcd/ch01-intro/logbound"
	"insideetcd/ch03-etcdraft/raft"
	pb "insideetcd/ch03-etcdraft/raftpb"
	"insideetcd/ch04-rafthttp/rafthttp/stats"
)

// A Peer is the local representative of another member of the cluster.
type Peer interface {
	// send queues a message without blocking. If it has to drop the message, it tells raft.
	send(m pb.Message)

	// sendSnap sends a snapshot and its database in the background.
	sendSnap(m *SnapshotMessage)

	// update replaces the peer's URLs.
	update(urls []url.URL)

	// attachOutgoingConn gives the Peer a stream that the other member has opened. The Peer becomes
	// responsible for closing the stream.
	attachOutgoingConn(conn *outgoingConn)

	// activeSince returns the time at which the peer became reachable, or the zero time if it is
	// unreachable.
	activeSince() time.Time

	// stop shuts the peer down, and waits until it has stopped sending and delivering messages.
	stop()
}

// An outcome is the result of trying to queue a message on a stream or the pipeline (see [channel]).
type outcome int

const (
	accepted     outcome = iota // the message has been queued
	full                        // the channel's queue is full, so the message must be dropped
	disconnected                // the channel has no connection, so the next channel should be tried
)

// These constants name the ways in which a message can be sent. They are passed to Transport.Trace and
// returned by Transport.Channel.
const (
	ChannelMsgApp   = "msgapp stream"
	ChannelMessage  = "message stream"
	ChannelPipeline = "pipeline"
	ChannelSnapshot = "snapshot"
	ChannelNone     = "dropped"
)

// A channel is one way of sending messages to a peer: a stream or the pipeline. It is not a Go channel.
type channel interface {
	name() string
	open() bool               // reports whether the channel has a connection or needs none
	put(m pb.Message) outcome // queues m without blocking
}

// peer implements Peer.
//
// Invariants:
//
//  1. A message goes to the first suitable channel (a stream or the pipeline) that has a connection,
//     even if that channel is full. Overflowing into the next channel would reorder messages whenever
//     the load is high.
//  2. A message that is dropped because its channel is full is reported to raft.
//  3. Messages from one stream reach raft in order. The exception is proposals, which have a
//     separate queue because raft does not accept them while it has no leader.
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
	msgAppReader   *streamReader // reads the message stream, despite the name (which is etcd's)

	allChannels [3]channel // the msgapp stream, the message stream and the pipeline, in that order
	dropLog     dropLog
	refused     logbound.Incident // limits logging while raft is rejecting messages

	recvc *mailbox // incoming messages other than proposals
	propc *mailbox // incoming proposals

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
		id:            id,
		tr:            t,
		status:        newPeerStatus(t.lg, t.ID, id),
		picker:        newURLPicker(urls),
		followerStats: t.LeaderStats.Follower(id.String()),
		recvc:         newMailbox(cmp.Or(t.QueueMessages, receiveBufferMessages)),
		propc:         newMailbox(cmp.Or(t.QueueMessages, proposalBufferMessages)),
		dropLog:       dropLog{lg: t.lg, receiver: "the peer", peer: id},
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

// deliver passes the messages in queue to raft, one at a time, until the peer is stopped.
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

// logResult logs a line when raft starts rejecting this peer's messages, and another when raft accepts
// them again. The err argument is the error that raft returned for a message of type typ.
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

// channels returns the ways in which m can be sent, in order of preference: streams first, and then the
// pipeline.
func (p *peer) channels(m *pb.Message) []channel {
	switch {
	case isMsgSnap(m): // even without a database, a snapshot is too large for a stream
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
		if isMsgSnap(&m) {
			p.tr.reportUndelivered(&m)
		}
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
	if !refused {
		// Start the goroutine under the lock, so that it cannot begin after p.stop has started waiting.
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

// pause pauses or resumes the peer. A paused peer drops all messages, but keeps its connections open. See
// Transport.CutPeer.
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

// A remote is a member that raft has to respond to, even though that member is not in the local
// configuration yet. For example, a node that is catching up may hear from a recently added leader before
// receiving the entry that added that leader. A remote has only a pipeline, and no streams.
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
		id:       id,
		tr:       t,
		status:   status,
		dropLog:  dropLog{lg: t.lg, receiver: "the remote", peer: id},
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

// failureType describes a failed operation, for use in log messages.
type failureType struct {
	source string // the channel, such as "pipeline"
	action string // the operation, such as "write"
}

// peerStatus records whether a peer is reachable. A peer becomes active when an operation succeeds or a
// link heartbeat arrives, and inactive when an operation fails.
type peerStatus struct {
	lg        *slog.Logger
	local, id ids.ID
	reasons   logbound.Reasons

	mu        sync.Mutex
	active    bool
	wasActive bool      // whether the peer has ever been active
	since     time.Time // when the peer became active, or the zero time if it is inactive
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
	s.wasActive = true
	activePeers.WithLabelValues(s.local.String(), s.id.String()).Inc()
	s.lg.Info("peer became active", "peer", s.id)
}

// deactivate marks the peer as inactive. Further failures are logged only if their reason is new.
func (s *peerStatus) deactivate(f failureType, reason error) {
	isNew := s.reasons.Occurred(reason.Error())
	details := []any{"peer", s.id, "channel", f.source, "action", f.action, "error", reason}

	s.mu.Lock()
	defer s.mu.Unlock()
	switch {
	case s.active:
		s.active, s.since = false, time.Time{}
		activePeers.WithLabelValues(s.local.String(), s.id.String()).Dec()
		disconnectedPeers.WithLabelValues(s.local.String(), s.id.String()).Inc()
		s.lg.Log(context.Background(), levelOf(reason), "peer became inactive", details...)
	case !isNew:
		s.lg.Debug("peer is still inactive", details...)
	case !s.wasActive && isDialError(reason): // this is normal, because members start one after another
		s.lg.Info("peer cannot be reached yet", details...)
	default:
		s.lg.Log(context.Background(), levelOf(reason), "peer is still inactive", details...)
	}
}

// isDialError reports whether err means that no connection could be made.
func isDialError(err error) bool {
	op, ok := errors.AsType[*net.OpError](err)
	return ok && op.Op == "dial"
}

// forget marks a removed peer as inactive, without logging or counting a failure.
func (s *peerStatus) forget() {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.active {
		s.active, s.since = false, time.Time{}
		activePeers.WithLabelValues(s.local.String(), s.id.String()).Dec()
	}
}

// activeSince returns the time at which the peer became active, or the zero time if it is inactive.
func (s *peerStatus) activeSince() time.Time {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.since
}

// A urlPicker chooses among a member's URLs. It keeps using the same URL until a request to it fails, and
// then moves on to the next URL.
type urlPicker struct {
	mu     sync.Mutex
	urls   []url.URL
	picked int // index in urls
}

func newURLPicker(urls []url.URL) *urlPicker { return &urlPicker{urls: urls} }

// update replaces the URLs, and starts over with the first one.
func (p *urlPicker) update(urls []url.URL) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.urls, p.picked = urls, 0
}

// pick returns the current URL, or false if the member has no URLs.
func (p *urlPicker) pick() (url.URL, bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if len(p.urls) == 0 {
		return url.URL{}, false
	}
	return p.urls[p.picked], true
}

// unreachable tells the picker that a request to u has failed. The picker moves on to the next URL, unless
// it has already moved past u.
func (p *urlPicker) unreachable(u url.URL) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if len(p.urls) > 0 && p.urls[p.picked] == u {
		p.picked = (p.picked + 1) % len(p.urls)
	}
}
