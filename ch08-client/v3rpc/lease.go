package v3rpc

import (
	"context"
	"errors"
	"io"

	"google.golang.org/grpc"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch01-intro/hop"
	"insideetcd/ch06-storage/lease"
	"insideetcd/ch08-client/v3rpc/stub"
)

// Lessor is what the Lease service needs from a member. Grants and revocations go through the Raft
// log. The other requests are answered from the leader's state.
type Lessor interface {
	LeaseGrant(ctx context.Context, r *pb.LeaseGrantRequest) (*pb.LeaseGrantResponse, error)
	LeaseRevoke(ctx context.Context, r *pb.LeaseRevokeRequest) (*pb.LeaseRevokeResponse, error)
	// LeaseRenew returns the new TTL of the lease in seconds, or lease.ErrLeaseNotFound.
	LeaseRenew(ctx context.Context, id lease.ID) (ttlSeconds int64, err error)
	LeaseTimeToLive(ctx context.Context, r *pb.LeaseTimeToLiveRequest) (*pb.LeaseTimeToLiveResponse, error)
	LeaseLeases(ctx context.Context, r *pb.LeaseLeasesRequest) (*pb.LeaseLeasesResponse, error)
}

// leaseServer implements the Lease service (book §8.2.1).
type leaseServer struct {
	stub.UnimplementedLeaseServer
	hdr    header
	lessor Lessor
	hop    hop.Hook
}

func newLeaseServer(hdr header, lessor Lessor) *leaseServer {
	return &leaseServer{hdr: hdr, lessor: lessor}
}

// LeaseGrant creates a lease and returns its ID and TTL. The server picks an ID if the requested one
// is 0, and raises the TTL if it is below the minimum.
func (s *leaseServer) LeaseGrant(ctx context.Context, r *pb.LeaseGrantRequest) (*pb.LeaseGrantResponse, error) {
	s.hop.AtCall(ctx, hop.Checked, 0)
	resp, err := s.lessor.LeaseGrant(ctx, r)
	if err != nil {
		return nil, togRPCError(err)
	}
	s.hdr.fill(resp.Header)
	s.hop.AtCall(ctx, hop.Replied, 0)
	return resp, nil
}

// LeaseRevoke revokes a lease and deletes all of its keys in a single revision.
func (s *leaseServer) LeaseRevoke(ctx context.Context, r *pb.LeaseRevokeRequest) (*pb.LeaseRevokeResponse, error) {
	resp, err := s.lessor.LeaseRevoke(ctx, r)
	if err != nil {
		return nil, togRPCError(err)
	}
	s.hdr.fill(resp.Header)
	return resp, nil
}

// LeaseTimeToLive returns the time that a lease has left, or a TTL of -1 if there is no such lease.
func (s *leaseServer) LeaseTimeToLive(
	ctx context.Context, r *pb.LeaseTimeToLiveRequest,
) (*pb.LeaseTimeToLiveResponse, error) {
	resp, err := s.lessor.LeaseTimeToLive(ctx, r)
	switch {
	case errors.Is(err, lease.ErrLeaseNotFound):
		resp = &pb.LeaseTimeToLiveResponse{Header: new(pb.ResponseHeader), ID: r.ID, TTL: -1}
	case err != nil:
		return nil, togRPCError(err)
	}
	s.hdr.fill(resp.Header)
	return resp, nil
}

// LeaseLeases lists all leases.
func (s *leaseServer) LeaseLeases(ctx context.Context, r *pb.LeaseLeasesRequest) (*pb.LeaseLeasesResponse, error) {
	resp, err := s.lessor.LeaseLeases(ctx, r)
	if err != nil {
		return nil, togRPCError(err)
	}
	s.hdr.fill(resp.Header)
	return resp, nil
}

// keepAliveStream is the server's side of a LeaseKeepAlive call.
type keepAliveStream = grpc.BidiStreamingServer[pb.LeaseKeepAliveRequest, pb.LeaseKeepAliveResponse]

// LeaseKeepAlive renews one lease for each request on the stream, in the order the requests arrive.
func (s *leaseServer) LeaseKeepAlive(stream keepAliveStream) error {
	ctx := stream.Context()
	requests := receive[pb.LeaseKeepAliveRequest](stream)
	for {
		select {
		case <-ctx.Done():
			return context.Cause(ctx)
		case in := <-requests:
			if errors.Is(in.err, io.EOF) {
				return nil
			}
			if in.err != nil {
				countFailure(ctx, keepAliveFailures.receive, in.err)
				return in.err
			}
			if err := s.keepAlive(stream, in.request.ID); err != nil {
				return err
			}
		}
	}
}

// keepAlive renews one lease and sends the response. If the lease does not exist, the response has a
// TTL of 0 and the stream stays open.
//
// The header is filled in before the renewal. If it were filled in afterward, the lease could be revoked
// in between, and the response would claim that the lease was alive at a revision when it was already gone.
func (s *leaseServer) keepAlive(stream keepAliveStream, id int64) error {
	resp := &pb.LeaseKeepAliveResponse{Header: new(pb.ResponseHeader), ID: id}
	s.hdr.fill(resp.Header)
	s.hop.AtCall(stream.Context(), hop.Checked, 0)

	ttl, err := s.lessor.LeaseRenew(stream.Context(), lease.ID(id))
	if err != nil && !errors.Is(err, lease.ErrLeaseNotFound) {
		return togRPCError(err)
	}
	if err == nil {
		resp.TTL = ttl
	}

	s.hop.AtCall(stream.Context(), hop.Replied, 0)
	if err := stream.Send(resp); err != nil {
		countFailure(stream.Context(), keepAliveFailures.send, err)
		return err
	}
	return nil
}
