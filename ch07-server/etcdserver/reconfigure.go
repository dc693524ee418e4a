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

// The members change by entries of their own kind (Raft §6, one member at a
// time): the change is proposed, committed by the current members, and applied
// by each of them, which also updates its transport.

// AddMember adds a voter, or a learner if m says so, and returns all members
// after the change. The new member is started AFTER that.
func (s *EtcdServer) AddMember(ctx context.Context, m membership.Member) ([]*membership.Member, error) {
	if err := s.mayChangeMembers(ctx); err != nil {
		return nil, err
	}
	if err := s.mayAddMember(&m); err != nil {
		return nil, err
	}
	return s.configure(ctx, membership.AddConfChange(&m))
}

// RemoveMember removes a member permanently: its ID is never used again.
func (s *EtcdServer) RemoveMember(ctx context.Context, id ids.ID) ([]*membership.Member, error) {
	if err := s.mayChangeMembers(ctx); err != nil {
		return nil, err
	}
	if err := s.mayRemoveMember(id); err != nil {
		return nil, err
	}
	return s.configure(ctx, membership.RemoveConfChange(id))
}

// UpdateMember changes the peer URLs of a member.
func (s *EtcdServer) UpdateMember(ctx context.Context, id ids.ID, peerURLs []string) ([]*membership.Member, error) {
	if err := s.mayChangeMembers(ctx); err != nil {
		return nil, err
	}
	return s.configure(ctx, s.Cluster().UpdateConfChange(id, peerURLs))
}

// mayChangeMembers permits only root while authentication is on, through whichever API the request
// came: a new member receives all data. A conf change names no user and so is not checked at
// apply; therefore this member catches up BEFORE the check.
func (s *EtcdServer) mayChangeMembers(ctx context.Context) error {
	return s.stepRead(ctx, admission.Linearizable, s.AuthStore().MustBeRoot, func() error { return nil })
}

// StrictReconfigCheck refuses a change after which the cluster could not commit anything, not even
// the reverse change: after it a majority must have started at some time, and a majority must be
// connected now. A dead member that is not needed for a majority is no obstacle (etcd 3.4 lets one
// stop every addition: regression M4).

// healthInterval is how long a member must have been connected to count.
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
	if voters, connected := s.countConnected(0); voters > 1 && connected < (voters+added)/2+1 {
		s.lg.Warn("refused to add a member: too few of the others are connected", "voters", voters, "connected", connected)
		return ErrUnhealthy
	}
	return nil
}

func (s *EtcdServer) mayRemoveMember(id ids.ID) error {
	m := s.Cluster().Member(id)
	if s.Cluster().IsSoleVoter(id) {
		s.lg.Warn("refused to remove the last member with a vote: no member could lead the cluster")
		return ErrNotEnoughStartedMembers
	}
	if !s.Cfg.StrictReconfigCheck || m == nil || m.IsLearner || !m.IsStarted() {
		return nil
	}
	if err := s.Cluster().CheckRemoveVotingMember(id); err != nil {
		s.lg.Warn("refused to remove a member", "reason", err)
		return ErrNotEnoughStartedMembers
	}
	if voters, connected := s.countConnected(id); connected < voters/2+1 {
		s.lg.Warn("refused to remove a member: too few of the others are connected", "voters", voters, "connected", connected)
		return ErrUnhealthy
	}
	return nil
}

// countConnected counts the voters except without, and those of them that have been connected for
// healthInterval, including this member.
func (s *EtcdServer) countConnected(without ids.ID) (voters, connected int) {
	since := time.Now().Add(-healthInterval)
	for _, m := range s.Cluster().VotingMembers() {
		if m.ID == without {
			continue
		}
		voters++
		active := s.transport.ActiveSince(m.ID)
		if m.ID == s.id || !active.IsZero() && !active.After(since) {
			connected++
		}
	}
	return voters, connected
}

// configure proposes a conf change and returns the members after it.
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

// ProposeConfChange calls raft's method after awaitChange.
func (r *raftNode) ProposeConfChange(ctx context.Context, cc raftpb.ConfChangeI) error {
	if err := r.awaitChange(ctx); err != nil {
		return err
	}
	return r.Node.ProposeConfChange(ctx, cc)
}

// awaitChange waits until raft knows that the current conf change is applied. Until then the
// leader's raft silently drops another one. But the client may know already that the change
// succeeded, from this member or from one that applied it earlier, and request the next one.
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

// A learner can become a voter when its log is nearly as long as the leader's, because from then
// on every majority counts it. Only the leader knows the length of its log, so the leader decides,
// and other members forward the request to it.

// learnerReadyPercent is the part of the leader's log that a learner must
// have.
const learnerReadyPercent = 90

// PromoteMember gives learner id a vote, and returns all members with the change.
func (s *EtcdServer) PromoteMember(ctx context.Context, id ids.ID) ([]*membership.Member, error) {
	if err := s.mayChangeMembers(ctx); err != nil {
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

// PromoteHere is PromoteMember if this member leads, else ErrNotLeader.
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

// mayPromoteMember returns one of a few fixed errors, without the ID: peers recognize them, and
// they are labels of a metric.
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
	case err != nil: // also if it was removed
		return membership.ErrIDNotFound
	}
	status := s.r.Status()
	if status.Progress == nil { // this member does not lead any more
		return ErrNotLeader
	}
	// While the leader's disk is slow, the others commit entries that it has not saved yet.
	learner := status.Progress[uint64(id)].Match
	leader := max(status.Progress[uint64(s.id)].Match, status.Commit)
	if learner*100 < leader*learnerReadyPercent {
		s.lg.Warn("refused to promote a learner that lags behind",
			"member", id.String(), "learner-index", learner, "leader-index", leader)
		return membership.ErrLearnerNotReady
	}
	return nil
}

// isRefusedPromotion reports whether err is the response of the leader, and not a failure to reach
// it.
func isRefusedPromotion(err error) bool {
	return errors.Is(err, membership.ErrIDNotFound) ||
		errors.Is(err, membership.ErrMemberNotLearner) ||
		errors.Is(err, membership.ErrLearnerNotReady)
}
