package clientv3

import (
	"context"
	"fmt"
	"regexp"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch08-client/v3rpc/stub"
)

type (
	// Member describes one member of the cluster.
	Member pb.Member
	// MemberListResponse is the result of [Cluster.MemberList].
	MemberListResponse pb.MemberListResponse
	// MemberAddResponse is the result of [Cluster.MemberAdd].
	MemberAddResponse pb.MemberAddResponse
	// MemberRemoveResponse is the result of [Cluster.MemberRemove].
	MemberRemoveResponse pb.MemberRemoveResponse
	// MemberUpdateResponse is the result of [Cluster.MemberUpdate].
	MemberUpdateResponse pb.MemberUpdateResponse
	// MemberPromoteResponse is the result of [Cluster.MemberPromote].
	MemberPromoteResponse pb.MemberPromoteResponse
)

// Cluster lists and changes the members of the cluster. Members are identified by the IDs that
// MemberList returns.
type Cluster interface {
	// MemberList returns the current list of members. With [WithSerializable] it returns one member's
	// local view instead, which works even without a quorum. etcd 3.4 always returns its local view.
	MemberList(ctx context.Context, opts ...OpOption) (*MemberListResponse, error)

	MemberAdd(ctx context.Context, peerURLs []string) (*MemberAddResponse, error)
	MemberAddAsLearner(ctx context.Context, peerURLs []string) (*MemberAddResponse, error)
	MemberRemove(ctx context.Context, id uint64) (*MemberRemoveResponse, error)
	MemberUpdate(ctx context.Context, id uint64, peerURLs []string) (*MemberUpdateResponse, error)
	MemberPromote(ctx context.Context, id uint64) (*MemberPromoteResponse, error)
}

type cluster struct{ remote stub.ClusterClient }

// NewCluster returns a [Cluster] that uses c's connection.
func NewCluster(c *Client) Cluster { return &cluster{stub.NewClusterClient(c.conn)} }

func (c *cluster) MemberList(ctx context.Context, opts ...OpOption) (*MemberListResponse, error) {
	request := &pb.MemberListRequest{Linearizable: !OpGet("", opts...).IsSerializable()}
	r, err := c.remote.MemberList(ctx, request, repeatable{})
	return (*MemberListResponse)(r), toErr(ctx, err)
}

func (c *cluster) MemberAdd(ctx context.Context, peerURLs []string) (*MemberAddResponse, error) {
	r, err := c.remote.MemberAdd(ctx, &pb.MemberAddRequest{PeerURLs: peerURLs})
	return (*MemberAddResponse)(r), toErr(ctx, err)
}

func (c *cluster) MemberAddAsLearner(ctx context.Context, peerURLs []string) (*MemberAddResponse, error) {
	r, err := c.remote.MemberAdd(ctx, &pb.MemberAddRequest{PeerURLs: peerURLs, IsLearner: true})
	return (*MemberAddResponse)(r), toErr(ctx, err)
}

func (c *cluster) MemberRemove(ctx context.Context, id uint64) (*MemberRemoveResponse, error) {
	r, err := c.remote.MemberRemove(ctx, &pb.MemberRemoveRequest{ID: id})
	return (*MemberRemoveResponse)(r), toErr(ctx, err)
}

var peerURL = regexp.MustCompile(`^\s*(https?|unixs?)://[^/]*:[^/]*$`)

func (c *cluster) MemberUpdate(ctx context.Context, id uint64, peerURLs []string) (*MemberUpdateResponse, error) {
	for _, u := range peerURLs {
		if !peerURL.MatchString(u) { // etcd 3.4 would accept it, and then panic
			return nil, fmt.Errorf("etcdclient: peer URL %q is not of the form http://HOST:PORT", u)
		}
	}

	r, err := c.remote.MemberUpdate(ctx, &pb.MemberUpdateRequest{ID: id, PeerURLs: peerURLs})
	return (*MemberUpdateResponse)(r), toErr(ctx, err)
}

func (c *cluster) MemberPromote(ctx context.Context, id uint64) (*MemberPromoteResponse, error) {
	r, err := c.remote.MemberPromote(ctx, &pb.MemberPromoteRequest{ID: id})
	return (*MemberPromoteResponse)(r), toErr(ctx, err)
}
