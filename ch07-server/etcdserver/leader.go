package etcdserver

import (
	"cmp"
	"context"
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

// duties are the tasks that the leader does for the whole cluster:
//
//	revokeExpiredLeases  ends expired leases
//	expireV2Keys         writes the time into the log, by which v2 keys expire
//	raiseClusterVersion  raises the cluster version
//	transferLeadership   hands the leadership over
//	package compactor    shortens the history
//	package corruption   compares the data of the members
//
// Invariants
//  1. They change data only through entries that they propose, also on this member.
//  2. A duty starts only while this member believes that it leads. Another member may lead already: a
//     proposal then does no harm, or is valid only in its term (revokeInTerm).
type duties struct {
	cfg *ServerConfig
	lg  *slog.Logger
	id  ids.ID

	server    *EtcdServer // knows the leader, and proposes like a client
	cluster   *membership.RaftCluster
	lessor    lease.Lessor
	v2store   v2store.Store
	compactor *compactor.Compactor
	corrupt   *corruption.Checker

	termBegun   chan struct{} // holds a token after the first entry of a term
	renewedLate chan lease.ID // expired leases for which a renewal waits
}

func newDuties(s *EtcdServer) *duties {
	d := &duties{
		cfg: &s.Cfg, lg: s.lg, id: s.id,
		server: s, cluster: s.Cluster(), lessor: s.machine.Lessor(), v2store: s.machine.Tree(),
		compactor: compactor.New(s.lg, s.Cfg.AutoCompaction, s.machine.KV(), s),
		corrupt:   s.corrupt,
		termBegun: make(chan struct{}, 1), renewedLate: make(chan lease.ID),
	}
	d.compactor.Pause()
	d.lessor.SetLeadership(d)
	if d.cfg.EnableLeaseCheckpoint {
		d.lessor.SetCheckpointer(d.checkpointLeases)
	}
	return d
}

// run performs the duties until ctx ends.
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

// repeat calls do at regular intervals, and when a term has begun, while this member leads.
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

// setLeading is called when this member becomes the leader or stops being it.
func (d *duties) setLeading(leading bool) {
	if leading {
		d.lessor.Promote(d.cfg.ElectionTimeout())
		d.compactor.Resume()
	} else {
		d.lessor.Demote()
		d.compactor.Pause()
	}
}

// signalTerm is called when the first entry of a term is applied: from then on
// the leader knows the commit index.
func (d *duties) signalTerm() {
	select {
	case d.termBegun <- struct{}{}:
	default:
	}
}

// isStopped reports whether err only means that the server stops, which cancels ctx.
func isStopped(ctx context.Context, err error) bool {
	return ctx.Err() != nil || errors.Is(err, ErrStopped)
}

// The clocks of the members differ, their logs do not. So only the leader uses its clock, and a
// lease or v2 key expires by an entry, at the same index on every member.

const (
	// maxPendingRevokes is how many expired leases are revoked at a time.
	maxPendingRevokes = 16
	// syncInterval is how often the leader writes the time into the log.
	syncInterval = 500 * time.Millisecond
)

// revokeExpiredLeases revokes the expired leases that the lessor returns; the lessor returns a
// lease again until it is revoked (regression L5). There must be only one entry for each: a client
// can grant another lease with the same ID right after it, and a second entry would revoke that
// one.
//
// When many leases expire together, they wait for their turn for many seconds. A lease for which
// a renewal waits (revokeNow) does not: the renewal holds a connection of another member, and
// delays the next renewals of its client.
func (d *duties) revokeExpiredLeases(ctx context.Context) {
	slots := make(chan struct{}, maxPendingRevokes)
	var inFlight sync.Map // the set of lease IDs that are being revoked
	var revoking sync.WaitGroup
	defer revoking.Wait()
	revoke := func(id lease.ID) {
		if _, alreadyStarted := inFlight.LoadOrStore(id, true); !alreadyStarted {
			defer inFlight.Delete(id)
			d.revokeExpired(ctx, id)
		}
	}
	var queue []*lease.Lease
	for {
		offers := d.lessor.ExpiredLeasesC()
		var freeSlot chan struct{}
		if len(queue) > 0 {
			offers, freeSlot = nil, slots
		}
		select {
		case queue = <-offers:
		case freeSlot <- struct{}{}:
			id := queue[0].ID
			queue = queue[1:]
			revoking.Go(func() {
				revoke(id)
				<-slots
			})
		case id := <-d.renewedLate:
			revoking.Go(func() { revoke(id) })
		case <-ctx.Done():
			return
		}
	}
}

// revokeNow starts to revoke an expired lease before its turn.
func (d *duties) revokeNow(id lease.ID) {
	select {
	case d.renewedLate <- id:
	case <-d.server.ctx.Done():
	}
}

// revokeExpired first confirms with a quorum that this member still leads: a
// member that was paused for longer than a TTL does not know which leases
// another leader has renewed (regression L1).
func (d *duties) revokeExpired(ctx context.Context, id lease.ID) {
	term := d.server.Term() // BEFORE the confirmation, which is valid for this term at least
	expired, err := d.lessor.ConfirmExpired(ctx, id)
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

// revokeInTerm revokes a lease if this member leads in term. After the confirmation and before the
// proposal another member can become the leader and renew the lease. Then this entry must not be
// appended: not to that leader's log, and not later, when this member leads again.
func (d *duties) revokeInTerm(ctx context.Context, term uint64, id lease.ID) error {
	revoke := &pb.InternalRaftRequest{LeaseRevoke: &pb.LeaseRevokeRequest{ID: int64(id)}}
	_, err := responseOf[*pb.LeaseRevokeResponse](d.server.proposeInTerm(auth.WithRoot(ctx), term, revoke))
	return err
}

// ConfirmLeadership returns nil when a quorum has confirmed that this member is the leader, and
// all entries committed until then are applied. It implements lease.Leadership.
func (d *duties) ConfirmLeadership(ctx context.Context) error {
	if err := d.server.LinearizableReadNotify(ctx); err != nil {
		return err
	}
	if !d.leads() { // a follower gets its responses from the leader
		return lease.ErrNotPrimary
	}
	return nil
}

// checkpointLeases replicates the remaining TTLs of leases, and returns when this member has
// applied them.
func (d *duties) checkpointLeases(ctx context.Context, r *pb.LeaseCheckpointRequest) error {
	request := &pb.InternalRaftRequest{LeaseCheckpoint: r}
	_, err := responseOf[*pb.LeaseCheckpointResponse](d.server.raftRequest(ctx, request))
	return err
}

// expireV2Keys proposes the current time, if the tree has keys with a TTL. They expire only by
// such an entry, also when the log is replayed. The entry of a deposed leader does no harm: its
// time is in the past.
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

// raiseClusterVersion raises the cluster version to the lowest version of all members: what the
// cluster may write is what the oldest of them can read. It never falls (that needs the downgrade
// of 3.6), and the leader stops asking once it is as high as its own version.
func (d *duties) raiseClusterVersion(ctx context.Context) {
	now := d.cluster.Version()
	if now != nil && !now.Less(*ownVersion()) {
		return
	}
	if v := nextClusterVersion(now, d.commonVersion(ctx)); v != nil {
		d.updateClusterVersion(ctx, *v)
	}
}

// nextClusterVersion is what the cluster version should become; nil if it stays. common is the
// lowest version of all members, nil while one of them does not answer.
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

// ownVersion is the version of this member, as MAJOR.MINOR.0.
func ownVersion() *version.Version {
	v := version.MustParse(version.Compatible)
	v.Patch = 0
	return &v
}

// commonVersion is the lowest version of all members, as MAJOR.MINOR.0; nil if one of them does
// not answer.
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

// MoveLeader hands the leadership to another voting member (Raft dissertation
// §3.10) and returns when that member leads. Errors: ErrNotLeader,
// ErrBadLeaderTransferee, ErrTimeoutLeaderTransfer.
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

// transferLeadership hands the leadership over before a clean stop, to the voter that has
// been connected longest. So the cluster need not wait for an election
// timeout.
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
		d.lg.Info("failed to transfer leadership", "to", best.String(), "error", err)
	}
}

// How a member that has just started gets a leader soon, and how the server learns of a new one.

// campaignAsOnlyVoter makes the only voter of a cluster its leader without waiting for an election
// timeout: there is no other leader. Raft refuses to campaign while committed conf changes are not
// applied, so campaignAsOnlyVoter waits for them, and tries again in case raft does not know yet
// that they are.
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

// advanceElection shortens the first election timeout. A member that has just started knows no
// leader because it did not run. When it reaches all others and one of them leads, a heartbeat
// arrives within a tick. So it needs to wait only two more ticks.
func (r *raftNode) advanceElection(ctx context.Context, activePeers func() int) {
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

// maxTicksAtOnce is how many ticks a raft node buffers.
const maxTicksAtOnce = 100

// signalLeaderChange wakes the callers that wait for another leader.
func (r *raftNode) signalLeaderChange() {
	r.leaderMu.Lock()
	defer r.leaderMu.Unlock()
	r.electedAt = time.Now()
	close(r.leaderChanged)
	r.leaderChanged = make(chan struct{})
}

// leaderChangedNotify returns a channel that is closed when another leader is
// known.
func (r *raftNode) leaderChangedNotify() <-chan struct{} {
	r.leaderMu.Lock()
	defer r.leaderMu.Unlock()
	return r.leaderChanged
}

// leaderLostAround reports whether a leader was replaced around the time of a
// request that began at start: then the request was probably lost with the old
// leader.
func (r *raftNode) leaderLostAround(start time.Time) bool {
	r.leaderMu.Lock()
	elected := r.electedAt
	r.leaderMu.Unlock()
	lost := elected.Add(-2 * r.cfg.ElectionTimeout())
	return start.After(lost) && start.Before(elected)
}

// updateLeadership informs the parts of the server that depend on the leader.
func (s *EtcdServer) updateLeadership(lead uint64, leading bool) {
	setTo(hasLeader, lead != 0)
	setTo(isLeader, leading)
	s.duties.setLeading(leading)
	if lead != 0 {
		leaderChanges.Inc()
		s.selfStats.Follow(ids.ID(lead).String())
	}
}
