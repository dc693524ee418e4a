package lease

import (
	"encoding/binary"
	"errors"
	"fmt"
	"math"
	"time"

	"insideetcd/ch01-intro/api/leasepb"
	"insideetcd/ch06-storage/backend"
)

// ID identifies a lease. A client may choose any value except NoLease, including a negative one.
type ID int64

// NoLease means that a key belongs to no lease.
const NoLease ID = 0

const (
	// MaxTTL is the longest allowed TTL, in seconds. It is about 285 years, which still fits in a
	// time.Duration.
	MaxTTL = 9_000_000_000

	// Forever is the remaining time of every lease on a member that is not the leader, because only
	// the leader expires leases.
	Forever = time.Duration(math.MaxInt64)
)

var (
	// ErrLeaseNotFound is returned when there is no lease with the given ID.
	ErrLeaseNotFound = errors.New("lease not found")
	// ErrLeaseExists is returned by Grant when the ID is taken. The existing lease is unchanged.
	ErrLeaseExists = errors.New("lease already exists")
	// ErrLeaseTTLTooLarge is returned by Grant when the TTL exceeds MaxTTL.
	ErrLeaseTTLTooLarge = errors.New("too large lease TTL")
	// ErrNotPrimary is returned by Renew on a member that is not the leader.
	ErrNotPrimary = errors.New("not a primary lessor")
)

// LeaseItem is a key that can be attached to a lease.
type LeaseItem struct {
	Key string
}

// Lease is a copy of a lease's state at the time it was read. The lessor never modifies the copy.
type Lease struct {
	ID           ID
	TTL          int64 // in seconds, as granted
	RemainingTTL int64 // seconds left at the last checkpoint, or 0 if there is none

	// Remaining is the time until the lease expires, or Forever if this member is not the leader.
	// It is zero or negative if the lease has expired but has not been revoked yet.
	Remaining time.Duration
}

// MinTTL returns the shortest TTL that a server should grant, in seconds. That TTL leaves enough time
// to elect a new leader before a lease expires. For 10 election ticks of 100 ms each, the result is 2.
func MinTTL(electionTicks int, heartbeat time.Duration) int64 {
	return ceilSeconds(time.Duration(3*electionTicks/2) * heartbeat)
}

// seconds converts a TTL to a duration. It guards against overflow, because the value may have come
// from another member or from a file.
func seconds(n int64) time.Duration {
	return time.Duration(min(n, MaxTTL)) * time.Second
}

// ceilSeconds converts d to seconds. It rounds up, so that the time left is never understated.
func ceilSeconds(d time.Duration) int64 {
	n := int64(d / time.Second)
	if d%time.Second > 0 {
		n++
	}
	return n
}

// The "lease" bucket maps each ID, encoded as 8 big-endian bytes, to a leasepb.Lease. The attached
// keys are not stored there. Instead, each key's own record (mvccpb.KeyValue) names its lease.

func recordKey(id ID) []byte {
	return binary.BigEndian.AppendUint64(nil, uint64(id))
}

// record encodes the lease in the on-disk format of etcd 3.4.
func (l *lease) record() []byte {
	pb := leasepb.Lease{ID: int64(l.id), TTL: l.ttl, RemainingTTL: l.remaining}
	b, err := pb.MarshalVTStrict()
	if err != nil {
		panic(fmt.Sprintf("lease: cannot encode lease %x: %v", uint64(l.id), err))
	}
	return b
}

// persistTo writes the lease's record. The caller must have locked tx.
func (l *lease) persistTo(tx backend.BatchTx) {
	tx.UnsafePut(backend.BucketLease, recordKey(l.id), l.record())
}

// readRecord restores one lease from its key and value in the "lease" bucket. If the lease's TTL is
// below this server's minimum, the minimum is used instead.
func (c *core) readRecord(k, v []byte) error {
	damaged := func(what string) error {
		return fmt.Errorf("lease: record of lease %x is damaged (%s): replace this member", k, what)
	}

	if len(k) != 8 {
		return damaged(fmt.Sprintf("its key has %d bytes, want 8", len(k)))
	}
	var pb leasepb.Lease
	if err := pb.UnmarshalVT(v); err != nil {
		return damaged(err.Error())
	}
	id := ID(binary.BigEndian.Uint64(k))
	if ID(pb.ID) != id || id == NoLease {
		return damaged(fmt.Sprintf("it names lease %x", uint64(pb.ID)))
	}

	c.restore(id, pb.TTL, pb.RemainingTTL)
	return nil
}

// initAndRecover loads all leases from a backend into a new core, which is not yet the primary and so
// expires nothing. The leases have no keys yet. The store attaches each key while loading that key.
func initAndRecover(b backend.Backend, cfg Config) (*core, error) {
	c := newCore(cfg.MinTTL)
	tx := b.BatchTx()
	tx.Lock()
	defer tx.Unlock()
	tx.UnsafeCreateBucket(backend.BucketLease)
	if err := tx.UnsafeForEach(backend.BucketLease, c.readRecord); err != nil {
		return nil, err
	}

	// Other members may remember a checkpoint that is missing from the record. If this member renewed the
	// lease without clearing that checkpoint, the next leader would expire the lease too early (regression
	// L10). A lease that is long enough to have a checkpoint therefore gets a placeholder for its full TTL,
	// which shortens nothing but has to be cleared on all members before the next renewal. It also replaces a
	// checkpoint on disk if CheckpointPersist is off, because a renewal would not have updated that one.
	for _, l := range c.leases {
		isPersisted := cfg.CheckpointPersist && l.remaining > 0
		if !isPersisted && seconds(l.ttl) > cfg.CheckpointInterval {
			l.remaining = l.ttl
		}
	}
	return c, nil
}
