package v3rpc

import (
	"context"
	"time"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch01-intro/ids"
	"insideetcd/ch07-server/membership"
	"insideetcd/ch08-client/v3rpc/rpctypes"
	"insideetcd/ch08-client/v3rpc/stub"
)

// clusterServer implements the Cluster service, which lists and changes the members.
type clusterServer struct {
	stub.UnimplementedClusterServer
	hdr     header
	cluster Membership
}

func newClusterServer(s EtcdServer) *clusterServer {
	return &clusterServer{hdr: newHeader(s), cluster: s}
}

// MemberAdd adds a voter or a learner with the given peer URLs, and returns the new member along with
// the full member list. The operator starts the new member's process afterward.
func (s *clusterServer) MemberAdd(ctx context.Context, r *pb.MemberAddRequest) (*pb.MemberAddResponse, error) {
	urls, err := membership.ParsePeerURLs(r.PeerURLs)
	if err != nil || len(urls) == 0 {
		return nil, rpctypes.ErrGRPCMemberBadURLs
	}

	now := time.Now()
	m := membership.NewMember("", urls, "", &now)
	m.IsLearner = r.IsLearner

	members, err := s.cluster.AddMember(ctx, *m)
	if err != nil {
		return nil, togRPCError(err)
	}
	return &pb.MemberAddResponse{
		Header:  s.hdr.identify(new(pb.ResponseHeader)),
		Member:  membersToProto([]*membership.Member{m})[0],
		Members: membersToProto(members),
	}, nil
}

// MemberRemove removes a member permanently and returns the remaining members.
func (s *clusterServer) MemberRemove(ctx context.Context, r *pb.MemberRemoveRequest) (*pb.MemberRemoveResponse, error) {
	members, err := s.cluster.RemoveMember(ctx, ids.ID(r.ID))
	if err != nil {
		return nil, togRPCError(err)
	}
	return &pb.MemberRemoveResponse{
		Header:  s.hdr.identify(new(pb.ResponseHeader)),
		Members: membersToProto(members),
	}, nil
}

// MemberUpdate replaces the peer URLs of a member.
func (s *clusterServer) MemberUpdate(ctx context.Context, r *pb.MemberUpdateRequest) (*pb.MemberUpdateResponse, error) {
	urls, err := membership.ParsePeerURLs(r.PeerURLs)
	if err != nil || len(urls) == 0 {
		return nil, rpctypes.ErrGRPCMemberBadURLs
	}
	members, err := s.cluster.UpdateMember(ctx, ids.ID(r.ID), urls)
	if err != nil {
		return nil, togRPCError(err)
	}
	return &pb.MemberUpdateResponse{
		Header:  s.hdr.identify(new(pb.ResponseHeader)),
		Members: membersToProto(members),
	}, nil
}

// MemberPromote makes a learner a voting member.
func (s *clusterServer) MemberPromote(
	ctx context.Context, r *pb.MemberPromoteRequest,
) (*pb.MemberPromoteResponse, error) {
	members, err := s.cluster.PromoteMember(ctx, ids.ID(r.ID))
	if err != nil {
		return nil, togRPCError(err)
	}
	return &pb.MemberPromoteResponse{
		Header:  s.hdr.identify(new(pb.ResponseHeader)),
		Members: membersToProto(members),
	}, nil
}

// MemberList lists the members in order of ID. The list is this member's local view and may be stale,
// unless the request asks for a linearizable read, as clients do since etcd 3.5.
func (s *clusterServer) MemberList(ctx context.Context, r *pb.MemberListRequest) (*pb.MemberListResponse, error) {
	members, err := s.cluster.Members(ctx, r.Linearizable)
	if err != nil {
		return nil, togRPCError(err)
	}
	return &pb.MemberListResponse{
		Header:  s.hdr.identify(new(pb.ResponseHeader)),
		Members: membersToProto(members),
	}, nil
}

func membersToProto(members []*membership.Member) []*pb.Member {
	out := make([]*pb.Member, 0, len(members))
	for _, m := range members {
		out = append(out, &pb.Member{
			ID:         uint64(m.ID),
			Name:       m.Name,
			PeerURLs:   m.PeerURLs,
			ClientURLs: m.ClientURLs,
			IsLearner:  m.IsLearner,
		})
	}
	return out
}
