package etcdserver

import (
	"context"
	"errors"
	"time"

	"insideetcd/ch01-intro/ids"
	"insideetcd/ch03-etcdraft/raftpb"
	"insideetcd/ch07-server/admission"
	"insideetcd/ch07-server/api/peerhttp"
	"insideetcd/ch07-server/membership"
)

// Membership is changed one member at a time, through a special kind of entry (Raft §6). The change
// is proposed and then committed by the current members. Each member applies the change and updates
// its transport to match.

// AddMember adds m to the cluster, as a learner if m.IsLearner is set, and returns the new member
// list. The new member should be started only after AddMember has returned.
func (s *EtcdServer) AddMember(ctx context.Context, m membership.Member) ([]*membership.Member, error) {
	if err := s.mayChangeMembers(ctx, func() error { return s.mayAddMember(&m) }); err != nil {
		return nil, err
	}
	return s.configure(ctx, membership.AddConfChange(&m))
}

// RemoveMember removes a member permanently, and returns the new member list. The member's ID can
// never be used again.
func (s *EtcdServer) RemoveMember(ctx context.Context, id ids.ID) ([]*membership.Member, error) {
	if err := s.mayChangeMembers(ctx, func() error { return s.mayRemoveMember(id) }); err != nil {
		return nil, err
	}
	return s.configure(ctx, membership.RemoveConfChange(id))
}

// UpdateMember changes a member's peer URLs, and returns the new member list.
func (s *EtcdServer) UpdateMember(ctx context.Context, id ids.ID, peerURLs []string) ([]*membership.Member, error) {
	if err := s.mayChangeMembers(ctx, noFurtherCheck); err != nil {
		return nil, err
	}
	return s.configure(ctx, s.Cluster().UpdateConfChange(id, peerURLs))
}

// mayChangeMembers returns an error if authentication is enabled and the caller lacks the root role,
// or if isSafe returns one. The role is required in every API, because a new member receives a copy of
// all data.
//
// Unlike etcd, this member first catches up with the leader. Neither check is repeated when the change
// is applied, so a member with an outdated list of members could otherwise remove the last voter.
func (s *EtcdServer) mayChangeMembers(ctx context.Context, isSafe func() error) error {
	if s.Leader() == 0 {
		// Catching up may take until the timeout, so first look for a more helpful error.
		if err := s.admission.Read(ctx, admission.Local, s.AuthStore().MustBeRoot, isSafe); err != nil {
			return err
		}
	}
	return s.admission.Read(ctx, admission.Linearizable, s.AuthStore().MustBeRoot, isSafe)
}

func noFurtherCheck() error { return nil }

// StrictReconfigCheck rejects a change that would leave the cluster unable to commit anything,
// including an entry that undoes the change. A majority of the resulting voters must have started at
// some point, and a majority must be connected now. A dead member is not an obstacle as long as the
// majority does not depend on it. (In etcd 3.4, one dead member blocks every addition. See
// regression M4.)

// healthInterval is how long a member must have been connected in order to count as healthy.
const healthInterval = 5 * time.Second

func (s *EtcdServer) mayAddMember(m *membership.Member) error {
	if !s.Cfg.StrictReconfigCheck {
		return nil
	}

	added := 1
	if m.IsLearner {
		added = 0
	} else if err := s.Cluster().CheckAddVotingMember(); err != nil {
		s.lg.Warn("refused to add a member", "reason", err)
		return ErrNotEnoughStartedMembers
	}

	voters, connected := s.countConnected(time.Now().Add(-healthInterval), 0)
	if voters > 1 && connected < (voters+added)/2+1 {
		s.lg.Warn("refused to add a member: too few of the others are connected", "voters", voters, "connected", connected)
		return ErrUnhealthy
	}
	return nil
}

func (s *EtcdServer) mayRemoveMember(id ids.ID) error {
	m := s.Cluster().Member(id)
	if s.Cluster().IsSoleVoter(id) {
		s.lg.Warn("refused to remove the last voting member, because no member could then lead the cluster")
		return ErrNotEnoughStartedMembers
	}

	if !s.Cfg.StrictReconfigCheck || m == nil || m.IsLearner || !m.IsStarted() {
		return nil
	}
	if err := s.Cluster().CheckRemoveVotingMember(id); err != nil {
		s.lg.Warn("refused to remove a member", "reason", err)
		return ErrNotEnoughStartedMembers
	}
	voters, connected := s.countConnected(time.Now().Add(-healthInterval), id)
	if connected < voters/2+1 {
		s.lg.Warn("refused to remove a member: too few of the others are connected", "voters", voters, "connected", connected)
		return ErrUnhealthy
	}
	return nil
}

// countConnected returns the number of voters, not counting the member with the ID without, and how
// many of them have been connected since the given time.
func (s *EtcdServer) countConnected(since time.Time, without ids.ID) (voters, connected int) {
	for _, m := range s.Cluster().VotingMembers() {
		if m.ID == without {
			continue
		}
		voters++
		if s.isConnected(m.ID, since) {
			connected++
		}
	}
	return voters, connected
}

// isConnected reports whether a member has been connected to this one since the given time, without
// interruption. This member itself always counts as connected.
func (s *EtcdServer) isConnected(id ids.ID, since time.Time) bool {
	active := s.transport.ActiveSince(id)
	return id == s.id || !active.IsZero() && !active.After(since)
}

// configure proposes a configuration change, waits for it to be applied, and returns the new member
// list.
func (s *EtcdServer) configure(ctx context.Context, cc raftpb.ConfChange) ([]*membership.Member, error) {
	cc.ID = s.callers.ids.Next()
	propose := func(deadline context.Context) error { return s.r.ProposeConfChange(deadline, cc) }
	members, err := responseOf[[]*membership.Member](s.callers.await(ctx, cc.ID, propose))
	if err == nil {
		s.lg.Info("applied a membership change through raft",
			"change", cc.Type.String(), "member", ids.ID(cc.NodeID).String())
	}
	return members, err
}

// ProposeConfChange waits for the previous configuration change to complete, and then proposes cc.
func (r *raftNode) ProposeConfChange(ctx context.Context, cc raftpb.ConfChangeI) error {
	if err := r.awaitChange(ctx); err != nil {
		return err
	}
	return r.Node.ProposeConfChange(ctx, cc)
}

// awaitChange waits until Raft knows that the previous configuration change has been applied. Until
// then, the leader silently drops any further change. A client can easily hit that window, because
// this member or a faster one may already have told the client that the previous change succeeded.
func (r *raftNode) awaitChange(ctx context.Context) error {
	select {
	case <-r.applied.reached(r.commitIndexSentAsLeader()):
	case <-ctx.Done():
		return ctx.Err()
	}

	select {
	case r.confChanging <- struct{}{}:
		<-r.confChanging
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

func isConfChange(e raftpb.Entry) bool { return e.Type != raftpb.EntryNormal }

// A learner may become a voter only when its log has nearly caught up with the leader's, because a
// voter counts toward the quorum. Only the leader knows how far the learner has come, so the other
// members forward a request for promotion to the leader.

// learnerReadyPercent is the percentage of the leader's log that a learner must have to be promoted.
const learnerReadyPercent = 90

// PromoteMember turns a learner into a voting member, and returns the new member list.
func (s *EtcdServer) PromoteMember(ctx context.Context, id ids.ID) ([]*membership.Member, error) {
	if err := s.mayChangeMembers(ctx, noFurtherCheck); err != nil {
		return nil, err
	}
	members, err := onLeader(
		func() ([]*membership.Member, error) { return s.PromoteHere(ctx, id) },
		func() (members []*membership.Member, err error) {
			err = s.askLeader(ctx, func(ctx context.Context, peerURL string) (responded bool, err error) {
				members, err = peerhttp.AskPromotion(ctx, s.Cfg.client, peerURL, id)
				return err == nil || isRefusedPromotion(err), err
			})
			return members, err
		})
	if err != nil {
		promotionsFailed.WithLabelValues(err.Error()).Inc()
		return nil, err
	}
	promotions.Inc()
	return members, nil
}

// PromoteHere is like PromoteMember, but it neither checks permissions nor forwards the request. It
// returns ErrNotLeader if this member is not the leader.
func (s *EtcdServer) PromoteHere(ctx context.Context, id ids.ID) ([]*membership.Member, error) {
	if s.Leader() != s.id {
		return nil, ErrNotLeader
	}
	if err := s.waitCommitted(ctx); err != nil {
		return nil, err
	}
	if err := s.mayPromoteMember(id); err != nil {
		return nil, err
	}
	return s.configure(ctx, membership.PromoteConfChange(id))
}

// mayPromoteMember returns an error if a learner cannot be promoted now. The error is one of a few
// fixed values that do not include the member's ID, because peers recognize these errors by their
// text and a metric uses them as labels.
func (s *EtcdServer) mayPromoteMember(id ids.ID) error {
	err := s.Cluster().CheckPromoteMember(id)
	switch {
	case errors.Is(err, membership.ErrLearnerNotStarted):
		s.lg.Warn("refused to promote a learner", "reason", err)
		return membership.ErrLearnerNotReady
	case errors.Is(err, membership.ErrNotEnoughStarted):
		if s.Cfg.StrictReconfigCheck {
			s.lg.Warn("refused to promote a learner", "reason", err)
			return ErrNotEnoughStartedMembers
		}
	case errors.Is(err, membership.ErrMemberNotLearner):
		return membership.ErrMemberNotLearner
	case err != nil: // the member is unknown or has been removed
		return membership.ErrIDNotFound
	}

	status := s.r.Status()
	if status.Progress == nil { // this member is no longer the leader
		return ErrNotLeader
	}

	// If the leader's disk is slow, the commit index can be ahead of what the leader has saved.
	learner := status.Progress[uint64(id)].Match
	leader := max(status.Progress[uint64(s.id)].Match, status.Commit)
	if learner*100 < leader*learnerReadyPercent {
		s.lg.Warn("refused to promote a learner that lags behind",
			"member", id.String(), "learner-index", learner, "leader-index", leader)
		return membership.ErrLearnerNotReady
	}
	return nil
}

// isRefusedPromotion reports whether err is a refusal by the leader, as opposed to a failure to
// reach the leader.
func isRefusedPromotion(err error) bool {
	return errors.Is(err, membership.ErrIDNotFound) ||
		errors.Is(err, membership.ErrMemberNotLearner) ||
		errors.Is(err, membership.ErrLearnerNotReady)
}
