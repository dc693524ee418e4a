package etcdserver

import (
	"context"
	"time"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch01-intro/hop"
	"insideetcd/ch06-storage/interval"
	"insideetcd/ch06-storage/lease"
	"insideetcd/ch07-server/admission"
	"insideetcd/ch07-server/auth"
)

// appliedWaitLimit is how long a lease request to the leader waits for apply.
const appliedWaitLimit = time.Second

// LeaseGrant creates a lease; without an ID the server chooses one.
func (s *EtcdServer) LeaseGrant(ctx context.Context, r *pb.LeaseGrantRequest) (*pb.LeaseGrantResponse, error) {
	s.Cfg.Hop.AtCall(ctx, hop.Accepted, 0)
	return responseOf[*pb.LeaseGrantResponse](s.raftRequest(ctx, &pb.InternalRaftRequest{LeaseGrant: r}))
}

// LeaseRevoke ends a lease and deletes its keys.
func (s *EtcdServer) LeaseRevoke(ctx context.Context, r *pb.LeaseRevokeRequest) (*pb.LeaseRevokeResponse, error) {
	return responseOf[*pb.LeaseRevokeResponse](s.raftRequest(ctx, &pb.InternalRaftRequest{LeaseRevoke: r}))
}

// LeaseRenew renews a lease for its whole TTL, which it returns in seconds. There is no entry for
// it: only the leader measures how long leases live, so another member forwards the request to the
// leader. The lessor calls duties.ConfirmLeadership to make sure that this member leads.
//
// The permission is checked here, because the request to the leader does not name the user.
func (s *EtcdServer) LeaseRenew(ctx context.Context, id lease.ID) (ttl int64, err error) {
	if err := s.mayRenew(ctx, id); err != nil {
		return -1, err
	}
	return onLeader(
		func() (int64, error) { return s.RenewHere(ctx, id) },
		func() (int64, error) { return s.renewAtLeader(ctx, id) })
}

// mayRenew returns an error unless the caller may renew the lease: that takes the permission to
// write all its keys, as for revoking it.
func (s *EtcdServer) mayRenew(ctx context.Context, id lease.ID) error {
	if !s.AuthStore().Enabled() {
		return nil
	}
	revoke := &pb.InternalRaftRequest{LeaseRevoke: &pb.LeaseRevokeRequest{ID: int64(id)}}
	permitted := func(who *auth.Info) error { return s.admission.Permitted(who, revoke) }
	return s.stepRead(ctx, admission.Linearizable, permitted, func() error { return nil })
}

// RenewHere is LeaseRenew on the leader, without a check of permissions; on another member it
// returns lease.ErrNotPrimary.
func (s *EtcdServer) RenewHere(ctx context.Context, id lease.ID) (ttl int64, err error) {
	if err := s.waitCommitted(ctx); err != nil {
		return -1, err
	}
	if s.machine.Lessor().IsExpired(id) { // Renew waits until it is revoked
		s.duties.revokeNow(id)
	}
	s.Cfg.Hop.AtCall(ctx, hop.Renewed, 0)
	return s.machine.Lessor().Renew(ctx, id)
}

// LeaseTimeToLive returns the remaining TTL of a lease, and its keys on
// request. The keys are returned only to users who may read all of them
// (regression A4).
func (s *EtcdServer) LeaseTimeToLive(ctx context.Context, r *pb.LeaseTimeToLiveRequest) (*pb.LeaseTimeToLiveResponse, error) {
	resp, err := onLeader(
		func() (*pb.LeaseTimeToLiveResponse, error) { return s.TimeToLiveHere(ctx, r) },
		func() (*pb.LeaseTimeToLiveResponse, error) { return s.timeToLiveAtLeader(ctx, r) })
	if err != nil || !r.Keys {
		return resp, err
	}
	mayReadAll := func(who *auth.Info) error { return mayRead(s.AuthStore(), who, resp.Keys...) }
	if err := s.allowed(ctx, mayReadAll); err != nil {
		return nil, err
	}
	return resp, nil
}

// mayRead returns an error unless the user may read these keys. An unauthenticated caller is
// refused even if there are none.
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

// TimeToLiveHere is LeaseTimeToLive on the leader; on another member it returns
// lease.ErrNotPrimary.
func (s *EtcdServer) TimeToLiveHere(ctx context.Context, r *pb.LeaseTimeToLiveRequest) (*pb.LeaseTimeToLiveResponse, error) {
	if err := s.waitCommitted(ctx); err != nil {
		return nil, err
	}
	if s.Leader() != s.id {
		return nil, lease.ErrNotPrimary
	}
	l := s.machine.Lessor().Lookup(lease.ID(r.ID))
	if l == nil {
		return nil, lease.ErrLeaseNotFound
	}
	if l.Remaining == lease.Forever {
		return nil, lease.ErrNotPrimary // The leadership is changing, and the lessor does not measure time now.
	}
	resp := &pb.LeaseTimeToLiveResponse{
		Header: &pb.ResponseHeader{}, ID: r.ID,
		TTL: int64(l.Remaining.Seconds()), GrantedTTL: l.TTL,
	}
	if r.Keys {
		for _, key := range s.machine.Lessor().Keys(l.ID) {
			resp.Keys = append(resp.Keys, []byte(key))
		}
	}
	return resp, nil
}

// LeaseLeases lists the leases; on the leader they are in the order in which they expire. The
// caller must have permission to read the keys of all leases (regression A4).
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
	err := s.stepRead(ctx, admission.Local, mayReadAll, func() error {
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

// waitCommitted waits until all entries committed before the call are applied: the leader must
// know a lease or member that was added just before.
func (s *EtcdServer) waitCommitted(ctx context.Context) error {
	if s.isStopping() {
		return ErrStopped
	}
	index := max(s.CommittedIndex(), s.r.commitIndexSentAsLeader())
	if s.AppliedIndex() >= index {
		return nil
	}
	limit := time.NewTimer(s.Cfg.scaled(appliedWaitLimit))
	defer limit.Stop()
	select {
	case <-s.applied.reached(index):
		return nil
	case <-limit.C:
		return ErrTimeoutWaitAppliedIndex
	case <-ctx.Done():
		return ctx.Err()
	case <-s.ctx.Done():
		return ErrStopped
	}
}
