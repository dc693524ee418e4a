package model

import (
	"cmp"
	"slices"
	"time"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
)

// MaxTTL is the longest TTL in seconds that can be granted.
const MaxTTL = 9_000_000_000

// lease has no list of its keys: a key belongs to the lease that its newest version names. So a put
// attaches the key to one lease or none, and detaches it from the previous one; a delete detaches
// it too.
type lease struct {
	ttl     int64         // seconds, as granted
	expires time.Duration // on the store's clock
}

// LeaseGrant creates a lease. A TTL below the shortest is raised to it, also 0 or a negative one.
// If the request names no ID, the server chooses any that is free; here the smallest.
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

// LeaseRevoke ends a lease and deletes its keys, all at one revision, in their order.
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

// keysOf lists the keys of a lease in their order; the ID 0 means no lease.
func (s *Store) keysOf(id int64) (keys [][]byte) {
	for _, kv := range s.find([]byte{0}, []byte{0}, s.Rev()) {
		if kv.Lease == id && id != 0 {
			keys = append(keys, kv.Key)
		}
	}
	return keys
}

// LeaseKeepAlive renews a lease; TTL 0 means that there is no such lease.
func (s *Store) LeaseKeepAlive(r *pb.LeaseKeepAliveRequest) *pb.LeaseKeepAliveResponse {
	resp := &pb.LeaseKeepAliveResponse{Header: s.header(), ID: r.ID}
	if l, ok := s.leases[r.ID]; ok {
		s.leases[r.ID] = s.newLease(l.ttl)
		resp.TTL = l.ttl
	}
	return resp
}

// LeaseTimeToLive returns the remaining whole seconds of a lease on the store's clock, and its keys
// if requested; TTL -1 means that there is no such lease.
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

// LeaseLeases lists the leases in the order of their expiry.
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

// Now returns the store's clock: the time since the store was created.
func (s *Store) Now() time.Duration { return s.now }

// Advance sets the clock, which never goes back. Expired leases are revoked in the order of their
// expiry, each at a revision of its own. A server may do it later, because its leader must notice
// it and propose an entry; it never does it earlier.
func (s *Store) Advance(now time.Duration) {
	s.now = max(s.now, now)
	for _, id := range s.inOrderOfExpiry() {
		if s.leases[id].expires <= s.now {
			_, _ = s.LeaseRevoke(&pb.LeaseRevokeRequest{ID: id})
		}
	}
}
