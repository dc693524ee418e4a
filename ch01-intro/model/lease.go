package model

import (
	"cmp"
	"slices"
	"time"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
)

// MaxTTL is the longest TTL that a lease can have, in seconds.
const MaxTTL = 9_000_000_000

// A lease holds a TTL and an expiry time, but no list of its keys. Instead, each key-value stores the
// ID of its lease, so any put or delete automatically detaches the key from its previous lease.
type lease struct {
	ttl     int64         // granted TTL, in seconds
	expires time.Duration // expiry time on the store's clock
}

// LeaseGrant creates a lease. A TTL below MinTTL is raised to MinTTL, even if it is zero or
// negative. If the request has no ID, a real server may choose any unused ID. The model chooses the
// smallest one.
func (s *Store) LeaseGrant(r *pb.LeaseGrantRequest) (*pb.LeaseGrantResponse, error) {
	id, ttl := r.ID, max(r.TTL, s.MinTTL)
	switch {
	case ttl > MaxTTL:
		return nil, ErrLeaseTTLTooLarge
	case id == 0:
		id = 1
		for s.isLease(id) {
			id++
		}
	case s.isLease(id):
		return nil, ErrLeaseExist
	}

	s.leases[id] = s.newLease(ttl)
	return &pb.LeaseGrantResponse{Header: s.header(), ID: id, TTL: ttl}, nil
}

func (s *Store) isLease(id int64) bool {
	_, ok := s.leases[id]
	return ok
}

// newLease returns a lease of ttl seconds that begins now.
func (s *Store) newLease(ttl int64) lease {
	return lease{ttl: ttl, expires: s.now + time.Duration(ttl)*time.Second}
}

// LeaseRevoke removes a lease and deletes its keys, in key order and at a single revision.
func (s *Store) LeaseRevoke(r *pb.LeaseRevokeRequest) (*pb.LeaseRevokeResponse, error) {
	if !s.isLease(r.ID) {
		return nil, ErrLeaseNotFound
	}

	rev := s.Rev() + 1
	for _, key := range s.keysOf(r.ID) {
		s.delete(key, rev)
	}
	delete(s.leases, r.ID)
	return &pb.LeaseRevokeResponse{Header: s.header()}, nil
}

// keysOf returns the keys attached to a lease, in order. It returns nil for ID 0, which means no
// lease.
func (s *Store) keysOf(id int64) (keys [][]byte) {
	for _, kv := range s.find([]byte{0}, []byte{0}, s.Rev()) {
		if kv.Lease == id && id != 0 {
			keys = append(keys, kv.Key)
		}
	}
	return keys
}

// LeaseKeepAlive renews a lease. The response has a TTL of 0 if the lease does not exist.
func (s *Store) LeaseKeepAlive(r *pb.LeaseKeepAliveRequest) *pb.LeaseKeepAliveResponse {
	resp := &pb.LeaseKeepAliveResponse{Header: s.header(), ID: r.ID}
	if l, ok := s.leases[r.ID]; ok {
		s.leases[r.ID] = s.newLease(l.ttl)
		resp.TTL = l.ttl
	}
	return resp
}

// LeaseTimeToLive returns the number of whole seconds that a lease has left, and its keys if they
// were requested. The response has a TTL of -1 if the lease does not exist.
func (s *Store) LeaseTimeToLive(r *pb.LeaseTimeToLiveRequest) *pb.LeaseTimeToLiveResponse {
	l, ok := s.leases[r.ID]
	resp := &pb.LeaseTimeToLiveResponse{Header: s.header(), ID: r.ID, TTL: -1}
	if !ok {
		return resp
	}

	resp.TTL = int64((l.expires - s.now) / time.Second)
	resp.GrantedTTL = l.ttl
	if r.Keys {
		resp.Keys = s.keysOf(r.ID)
	}
	return resp
}

// LeaseLeases lists the leases in the order in which they will expire.
func (s *Store) LeaseLeases(*pb.LeaseLeasesRequest) *pb.LeaseLeasesResponse {
	resp := &pb.LeaseLeasesResponse{Header: s.header()}
	for _, id := range s.inOrderOfExpiry() {
		resp.Leases = append(resp.Leases, &pb.LeaseStatus{ID: id})
	}
	return resp
}

func (s *Store) inOrderOfExpiry() (ids []int64) {
	for id := range s.leases {
		ids = append(ids, id)
	}
	slices.SortFunc(ids, func(a, b int64) int {
		return cmp.Or(cmp.Compare(s.leases[a].expires, s.leases[b].expires), cmp.Compare(a, b))
	})
	return ids
}

// Now returns the time on the store's clock, which starts at zero.
func (s *Store) Now() time.Duration { return s.now }

// Advance moves the clock forward to now, and revokes the leases that have expired. They are
// revoked in order of expiry, each at its own revision. A real server never revokes a lease earlier
// than the model does. The server may be later than the model, because its leader first has to notice
// the expiry and propose an entry.
func (s *Store) Advance(now time.Duration) {
	s.now = max(s.now, now)
	for _, id := range s.inOrderOfExpiry() {
		if s.leases[id].expires <= s.now {
			_, _ = s.LeaseRevoke(&pb.LeaseRevokeRequest{ID: id})
		}
	}
}
