package etcdserver

import (
	"context"
	"errors"
	"net/http"
	"slices"
	"time"

	"insideetcd/ch01-intro/hop"
	"insideetcd/ch01-intro/ids"
	"insideetcd/ch03-etcdraft/raft"
	"insideetcd/ch03-etcdraft/raftpb"
	"insideetcd/ch04-rafthttp/rafthttp"
	"insideetcd/ch04-rafthttp/rafthttp/stats"
	"insideetcd/ch07-server/api/peerhttp"
	"insideetcd/ch07-server/membership"
)

// ErrRemoved means that this member was removed from the cluster.
var ErrRemoved = errors.New("etcdserver: the member has been permanently removed from the cluster")

// connect starts the transport and adds the known members to it. If this member is joining a
// cluster, remotes lists the existing members, which are not in this member's own list yet. As in etcd,
// they become peers immediately, so this member receives entries even if nobody can dial it. To receive
// a snapshot, it has to accept connections.
func (s *EtcdServer) connect(remotes []*membership.Member) error {
	s.selfStats = stats.NewServerStats(s.Cfg.Name, s.id.String())
	s.peerStats = stats.NewLeaderStats(s.id.String())
	t := &rafthttp.Transport{
		Logger:      s.lg,
		DialTimeout: s.Cfg.peerDialTimeout(),
		TLSInfo:     s.Cfg.PeerTLSInfo,
		Dial:        s.Cfg.PeerDial,
		ID:          s.id,
		URLs:        s.Cfg.PeerURLs,
		ClusterID:   s.ClusterID(),
		Raft:        s.r,
		Snapshotter: s.r.log,
		ServerStats: s.selfStats,
		LeaderStats: s.peerStats,
		ErrorC:      s.peerErrors,

		QueueMessages: s.Cfg.PeerQueueMessages,
	}
	if err := t.Start(); err != nil {
		return err
	}

	s.transport = t
	if s.Cfg.WrapTransport != nil {
		s.transport = s.Cfg.WrapTransport(t)
	}
	for _, m := range remotes {
		t.AddPeer(m.ID, m.PeerURLs)
	}
	s.connectMembers()
	return nil
}

// otherPeers returns the peer URLs of all other known members.
func (s *EtcdServer) otherPeers(remotes []*membership.Member) []string {
	urls := otherURLs(s.Cfg.InitialPeerURLsMap, s.Cfg.Name)
	urls = append(urls, urlsExcept(s.id, append(s.Cluster().Members(), remotes...))...)
	slices.Sort(urls)
	return slices.Compact(urls)
}

// urlsExcept returns the peer URLs of all the given members except self.
func urlsExcept(self ids.ID, members []*membership.Member) (urls []string) {
	for _, m := range members {
		if m.ID != self {
			urls = append(urls, m.PeerURLs...)
		}
	}
	return urls
}

// HashHere implements [peerhttp.Hasher]. Other members use the hash to compare their data with this
// member's.
func (s *EtcdServer) HashHere(revision int64) (peerhttp.Hash, error) {
	return s.corrupt.HashHere(revision)
}

// RaftHandler returns the handler that receives Raft messages from other members on the peer URLs.
func (s *EtcdServer) RaftHandler() http.Handler { return s.transport.Handler() }

// stopOnPeerError stops the server if a peer reports that this member has been removed, or if a
// message from the leader contradicts this member's log.
func (s *EtcdServer) stopOnPeerError() {
	select {
	case err := <-s.peerErrors:
		if errors.Is(err, rafthttp.ErrMemberRemoved) {
			err = ErrRemoved
		}
		s.fail(err)
	case c := <-s.r.contradicted:
		s.fail(lostEntriesError(&s.Cfg, c))
	case <-s.ctx.Done():
	}
}

// connectMembers adds all other members to the transport.
func (s *EtcdServer) connectMembers() {
	for _, m := range s.Cluster().Members() {
		if m.ID != s.id {
			s.transport.AddPeer(m.ID, m.PeerURLs)
		}
	}
}

// followConfChange updates the transport after a membership change has been applied. If the change
// removes this member, followConfChange instead arranges for the server to stop shortly.
func (s *EtcdServer) followConfChange(cc raftpb.ConfChange) {
	id := ids.ID(cc.NodeID)
	if cc.Type == raftpb.ConfChangeRemoveNode {
		if id == s.id {
			s.stopRemoved()
			return
		}
		s.transport.RemovePeer(id)
		return
	}

	m := s.Cluster().Member(id)
	switch {
	case id == s.id || m == nil:
	case cc.Type == raftpb.ConfChangeUpdateNode:
		s.transport.UpdatePeer(id, m.PeerURLs)
	default:
		s.transport.AddPeer(id, m.PeerURLs) // a promotion gets here too, although the peer is known
		s.repeatAnnouncement()
	}
}

// removedDelay is how long a member keeps running after it has been removed. The others may still
// need that member's acknowledgment in order to commit the removal.
const removedDelay = time.Second

func (s *EtcdServer) stopRemoved() {
	s.goAttach(func() {
		select {
		case <-time.After(s.Cfg.scaled(removedDelay)):
			s.fail(ErrRemoved)
		case <-s.ctx.Done():
		}
	})
}

// maxInflightSnapshots is how many snapshots may wait to be sent.
const maxInflightSnapshots = 16

// A messageSender filters the messages of a Ready and passes them to the transport.
//
// Snapshots take a detour. The snapshot in Raft's message contains at most the v2 tree, but the
// follower needs the database too, and only the apply loop can capture both at the same index. The
// message is therefore sent to the apply loop over the snapshots channel, and goes out from there.
type messageSender struct {
	isRemoved func(id ids.ID) bool
	deliver   func([]raftpb.Message)
	report    func(id uint64, status raft.SnapshotStatus) // tells Raft that a snapshot was dropped
	snapshots chan raftpb.Message
	acked     ack // the last acknowledgment sent; reset by each heartbeat response
	hop       hop.Hook
}

func newMessageSender(isRemoved func(ids.ID) bool, deliver func([]raftpb.Message),
	report func(uint64, raft.SnapshotStatus)) *messageSender {
	return &messageSender{
		isRemoved: isRemoved,
		deliver:   deliver,
		report:    report,
		snapshots: make(chan raftpb.Message, maxInflightSnapshots),
	}
}

// send delivers messages, leaving out redundant acknowledgments and anything addressed to a removed
// member.
func (s *messageSender) send(messages []raftpb.Message) {
	lastAck := len(messages) - 1
	for lastAck >= 0 && !isAck(messages[lastAck]) {
		lastAck--
	}

	var batch []raftpb.Message
	for i, m := range messages {
		switch {
		case s.isRemoved(ids.ID(m.To)):
		case m.Type == raftpb.MsgSnap:
			s.queueSnapshot(m)
		case isAck(m) && i != lastAck: // superseded by the last acknowledgment in the batch
		case s.repeatsAck(m):
		default:
			if m.Type == raftpb.MsgApp {
				hop.AtEntries(s.hop, hop.Replicated, m.Entries, m.To)
			}
			batch = append(batch, m)
		}
	}

	s.deliver(batch)
}

// isAck reports whether m acknowledges entries.
func isAck(m raftpb.Message) bool { return m.Type == raftpb.MsgAppResp && !m.Reject }

// An ack is the content of an acknowledgment, in a form that can be compared.
type ack struct{ to, term, index uint64 }

// repeatsAck reports whether m is identical to the previous acknowledgment, and so need not be sent.
// Such duplicates are common, because after a single put the leader sends another append that carries
// only the new commit index. If the leader does need the acknowledgment, because the first one was
// lost or because the leader is probing, the leader asks again after the next heartbeat, and then
// the acknowledgment is sent.
func (s *messageSender) repeatsAck(m raftpb.Message) bool {
	before := s.acked
	switch {
	case isAck(m) && m.Index > 0: // index 0 tells a stale leader about a new term, so always send it
		s.acked = ack{m.To, m.Term, m.Index}
		return s.acked == before
	case m.Type == raftpb.MsgHeartbeatResp:
		s.acked = ack{}
	}
	return false
}

// queueSnapshot passes a snapshot message to the apply loop. If too many such messages are already
// waiting, queueSnapshot reports a failure to Raft, which will try again later.
func (s *messageSender) queueSnapshot(m raftpb.Message) {
	select {
	case s.snapshots <- m:
	default:
		s.report(m.To, raft.SnapshotFailure)
	}
}

// raftNode implements rafthttp.Raft, the interface that the transport of chapter 4 calls. It gets
// ReportUnreachable and ReportSnapshot from the embedded raft.Node.

// Process checks a message from a peer and passes it to Raft. It blocks until Raft accepts the
// message or ctx is canceled. The transport has already used IsIDRemoved to filter out removed
// senders.
func (r *raftNode) Process(ctx context.Context, m raftpb.Message) error {
	if r.checking.Load() {
		return nil // Raft tolerates lost messages
	}
	if err := r.lostLog.admit(ctx, m.From); err != nil {
		return err
	}
	if err := r.checkPosted(ctx, m); err != nil {
		return err
	}
	if r.cfg.UnsafeRejoinEmpty && r.expectsLostEntries(m) {
		return nil
	}
	if m.Type == raftpb.MsgSnap {
		if err := r.log.HasDB(m.Snapshot.Metadata.Index); err != nil {
			r.cfg.logger().Warn("rejected a snapshot that came without its database",
				"peer", ids.ID(m.From).String(), "error", err)
			return err
		}
	}

	if err := r.backpressure(ctx, &m); err != nil {
		return err
	}
	if m.Type == raftpb.MsgProp && slices.ContainsFunc(m.Entries, isConfChange) {
		if err := r.awaitChange(ctx); err != nil {
			return err
		}
	}

	switch m.Type {
	case raftpb.MsgApp:
		hop.AtEntries(r.cfg.Hop, hop.Received, m.Entries, m.From)
	case raftpb.MsgHeartbeat:
		r.cfg.Hop.At(hop.Questioned, hop.IDs{Term: m.Term, Round: requestIDOf(m.Context)})
	}
	return r.Step(ctx, m)
}

// IsIDRemoved reports whether the member with the given ID has been removed from the cluster.
func (r *raftNode) IsIDRemoved(id uint64) bool { return r.cluster.IsIDRemoved(ids.ID(id)) }

// expectsLostEntries reports whether m is a heartbeat from a leader that believes this member still
// has entries that the member has in fact lost. That leader will never send those entries again. A
// member started with UnsafeRejoinEmpty therefore ignores such heartbeats and campaigns if it can,
// because a new leader will find out afresh which entries the member has.
func (r *raftNode) expectsLostEntries(m raftpb.Message) bool {
	if m.Type != raftpb.MsgHeartbeat || m.Term < r.term.Load() { // Raft rejects an older term by itself
		return false
	}
	last, err := r.raftStorage.LastIndex()
	if err != nil || m.Commit <= last {
		return false
	}

	r.lostLog.warnLostEntries.Do(func() {
		r.cfg.logger().Warn("the leader relies on entries that this member has lost; "+
			"another leader will send them again (etcdctl move-leader)", "leader", ids.ID(m.From).String())
	})
	return true
}

// heartbeats detects when the leader sends its heartbeats late, which happens if its machine is
// overloaded or its process was paused. If the delay grows, the followers will elect a new leader.
//
// The warning uses etcd's wording, which blames the disk. In this server a slow WAL sync does not hold
// up heartbeats (invariant 6 of raftNode), except for those from a sole voter to its learner.
type heartbeats struct {
	maxInterval time.Duration        // longest acceptable gap between two heartbeats to one member
	last        map[uint64]time.Time // when each member was last sent a heartbeat
	term        uint64               // the term in which those heartbeats were sent
	isLate      bool                 // whether the most recent heartbeat was late
}

func newHeartbeats(tick time.Duration) *heartbeats {
	return &heartbeats{maxInterval: 2 * tick, last: map[uint64]time.Time{}}
}

// sent records that heartbeat m is being sent at the given time. It returns how late m is, or 0 if
// it is on time.
func (h *heartbeats) sent(m *raftpb.Message, now time.Time) time.Duration {
	if m.Term != h.term {
		h.term = m.Term
		clear(h.last)
	}

	before, known := h.last[m.To]
	h.last[m.To] = now
	if !known {
		return 0
	}
	return max(0, now.Sub(before)-h.maxInterval)
}

// countLate counts the late heartbeats among messages in a metric, and logs a warning. If several
// heartbeats in a row are late, only the first is logged.
func (s *EtcdServer) countLate(h *heartbeats, messages []raftpb.Message) {
	for i := range messages {
		if messages[i].Type != raftpb.MsgHeartbeat {
			continue
		}
		late := h.sent(&messages[i], time.Now())
		if late == 0 {
			h.isLate = false
			continue
		}

		heartbeatsLate.Inc()
		if !h.isLate {
			s.lg.Warn("leader failed to send out heartbeat on time; took too long, leader is overloaded likely from slow disk",
				"to", ids.ID(messages[i].To).String(), "exceeded-duration", late)
		}
		h.isLate = true
	}
}
