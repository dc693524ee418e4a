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

// connect creates the transport, and adds the known members to it. remotes are
// the members from which a new member receives the log.
func (s *EtcdServer) connect(remotes []*membership.Member) error {
	s.selfStats = stats.NewServerStats(s.Cfg.Name, s.id.String())
	s.peerStats = stats.NewLeaderStats(s.id.String())
	t := &rafthttp.Transport{
		Logger:      s.lg,
		DialTimeout: s.Cfg.peerDialTimeout(), TLSInfo: s.Cfg.PeerTLSInfo, Dial: s.Cfg.PeerDial,
		ID: s.id, URLs: s.Cfg.PeerURLs, ClusterID: s.ClusterID(),
		Raft: s.r, Snapshotter: s.r.log,
		ServerStats: s.selfStats, LeaderStats: s.peerStats,
		ErrorC: s.peerErrors,
	}
	if err := t.Start(); err != nil {
		return err
	}
	s.transport = t
	for _, m := range remotes {
		t.AddRemote(m.ID, m.PeerURLs)
	}
	s.connectMembers()
	return nil
}

// otherPeers returns the peer URLs of all other known members.
func (s *EtcdServer) otherPeers(remotes []*membership.Member) []string {
	urls := otherURLs(s.Cfg.InitialPeerURLsMap, s.Cfg.Name)
	for _, m := range append(s.Cluster().Members(), remotes...) {
		if m.ID != s.id {
			urls = append(urls, m.PeerURLs...)
		}
	}
	slices.Sort(urls)
	return slices.Compact(urls)
}

// HashHere implements peerhttp.Hasher, for members that compare their data with those of this one.
func (s *EtcdServer) HashHere(revision int64) (peerhttp.Hash, error) {
	return s.corrupt.HashHere(revision)
}

// RaftHandler serves the requests of other members on the peer URLs.
func (s *EtcdServer) RaftHandler() http.Handler { return s.transport.Handler() }

// stopOnPeerError stops the server if the others report that it was removed, or if its leader
// contradicts its log.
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

// connectMembers adds all members to the transport.
func (s *EtcdServer) connectMembers() {
	for _, m := range s.Cluster().Members() {
		if m.ID != s.id {
			s.transport.AddPeer(m.ID, m.PeerURLs)
		}
	}
}

// followConfChange updates the transport after an applied change. A removed
// member stops last: it still has to send its acknowledgement.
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
		s.transport.AddPeer(id, m.PeerURLs) // also for a promotion, although it is known already
		s.repeatAnnouncement()
	}
}

// removedDelay is how long a removed member keeps running to acknowledge the
// entry that removed it: the others may need its acknowledgement to commit
// that entry.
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

// messageSender decides how the messages of a Ready are sent.
//
// Raft's snapshot has an index, and at most the v2 tree; the receiver needs
// the database too. Only the apply loop can take tree and database at the same
// index. So a snapshot goes to the apply loop first, through the channel
// snapshots, and from there to the follower.
type messageSender struct {
	isRemoved func(id ids.ID) bool
	deliver   func([]raftpb.Message)                      // keeps neither the slice nor its entries
	report    func(id uint64, status raft.SnapshotStatus) // of a snapshot that is not sent
	snapshots chan raftpb.Message
	batch     []raftpb.Message // reused
	acked     ack              // the last one that was sent, if no heartbeat was answered since
	hop       hop.Hook
}

func newMessageSender(isRemoved func(ids.ID) bool, deliver func([]raftpb.Message), report func(uint64, raft.SnapshotStatus)) *messageSender {
	return &messageSender{
		isRemoved: isRemoved, deliver: deliver, report: report,
		snapshots: make(chan raftpb.Message, maxInflightSnapshots),
	}
}

// send keeps neither the slice nor the messages.
func (s *messageSender) send(messages []raftpb.Message) {
	if len(messages) == 0 {
		return
	}
	lastAck := len(messages) - 1
	for lastAck >= 0 && !isAck(messages[lastAck]) {
		lastAck--
	}
	s.batch = s.batch[:0]
	for i, m := range messages {
		switch {
		case s.isRemoved(ids.ID(m.To)):
		case m.Type == raftpb.MsgSnap:
			s.queueSnapshot(m)
		case isAck(m) && i != lastAck: // the last one includes this one
		case s.repeatsAck(m):
		default:
			if m.Type == raftpb.MsgApp {
				hop.AtEntries(s.hop, hop.Replicated, m.Entries, m.To)
			}
			s.batch = append(s.batch, m)
		}
	}
	s.deliver(s.batch)
	clear(s.batch)
}

// isAck reports whether m acknowledges entries.
func isAck(m raftpb.Message) bool { return m.Type == raftpb.MsgAppResp && !m.Reject }

// ack is what an acknowledgement says.
type ack struct{ to, term, index uint64 }

// repeatsAck reports whether m says only what the last acknowledgement said. That is so for the
// response to an append with nothing but a commit index, which follows each lone put. A leader that
// does need it (the first was lost, or it probes) asks again after the next heartbeat's response.
func (s *messageSender) repeatsAck(m raftpb.Message) bool {
	before := s.acked
	switch {
	case isAck(m) && m.Index > 0: // 0 tells a leader that its term is over, and MUST be repeated
		s.acked = ack{m.To, m.Term, m.Index}
		return s.acked == before
	case m.Type == raftpb.MsgHeartbeatResp:
		s.acked = ack{}
	}
	return false
}

// queueSnapshot passes a snapshot to the apply loop. If too many are waiting, it reports to raft
// that this one failed, and raft tries again.
func (s *messageSender) queueSnapshot(m raftpb.Message) {
	select {
	case s.snapshots <- m:
	default:
		s.report(m.To, raft.SnapshotFailure)
	}
}

// raftNode implements rafthttp.Raft, which the transport of chapter 4 calls. ReportUnreachable and
// ReportSnapshot are raft's own methods.

// Process passes a peer's message to raft. It waits until raft accepts it or ctx
// ends. The transport has checked the sender with IsIDRemoved.
func (r *raftNode) Process(ctx context.Context, m raftpb.Message) error {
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
			r.cfg.logger().Warn("rejected a snapshot that came without its database", "peer", ids.ID(m.From).String(), "error", err)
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
		r.cfg.Hop.At(hop.Questioned, hop.IDs{Term: m.Term, Round: questionOf(m.Context)})
	}
	return r.Step(ctx, m)
}

// IsIDRemoved reports whether the transport may ignore a peer.
func (r *raftNode) IsIDRemoved(id uint64) bool { return r.cluster.IsIDRemoved(ids.ID(id)) }

// expectsLostEntries reports whether m is a heartbeat of a leader that relies on entries which this
// member has lost. That leader does not send them again. So a member that takes part without its log
// ignores the heartbeat: it campaigns, if it can, and the next leader checks which entries it has.
func (r *raftNode) expectsLostEntries(m raftpb.Message) bool {
	if m.Type != raftpb.MsgHeartbeat || m.Term < r.term.Load() { // raft answers it with the later term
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

// heartbeats detects that a leader sends its heartbeats late, because its machine is overloaded or
// its process was paused. If the delay grows, the followers elect another leader.
//
// The log line has etcd's text, which blames the disk. Here heartbeats continue during a slow sync
// (raftNode.waitFor), except those from a single voter to its learner.
type heartbeats struct {
	maxInterval time.Duration        // between two heartbeats to the same member
	last        map[uint64]time.Time // by member
	term        uint64               // of these heartbeats; a new term starts again
	isLate      bool                 // the last heartbeat was late
}

func newHeartbeats(tick time.Duration) *heartbeats {
	return &heartbeats{maxInterval: 2 * tick, last: map[uint64]time.Time{}}
}

// sent returns the delay of a heartbeat that is sent now; 0 if it is not late.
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

// countLate counts late heartbeats, and logs the first one of a series.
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
