package etcdserver

import (
	"cmp"
	"context"
	"encoding/binary"
	"errors"
	"log/slog"
	"sync"
	"time"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch01-intro/ids"
	"insideetcd/ch01-intro/version"
	"insideetcd/ch06-storage/lease"
	"insideetcd/ch06-storage/v2store"
	"insideetcd/ch07-server/auth"
	"insideetcd/ch07-server/etcdserver/compactor"
	"insideetcd/ch07-server/etcdserver/corruption"
	"insideetcd/ch07-server/membership"
)

// duties runs the background tasks that the leader performs on behalf of the whole cluster:
//
//	revokeExpiredLeases  revokes leases that have expired
//	expireV2Keys         writes the current time to the log, which makes v2 keys expire
//	raiseClusterVersion  raises the cluster version after an upgrade
//	transferLeadership   transfers leadership to another member
//	resignIfStalled      starts such a transfer if the apply queue stays full
//	package compactor    discards old revisions
//	package corruption   compares the members' data
//
// Invariants:
//  1. A duty changes data only by proposing entries, even on this member.
//  2. A duty starts only while this member believes that it is the leader. That belief may be out of
//     date, so every proposal must either be harmless if it comes from a deposed leader, or be valid
//     only in the term in which it was made (see revokeInTerm).
//  3. The lessor is the primary only between beginTerm and endTerm, so it starts from the leases
//     that all earlier leaders have committed.
type duties struct {
	cfg *ServerConfig
	lg  *slog.Logger
	id  ids.ID

	server    *EtcdServer // used to look up the leader and to propose entries
	cluster   *membership.RaftCluster
	lessor    lease.Lessor
	v2store   v2store.Store
	compactor *compactor.Compactor
	corrupt   *corruption.Checker

	// roleMu keeps beginTerm, which runs in the apply loop, from promoting the lessor just after
	// endTerm, which runs in the Raft loop, has demoted it.
	roleMu sync.Mutex
	term   uint64 // the last term that beginTerm has begun; guarded by roleMu

	termBegun   chan struct{} // holds a token once beginTerm has started the leader's duties
	renewedLate chan lease.ID // receives expired leases that a client is trying to renew
}

func newDuties(s *EtcdServer) *duties {
	d := &duties{
		cfg:         &s.Cfg,
		lg:          s.lg,
		id:          s.id,
		server:      s,
		cluster:     s.Cluster(),
		lessor:      s.machine.Lessor(),
		v2store:     s.machine.Tree(),
		compactor:   compactor.New(s.lg, s.Cfg.AutoCompaction, s.machine.KV(), s),
		corrupt:     s.corrupt,
		termBegun:   make(chan struct{}, 1),
		renewedLate: make(chan lease.ID),
	}

	d.compactor.Pause()
	d.lessor.SetLeadership(d)
	if d.cfg.EnableLeaseCheckpoint {
		d.lessor.SetCheckpointer(d.checkpointLeases)
	}
	return d
}

// run performs the leader's background tasks until ctx is canceled.
func (d *duties) run(ctx context.Context) {
	var busy sync.WaitGroup
	regularly := func(every time.Duration, do func(context.Context)) {
		busy.Go(func() { d.repeat(ctx, every, nil, do) })
	}

	busy.Go(func() { d.revokeExpiredLeases(ctx) })
	busy.Go(func() { d.repeat(ctx, versionInterval, d.termBegun, d.raiseClusterVersion) })
	regularly(syncInterval, d.expireV2Keys)
	regularly(d.cfg.ElectionTimeout(), d.resignIfStalled)
	if d.cfg.CorruptCheckTime > 0 {
		regularly(d.cfg.CorruptCheckTime, d.corrupt.CheckData)
	}
	if d.cfg.CompactHashCheckEnabled {
		regularly(cmp.Or(d.cfg.CompactHashCheckTime, time.Minute), d.corrupt.CheckCompaction)
	}
	d.compactor.Run()

	busy.Wait()
	d.compactor.Stop()
}

// repeat calls do periodically, and also whenever termBegun fires, but only while this member is the
// leader. It returns when ctx is canceled.
func (d *duties) repeat(ctx context.Context, every time.Duration, termBegun <-chan struct{}, do func(context.Context)) {
	ticker := time.NewTicker(every)
	defer ticker.Stop()
	for {
		select {
		case <-termBegun:
		case <-ticker.C:
		case <-ctx.Done():
			return
		}
		if d.leads() {
			do(ctx)
		}
	}
}

func (d *duties) leads() bool { return d.server.Leader() == d.id }

// beginTerm starts lease expiry and automatic compaction if this member is the leader of the given
// term. The apply loop calls beginTerm when it has applied the first entry of that term.
//
// The moment of the election would be too early, because the apply loop may be far behind. It may
// still have to install a snapshot, which replaces all leases and demotes the lessor (regression L7),
// or to apply an entry that clears a lease's checkpoint (regression L8). The first entry of a term
// comes after everything that earlier leaders have committed.
func (d *duties) beginTerm(term uint64) {
	d.roleMu.Lock()
	defer d.roleMu.Unlock()
	if !d.leads() || term != d.server.Term() || term == d.term {
		return
	}

	d.term = term
	d.lessor.Promote(d.cfg.ElectionTimeout())
	d.compactor.Resume()
	select {
	case d.termBegun <- struct{}{}:
	default:
	}
}

// endTerm pauses lease expiry and automatic compaction. Unlike beginTerm, it cannot wait for the apply
// loop, so the Raft loop calls it as soon as this member is no longer the leader.
func (d *duties) endTerm() {
	d.roleMu.Lock()
	defer d.roleMu.Unlock()
	d.lessor.Demote()
	d.compactor.Pause()
}

// isStopped reports whether err is merely a result of the server stopping, which also cancels ctx.
func isStopped(ctx context.Context, err error) bool {
	return ctx.Err() != nil || errors.Is(err, ErrStopped)
}

// The members' clocks differ, but their logs are the same. That is why only the leader consults its
// clock, and why a lease or a v2 key expires through an entry, at the same index on every member.

const (
	// maxPendingRevokes is how many leases of one batch are revoked concurrently. It is twice etcd's
	// number, because each of our revocations takes a second round trip to confirm the leadership.
	maxPendingRevokes = 32

	// syncInterval is how often the leader writes the current time to the log.
	syncInterval = 500 * time.Millisecond
)

// revokeExpiredLeases revokes the leases that the lessor reports as expired. The lessor keeps
// reporting a lease until it is revoked (regression L5), so this function makes sure that only one
// revocation per lease is in flight. Otherwise a client could grant a new lease with the same ID
// right after the first revocation, and the second revocation would remove the new lease.
//
// The lessor limits the rate by reporting one batch every half second. As in etcd, a batch does not
// wait for the previous one, because the rate would then fall with the distance between the members.
//
// When many leases expire together, the last ones wait for many seconds. A lease that a client is
// trying to renew does not wait (see revokeNow), because the blocked renewal ties up a connection
// from another member and delays that client's other renewals.
func (d *duties) revokeExpiredLeases(ctx context.Context) {
	var inFlight sync.Map // the set of lease IDs that are being revoked
	var revoking sync.WaitGroup
	defer revoking.Wait()
	revoke := func(id lease.ID) {
		if _, alreadyStarted := inFlight.LoadOrStore(id, true); !alreadyStarted {
			defer inFlight.Delete(id)
			d.revokeExpired(ctx, id)
		}
	}
	revokeBatch := func(batch []*lease.Lease) {
		slots := make(chan struct{}, maxPendingRevokes)
		for _, l := range batch {
			slots <- struct{}{}
			revoking.Go(func() {
				revoke(l.ID)
				<-slots
			})
		}
	}

	for {
		select {
		case batch := <-d.lessor.ExpiredLeasesC():
			revoking.Go(func() { revokeBatch(batch) })
		case id := <-d.renewedLate:
			revoking.Go(func() { revoke(id) })
		case <-ctx.Done():
			return
		}
	}
}

// revokeNow starts revoking an expired lease immediately, without waiting for its batch.
func (d *duties) revokeNow(id lease.ID) {
	select {
	case d.renewedLate <- id:
	case <-d.server.ctx.Done():
	}
}

// revokeExpired revokes one expired lease. It first has a quorum confirm that this member is still
// the leader, because a member that was paused for longer than a TTL cannot know which leases
// another leader has renewed in the meantime (regression L1).
func (d *duties) revokeExpired(ctx context.Context, id lease.ID) {
	// Read the term first, so that revokeInTerm fails if the term changes during the confirmation.
	term := d.server.Term()

	expired, err := d.lessor.ConfirmExpired(ctx, id)
	if err == nil && expired {
		// A client may have revoked the lease and granted it again, in entries that are not applied yet.
		err = d.server.applied.wait(ctx, d.server.indexForLease(id))
		expired = d.lessor.IsExpired(id)
	}
	if err == nil && !expired {
		return
	}
	if err == nil {
		err = d.revokeInTerm(ctx, term, id)
	}

	switch {
	case err == nil:
		leasesExpired.Inc()
	case errors.Is(err, lease.ErrLeaseNotFound), isStopped(ctx, err):
	default:
		d.lg.Warn("failed to revoke an expired lease, trying again", "lease-id", int64(id), "error", err)
	}
}

// revokeInTerm revokes a lease, provided that this member is still the leader of the given term.
// After this member has confirmed that the lease has expired, another member could become the leader
// and renew the lease. The revocation must then be dropped, rather than forwarded to the new leader
// or appended later, when this member is the leader again.
func (d *duties) revokeInTerm(ctx context.Context, term uint64, id lease.ID) error {
	revoke := &pb.InternalRaftRequest{LeaseRevoke: &pb.LeaseRevokeRequest{ID: int64(id)}}
	_, err := responseOf[*pb.LeaseRevokeResponse](d.server.proposeInTerm(auth.WithRoot(ctx), term, revoke))
	return err
}

// confirmationPrefix distinguishes the ReadIndex requests of ConfirmLeadership from those of the read loop.
const confirmationPrefix = "leadership"

// ConfirmLeadership implements [lease.Leadership]. It returns nil once a quorum has confirmed that
// this member is the leader.
//
// It sends a ReadIndex request of its own, because the read loop also waits for entries to be applied.
// On a slow disk, that can take longer than a confirmation is valid.
func (d *duties) ConfirmLeadership(ctx context.Context) error {
	began := time.Now()
	s, id := d.server, d.server.callers.ids.Next()
	request := binary.BigEndian.AppendUint64([]byte(confirmationPrefix), id)
	ask := func() error { return s.r.ReadIndex(ctx, request) }
	if _, err := s.awaitInTerm(ctx, s.r.confirmations, id, ask); err != nil {
		return err
	}
	if !d.leads() { // a ReadIndex round also succeeds on a follower
		return lease.ErrNotPrimary
	}

	s.r.successor.recordConfirmation(began)
	return nil
}

// checkpointLeases proposes an entry that holds the remaining TTLs of leases, and waits until this
// member has applied that entry.
func (d *duties) checkpointLeases(ctx context.Context, r *pb.LeaseCheckpointRequest) error {
	request := &pb.InternalRaftRequest{LeaseCheckpoint: r}
	_, err := responseOf[*pb.LeaseCheckpointResponse](d.server.raftRequest(ctx, request))
	return err
}

// expireV2Keys proposes a SYNC entry with the current time, if any v2 key has a TTL. Only such
// entries make v2 keys expire, so replaying the log gives the same result. An entry from a deposed
// leader is harmless, because the time in it has already passed.
func (d *duties) expireV2Keys(ctx context.Context) {
	if !d.v2store.HasTTLKeys() {
		return
	}
	_, err := d.server.DoV2(ctx, &pb.Request{Method: "SYNC", Time: time.Now().UnixNano()})
	if err != nil && !isStopped(ctx, err) {
		d.lg.Warn("failed to propose the time at which v2 keys expire", "error", err)
	}
}

// versionInterval is how often the leader asks the members for their versions.
const versionInterval = 4 * time.Second

// raiseClusterVersion raises the cluster version to the lowest version that any member runs, since
// the cluster may only write what all of its members can read. The cluster version is never lowered
// (that would take the downgrade support of etcd 3.6), so once it equals the leader's own version,
// the leader stops asking the members for theirs.
func (d *duties) raiseClusterVersion(ctx context.Context) {
	now := d.cluster.Version()
	if now != nil && !now.Less(*ownVersion()) {
		return
	}

	// A new leader may not have applied the current version yet, and could lower it by mistake.
	if d.server.LinearizableReadNotify(ctx) != nil || !d.leads() {
		return
	}
	if v := nextClusterVersion(d.cluster.Version(), d.commonVersion(ctx)); v != nil {
		d.updateClusterVersion(ctx, *v)
	}
}

// nextClusterVersion returns the new cluster version, or nil if it should not change. The now
// argument is the current cluster version, or nil if none has been set. The common argument is the
// lowest version among the members, or nil if one of them did not respond.
func nextClusterVersion(now, common *version.Version) *version.Version {
	switch {
	case now == nil && common == nil:
		lowest := version.MustParse(version.MinCluster)
		return &lowest
	case now == nil || common != nil && now.Less(*common):
		return common
	}
	return nil
}

// ownVersion returns this member's version with the patch number set to 0.
func ownVersion() *version.Version {
	v := version.MustParse(version.Compatible)
	v.Patch = 0
	return &v
}

// commonVersion returns the lowest version among the members, with the patch number set to 0. It
// returns nil if any member fails to report its version.
func (d *duties) commonVersion(ctx context.Context) *version.Version {
	lowest := ownVersion()
	for _, m := range d.cluster.Members() {
		if m.ID == d.id {
			continue
		}
		response, err := askVersion(ctx, d.cfg, m)
		if err != nil {
			return nil
		}
		v, err := version.Parse(response.Server)
		if err != nil {
			d.lg.Warn("a peer has returned an invalid version", "member", m.ID.String(), "version", response.Server)
			return nil
		}
		v.Patch = 0
		if v.Less(*lowest) {
			lowest = &v
		}
	}
	return lowest
}

func (d *duties) updateClusterVersion(ctx context.Context, v version.Version) {
	d.lg.Info("setting the cluster version", "cluster-version", v.String())
	_, err := d.server.DoV2(ctx, &pb.Request{Method: "PUT", Path: membership.StoreClusterVersionKey(), Val: v.String()})
	if err != nil {
		d.lg.Warn("failed to set the cluster version", "error", err)
	}
}

// MoveLeader transfers leadership to another voting member (Raft dissertation §3.10), and waits until
// that member is the leader. It returns ErrNotLeader if this member is not the leader,
// ErrBadLeaderTransferee if the target is unknown or a learner, and ErrTimeoutLeaderTransfer if the
// transfer does not complete in time.
func (s *EtcdServer) MoveLeader(ctx context.Context, to ids.ID) error {
	return s.duties.moveLeader(ctx, to)
}

func (d *duties) moveLeader(ctx context.Context, to ids.ID) error {
	if !d.leads() {
		return ErrNotLeader
	}
	m := d.cluster.Member(to)
	if m == nil || m.IsLearner {
		return ErrBadLeaderTransferee
	}
	if to == d.id {
		return nil
	}

	ctx, cancel := context.WithTimeout(ctx, d.cfg.ReqTimeout())
	defer cancel()
	return d.transferTo(ctx, to)
}

func (d *duties) transferTo(ctx context.Context, to ids.ID) error {
	d.lg.Info("transferring leadership", "to", to.String())
	d.server.r.TransferLeadership(ctx, uint64(d.id), uint64(to))
	for d.server.Leader() != to {
		select {
		case <-ctx.Done():
			return ErrTimeoutLeaderTransfer
		case <-time.After(d.cfg.tick()):
		}
	}
	return nil
}

// transferLeadership transfers leadership to the voter that has been connected the longest. It does
// nothing unless this member is the leader. A transfer before a clean shutdown saves the cluster from
// having to wait for an election timeout.
func (d *duties) transferLeadership(ctx context.Context) {
	if !d.leads() || ctx.Err() != nil {
		return
	}

	var best ids.ID
	var since time.Time
	for _, m := range d.cluster.VotingMembers() {
		active := d.server.transport.ActiveSince(m.ID)
		if m.ID != d.id && !active.IsZero() && (best == 0 || active.Before(since)) {
			best, since = m.ID, active
		}
	}
	if best == 0 {
		return
	}

	ctx, cancel := context.WithTimeout(ctx, d.cfg.ElectionTimeout())
	defer cancel()
	if err := d.transferTo(ctx, best); err != nil {
		// This is normal when all members shut down together, so it is not a warning.
		d.lg.Info("failed to transfer leadership", "to", best.String(), "error", err)
	}
}

// The rest of this file speeds up the first election, and reports leader changes to the server.

// campaignAsOnlyVoter starts an election immediately if this member is the only voter. There can be
// no other leader, so waiting for an election timeout would be pointless. Raft refuses to campaign
// while committed configuration changes are unapplied, so this function waits for them first. It
// also retries the campaign, because Raft learns only after a short delay that they have been applied.
func (r *raftNode) campaignAsOnlyVoter(ctx context.Context, h raftReadyHandler) {
	if err := h.waitApplied(r.startCommit); err != nil {
		return
	}
	if !r.cluster.IsSoleVoter(r.id) {
		return
	}

	for r.lead.Load() == 0 {
		changed := r.leaderChangedNotify()
		if err := r.Campaign(ctx); err != nil {
			return
		}
		select {
		case <-changed:
		case <-time.After(r.cfg.tick()):
		case <-ctx.Done():
			return
		}
	}
}

// advanceElection shortens the first election timeout. Once a member that has just started can reach
// all the others, an existing leader's heartbeat will arrive within one tick. The member therefore
// fast-forwards its clock to two ticks before the election timeout.
func (r *raftNode) advanceElection(ctx context.Context, activePeers func() int) {
	// Until the log has been replayed, the list of members may be incomplete or even empty.
	if err := r.applied.wait(ctx, r.startCommit); err != nil {
		return
	}

	for r.lead.Load() == 0 {
		if reached := activePeers() + 1; reached >= len(r.cluster.VotingMembers()) {
			for range min(r.cfg.ElectionTicks-2, maxTicksAtOnce) {
				r.Tick()
			}
			return
		}
		select {
		case <-time.After(r.cfg.tick()):
		case <-ctx.Done():
			return
		}
	}
}

// maxTicksAtOnce limits how many ticks advanceElection delivers in one burst, so that they all fit in
// the Raft node's tick buffer.
const maxTicksAtOnce = 100

// signalLeaderChange records that there is a new leader, and wakes the goroutines that are waiting
// for a leader change.
func (r *raftNode) signalLeaderChange() {
	r.leaderMu.Lock()
	defer r.leaderMu.Unlock()
	if r.lead.Load() == uint64(r.id) {
		r.electedAt = time.Now()
	}
	close(r.leaderChanged)
	r.leaderChanged = make(chan struct{})
}

// leaderChangedNotify returns a channel that is closed the next time this member learns of a leader.
func (r *raftNode) leaderChangedNotify() <-chan struct{} {
	r.leaderMu.Lock()
	defer r.leaderMu.Unlock()
	return r.leaderChanged
}

// leaderLostAround reports whether start lies within the two election timeouts before this
// member was last elected. A request that began then was probably lost along with the old leader.
func (r *raftNode) leaderLostAround(start time.Time) bool {
	r.leaderMu.Lock()
	elected := r.electedAt
	r.leaderMu.Unlock()
	lost := elected.Add(-2 * r.cfg.ElectionTimeout())
	return start.After(lost) && start.Before(elected)
}

// updateLeadership updates the metrics and statistics after a change of leader. If this member is not
// the leader, updateLeadership also pauses the tasks that only the leader performs.
func (s *EtcdServer) updateLeadership(lead uint64, leading bool) {
	setTo(hasLeader, lead != 0)
	setTo(isLeader, leading)
	if !leading {
		s.duties.endTerm()
	}
	if lead != 0 {
		leaderChanges.Inc()
		s.selfStats.Follow(ids.ID(lead).String())
	}
}
