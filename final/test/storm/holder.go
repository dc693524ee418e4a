package storm

import (
	"context"
	"fmt"
	"time"

	"insideetcd/ch01-intro/api/authpb"
	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch08-client/clientv3"
)

// The holder is a user other than root who renews a few leases over one stream. In every round, it loses the
// permission to renew one of them for a while. Each refusal ends the stream, but must not cost it the other leases.
const (
	holderName  = "holder" // the name of both the user and its role
	otherLeases = 3

	// refusalOutage is the longest that a refusal can block the stream in a round without faults. The next stream
	// goes to another member, at which the holder may first have to sign in again.
	refusalOutage = time.Second
)

// holderSetup holds the requests that create the holder.
var holderSetup = []any{
	&pb.AuthUserAddRequest{Name: holderName, Password: password},
	&pb.AuthRoleAddRequest{Name: holderName},
	&pb.AuthUserGrantRoleRequest{User: holderName, Role: holderName},
}

// keepHeldLeases has the holder keep its leases for a round with the given faults. The result does not include
// the lease that is refused, and is empty without authentication.
func (s *storm) keepHeldLeases(ctx context.Context, seed uint64, faults []Fault) *keptLeases {
	k := &keptLeases{client: s.holder}
	ctx, k.stop = context.WithCancel(ctx)
	if !s.Auth {
		return k
	}

	k.ttl = s.safeTTL(1+otherLeases, refusalOutage)
	k.mustSurvive = s.isPunctual() && len(faults) == 0
	if err := s.keepLeaseWithKey(ctx, k.ttl); err == nil { // it fails if the database is full, for example
		go s.numberedClient(seed, 0).suspendHolder(ctx, 3*seconds(k.ttl))
	}
	k.grant(ctx, s, otherLeases)
	return k
}

// keepLeaseWithKey has the holder attach a key to a new lease, and start renewing that lease until ctx is done.
// From then on, a renewal needs the permission to write the key.
func (s *storm) keepLeaseWithKey(ctx context.Context, ttl int64) error {
	limited, cancel := context.WithTimeout(ctx, s.limit)
	defer cancel()
	if err := s.permitHolder(limited); err != nil {
		return err
	}
	lease, err := s.holder.Grant(limited, ttl)
	if err != nil {
		return err
	}

	_, err = s.holder.Put(limited, fmt.Sprint("lease/", lease.ID), s.uniqueValue(), clientv3.WithLease(lease.ID))
	if err != nil {
		return err
	}
	return errorOf(s.holder.KeepAlive(ctx, lease.ID))
}

// leaseKeys is the holder's only permission.
var leaseKeys = &authpb.Permission{PermType: authpb.Permission_WRITE, Key: []byte("lease/"), RangeEnd: []byte("lease0")}

func (s *storm) permitHolder(ctx context.Context) error {
	return errorOf(changeAuth(ctx, s.roaming, &pb.AuthRoleGrantPermissionRequest{Name: holderName, Perm: leaseKeys}))
}

// suspendHolder soon revokes the holder's permission, and grants it again after a time below longest. It does no harm
// if either request is lost.
func (c *client) suspendHolder(ctx context.Context, longest time.Duration) {
	sleep(ctx, c.upTo(time.Second))
	revoke := &pb.AuthRoleRevokePermissionRequest{Role: holderName, Key: leaseKeys.Key, RangeEnd: leaseKeys.RangeEnd}
	_, _ = changeAuth(ctx, c.roaming, revoke)

	sleep(ctx, c.upTo(longest))
	_ = c.permitHolder(ctx)
}
