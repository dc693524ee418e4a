package etcdserver

import (
	"cmp"
	"context"
	"errors"
	"sync"
	"time"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch01-intro/hop"
	"insideetcd/ch03-etcdraft/raftpb"
	"insideetcd/ch06-storage/interval"
	"insideetcd/ch06-storage/lease"
	"insideetcd/ch07-server/admission"
	"insideetcd/ch07-server/auth"
)

// appliedWaitLimit is how long catchUpTo waits for committed entries to be applied. It allows a second
// for applying them, as in etcd, and two election timeouts for saving them. A leader whose disk is slower
// than that transfers its leadership.
const appliedWaitLimit = 3 * time.Second

// LeaseGrant creates a lease. If the request has no lease ID, the server chooses one.
func (s *EtcdServer) LeaseGrant(ctx context.Context, r *pb.LeaseGrantRequest) (*pb.LeaseGrantResponse, error) {
	s.Cfg.Hop.AtCall(ctx, hop.Accepted, 0)
	return responseOf[*pb.LeaseGrantResponse](s.raftRequest(ctx, &pb.InternalRaftRequest{LeaseGrant: r}))
}

// LeaseRevoke deletes a lease and the keys attached to it.
func (s *EtcdServer) LeaseRevoke(ctx context.Context, r *pb.LeaseRevokeRequest) (*pb.LeaseRevokeResponse, error) {
	return responseOf[*pb.LeaseRevokeResponse](s.raftRequest(ctx, &pb.InternalRaftRequest{LeaseRevoke: r}))
}

// LeaseRenew resets a lease to its full TTL, and returns that TTL in seconds. A renewal does not go
// through the log. Only the leader tracks when leases expire, so other members forward the request
// to the leader. The leader's lessor calls duties.ConfirmLeadership to make sure that the leader has
// not been deposed.
//
// Permissions are checked before forwarding, because the forwarded request does not name the user.
func (s *EtcdServer) LeaseRenew(ctx context.Context, id lease.ID) (ttl int64, err error) {
	if err := s.mayRenew(ctx, id); err != nil {
		return -1, err
	}
	return onLeader(
		func() (int64, error) { return s.RenewHere(ctx, id) },
		func() (int64, error) { return s.renewAtLeader(ctx, id) })
}

// mayRenew returns an error unless the caller may renew the lease. Renewing a lease requires the same
// permission as revoking it: the caller must be a user who may write all of the lease's keys.
//
// The check uses this member's own state. A stream renews its leases one at a time, so if each renewal
// waited for a quorum, a client with hundreds of leases would lose them (regression A7).
func (s *EtcdServer) mayRenew(ctx context.Context, id lease.ID) error {
	if !s.AuthStore().Enabled() {
		return nil
	}
	revoke := &pb.InternalRaftRequest{LeaseRevoke: &pb.LeaseRevokeRequest{ID: int64(id)}}
	return s.allowed(ctx, func(who *auth.Info) error {
		return cmp.Or(s.AuthStore().MustBeUser(who), s.admission.Permitted(who, revoke))
	})
}

// RenewHere renews a lease on this member, without checking permissions or forwarding the request.
// It returns [lease.ErrNotPrimary] if this member is not the leader.
func (s *EtcdServer) RenewHere(ctx context.Context, id lease.ID) (ttl int64, err error) {
	if s.Leader() != s.id {
		return -1, lease.ErrNotPrimary
	}
	if err := s.catchUpTo(ctx, s.indexForLease(id)); err != nil {
		return -1, err
	}
	if s.machine.Lessor().IsExpired(id) { // Renew will block until the lease has been revoked
		s.duties.revokeNow(id)
	}
	s.Cfg.Hop.AtCall(ctx, hop.Renewed, 0)

	term := s.Term()
	ttl, err = s.machine.Lessor().Renew(ctx, id)
	if errors.Is(err, lease.ErrLeaseNotFound) && !s.stillLeads(ctx, term) {
		return -1, lease.ErrNotPrimary // a successor may have granted the lease
	}
	return ttl, err
}

// stillLeads reports whether this member is still the leader of the given term. It asks a quorum only if
// there may be a successor. A stream renews one lease at a time, so if every missing lease cost a round
// trip, the client's other leases could expire.
func (s *EtcdServer) stillLeads(ctx context.Context, term uint64) bool {
	if s.r.successor.mayHaveSuccessor() {
		// A stream has no deadline, and ConfirmLeadership does not return if this member merely steps down.
		ctx, cancel := context.WithTimeout(ctx, s.Cfg.ElectionTimeout())
		defer cancel()

		began := time.Now()
		if s.duties.ConfirmLeadership(ctx) != nil {
			return false
		}
		s.r.successor.recordWait(began)
	}
	return s.Term() == term
}

// indexForLease returns the index that this leader has to apply before it renews or expires a lease. The
// rule is that it does not wait for its apply loop, unless an entry that grants or revokes that lease has not
// been applied yet.
//
// A follower may already have applied such an entry and responded to the client. Without the wait, the
// leader could renew a revoked lease (regression L2), report a new lease as unknown, or revoke a lease that
// has been granted again. Other entries must not cause a wait, because a leader with a slow disk is always
// behind its followers.
//
// The entries of earlier terms need not be recorded. The lessor becomes the primary only after they have
// all been applied (see duties.beginTerm). Until then, it expires nothing and refuses every renewal.
func (s *EtcdServer) indexForLease(id lease.ID) uint64 {
	// An entry beyond the commit index may be overwritten, so its index may never be reached. Wait for the
	// commit index instead, which includes every committed entry for the lease.
	return min(s.r.leaseChanges.lastIndex(id), s.knownCommitIndex())
}

// leaseChanges remembers the entries that grant or revoke a lease, until they have been applied. It is safe
// for concurrent use.
type leaseChanges struct {
	mu    sync.Mutex
	last  map[lease.ID]uint64 // the highest index that has been recorded for each lease
	queue []leaseChange       // the same entries, in the order in which they were recorded
}

type leaseChange struct {
	id    lease.ID
	index uint64
}

// lastIndex returns the index of the last recorded entry for the lease, or 0 if there is none.
func (c *leaseChanges) lastIndex(id lease.ID) uint64 {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.last[id]
}

// record remembers every entry that grants or revokes a lease. It then forgets the entries that have been
// applied, whether they were recorded now or earlier.
func (c *leaseChanges) record(entries []raftpb.Entry, applied uint64) {
	c.mu.Lock()
	defer c.mu.Unlock()

	for _, e := range entries {
		id := lease.ID(pb.ChangedLease(e.Data))
		if id != lease.NoLease && e.Index > c.last[id] {
			c.last[id] = e.Index
			c.queue = append(c.queue, leaseChange{id, e.Index})
		}
	}

	for len(c.queue) > 0 && c.queue[0].index <= applied {
		if id := c.queue[0].id; c.last[id] <= applied {
			delete(c.last, id)
		}
		c.queue = c.queue[1:]
	}
}

// LeaseTimeToLive returns the remaining TTL of a lease. If r.Keys is set, it also returns the
// attached keys, and the caller must have permission to read all of them (regression A4).
func (s *EtcdServer) LeaseTimeToLive(ctx context.Context,
	r *pb.LeaseTimeToLiveRequest) (*pb.LeaseTimeToLiveResponse, error) {
	// A deposed leader first waits in vain for a quorum, and then forwards the request. One timeout covers both.
	lookup, cancel := context.WithTimeoutCause(ctx, s.Cfg.ReqTimeout(), ErrTimeout)
	defer cancel()
	resp, err := onLeader(
		func() (*pb.LeaseTimeToLiveResponse, error) { return s.TimeToLiveHere(lookup, r) },
		func() (*pb.LeaseTimeToLiveResponse, error) { return s.timeToLiveAtLeader(lookup, r) })
	if err != nil || !r.Keys {
		return resp, err
	}

	mayReadAll := func(who *auth.Info) error { return mayRead(s.AuthStore(), who, resp.Keys...) }
	if err := s.allowed(ctx, mayReadAll); err != nil {
		return nil, err
	}
	return resp, nil
}

// mayRead returns an error unless the user may read all the given keys. If authentication is enabled,
// an anonymous caller is rejected even when the list of keys is empty.
func mayRead(authStore *auth.Store, who *auth.Info, keys ...[]byte) error {
	if authStore.Enabled() && who == nil {
		return auth.ErrUserEmpty
	}
	for _, key := range keys {
		if err := authStore.MayRead(who, interval.Point(key)); err != nil {
			return err
		}
	}
	return nil
}

// TimeToLiveHere looks up a lease on this member, without checking permissions or forwarding the
// request. It returns [lease.ErrNotPrimary] if this member is not the leader.
func (s *EtcdServer) TimeToLiveHere(ctx context.Context,
	r *pb.LeaseTimeToLiveRequest) (*pb.LeaseTimeToLiveResponse, error) {
	if s.Leader() != s.id {
		return nil, lease.ErrNotPrimary
	}
	if err := s.waitCommitted(ctx); err != nil {
		return nil, err
	}

	// A new leader knows all the leases only after it has applied an entry of its own term.
	term := s.Term()
	if s.AppliedTerm() != term {
		return nil, lease.ErrNotPrimary
	}

	l := s.machine.Lessor().Lookup(lease.ID(r.ID))
	if l == nil {
		// A successor may have granted the lease, unless a quorum confirms that this member still leads that term.
		if s.duties.ConfirmLeadership(ctx) != nil || s.Term() != term {
			return nil, lease.ErrNotPrimary
		}
		return nil, lease.ErrLeaseNotFound
	}
	if l.Remaining == lease.Forever {
		// Leadership is changing, and the lessor is not tracking expiry times at the moment.
		return nil, lease.ErrNotPrimary
	}

	resp := &pb.LeaseTimeToLiveResponse{
		Header:     &pb.ResponseHeader{},
		ID:         r.ID,
		TTL:        int64(l.Remaining.Seconds()),
		GrantedTTL: l.TTL,
	}
	if r.Keys {
		for _, key := range s.machine.Lessor().Keys(l.ID) {
			resp.Keys = append(resp.Keys, []byte(key))
		}
	}
	return resp, nil
}

// LeaseLeases lists all leases. On the leader, they are sorted by expiry time. The caller must have
// permission to read the keys of every lease (regression A4).
func (s *EtcdServer) LeaseLeases(ctx context.Context, r *pb.LeaseLeasesRequest) (*pb.LeaseLeasesResponse, error) {
	leases := s.machine.Lessor().Leases()
	mayReadAll := func(who *auth.Info) error {
		err := mayRead(s.AuthStore(), who)
		for i := 0; i < len(leases) && err == nil; i++ {
			err = s.AuthStore().MayReadAll(who, s.machine.Lessor().KeySeeker(leases[i].ID))
		}
		return err
	}

	resp := &pb.LeaseLeasesResponse{Header: &pb.ResponseHeader{}}
	err := s.admission.Read(ctx, admission.Local, mayReadAll, func() error {
		for _, l := range leases {
			resp.Leases = append(resp.Leases, &pb.LeaseStatus{ID: int64(l.ID)})
		}
		return nil
	})
	if err != nil {
		return nil, err
	}
	return resp, nil
}

// waitCommitted waits until the entries that were committed before the call have been applied.
// Otherwise the leader might not know about a key or a member that a client has just added.
func (s *EtcdServer) waitCommitted(ctx context.Context) error {
	return s.catchUpTo(ctx, s.knownCommitIndex())
}

// catchUpTo waits until this leader has applied the committed entry at index. It returns ErrNotLeader if
// the leader changes in the meantime.
func (s *EtcdServer) catchUpTo(ctx context.Context, index uint64) error {
	if s.isStopping() {
		return ErrStopped
	}
	if s.AppliedIndex() >= index {
		return nil
	}

	limit := time.NewTimer(s.Cfg.scaled(appliedWaitLimit))
	defer limit.Stop()
	select {
	case <-s.applied.reached(index):
		return nil
	case <-s.r.leaderChangedNotify():
		return ErrNotLeader
	case <-limit.C:
		return ErrTimeoutWaitAppliedIndex
	case <-ctx.Done():
		return context.Cause(ctx)
	case <-s.ctx.Done():
		return ErrStopped
	}
}

// knownCommitIndex returns the commit index, including entries that only the followers have saved so far.
func (s *EtcdServer) knownCommitIndex() uint64 {
	return max(s.CommittedIndex(), s.r.sentCommitIndex.Load())
}
