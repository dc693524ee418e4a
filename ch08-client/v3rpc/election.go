package v3rpc

import (
	"context"
	"errors"

	"google.golang.org/grpc"

	"insideetcd/ch01-intro/api/v3electionpb"
	"insideetcd/ch08-client/clientv3/concurrency"
	"insideetcd/ch08-client/v3rpc/stub"
)

// errNoLeaderGiven is etcd 3.4's error for a Proclaim or Resign request without a leader key.
var errNoLeaderGiven = errors.New(`"leader" field must be provided`)

// electionServer implements the Election service.
type electionServer struct {
	stub.UnimplementedElectionServer
	recipes
}

// Campaign blocks until the caller is elected. The response contains the leader key, which the
// caller passes to Proclaim and Resign.
func (s *electionServer) Campaign(
	ctx context.Context, r *v3electionpb.CampaignRequest,
) (*v3electionpb.CampaignResponse, error) {
	waiting := s.wait(ctx)
	defer s.ends.leave(waiting)

	session, err := s.session(waiting, r.Lease)
	if err != nil {
		return nil, err
	}
	defer session.Orphan()

	e := concurrency.NewElection(session, string(r.Name))
	if err := e.Campaign(waiting, string(r.Value)); err != nil {
		return nil, reason(waiting, err)
	}

	leader := &v3electionpb.LeaderKey{
		Name:  r.Name,
		Key:   []byte(e.Key()),
		Rev:   e.Rev(),
		Lease: int64(session.Lease()),
	}
	return &v3electionpb.CampaignResponse{Header: e.Header(), Leader: leader}, nil
}

// Proclaim replaces the leader's value.
func (s *electionServer) Proclaim(
	ctx context.Context, r *v3electionpb.ProclaimRequest,
) (*v3electionpb.ProclaimResponse, error) {
	e, err := s.resume(ctx, r.Leader)
	if err != nil {
		return nil, err
	}
	if err := e.Proclaim(ctx, string(r.Value)); err != nil {
		return nil, err
	}
	return &v3electionpb.ProclaimResponse{Header: s.currentHeader()}, nil
}

// Resign gives up the leadership. It is not an error if the caller is no longer the leader.
func (s *electionServer) Resign(
	ctx context.Context, r *v3electionpb.ResignRequest,
) (*v3electionpb.ResignResponse, error) {
	e, err := s.resume(ctx, r.Leader)
	if err != nil {
		return nil, err
	}
	if err := e.Resign(ctx); err != nil {
		return nil, err
	}
	return &v3electionpb.ResignResponse{Header: s.currentHeader()}, nil
}

// Leader returns the key and value of the election's current leader.
func (s *electionServer) Leader(
	ctx context.Context, r *v3electionpb.LeaderRequest,
) (*v3electionpb.LeaderResponse, error) {
	e, err := s.election(ctx, r.Name)
	if err != nil {
		return nil, err
	}
	leader, err := e.Leader(ctx)
	if err != nil {
		return nil, err
	}
	return &v3electionpb.LeaderResponse{Header: leader.Header, Kv: leader.Kvs[0]}, nil
}

// Observe streams the current leader, followed by every change of the leader or its value.
func (s *electionServer) Observe(
	r *v3electionpb.LeaderRequest, stream grpc.ServerStreamingServer[v3electionpb.LeaderResponse],
) error {
	ctx, cancel := context.WithCancel(stream.Context())
	defer cancel()

	e, err := s.election(ctx, r.Name)
	if err != nil {
		return err
	}
	for leader := range e.Observe(ctx) {
		if err := stream.Send(&v3electionpb.LeaderResponse{Header: leader.Header, Kv: leader.Kvs[0]}); err != nil {
			return err
		}
	}
	if err := ctx.Err(); err != nil {
		return err
	}

	// e.Observe does not report why it closed its channel, so read the leader once more to get the error.
	_, err = e.Leader(ctx)
	return err
}

// resume returns a handle for an election that the caller has already won. It rebuilds the handle from
// the leader key that Campaign returned.
func (s *electionServer) resume(ctx context.Context, leader *v3electionpb.LeaderKey) (*concurrency.Election, error) {
	if leader == nil {
		return nil, errNoLeaderGiven
	}
	session, err := s.session(ctx, leader.Lease)
	if err != nil {
		return nil, err
	}
	return concurrency.ResumeElection(session, string(leader.Name), string(leader.Key), leader.Rev), nil
}

// election returns a handle for the named election, without a lease. It is meant for callers that only
// look up or observe the leader.
func (s *electionServer) election(ctx context.Context, name []byte) (*concurrency.Election, error) {
	session, err := s.session(ctx, noLease)
	if err != nil {
		return nil, err
	}
	return concurrency.NewElection(session, string(name)), nil
}
