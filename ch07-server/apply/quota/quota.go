package quota

import (
	"fmt"
	"log/slog"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
)

const (
	// DefaultBytes is the limit that applies if none is configured.
	DefaultBytes = 2 << 30

	// RecommendedMaxBytes is the largest limit that does not cause a warning.
	RecommendedMaxBytes = 8 << 30
)

// A Quota compares the cost of a request with the space that is left in the database. It is safe for
// concurrent use.
//
// Invariants:
//  1. A request that costs nothing is always allowed.
//  2. If there is no limit, every request is allowed.
//  3. A check reserves no space, so two concurrent requests can both pass it. The file can therefore
//     exceed the limit by the total size of the requests in flight.
type Quota struct {
	limit  int64 // in bytes, or 0 if there is no limit
	size   func() int64
	stored StoredValue
}

// New returns a quota with the given limit in bytes, where 0 means DefaultBytes and a negative number
// means no limit. It logs the limit to lg, or to slog.Default() if lg is nil.
//
// The size function must return the length of the database file, including the free pages that only
// defragmentation removes. If the stored function is nil, a put with ignore_value is not charged
// for its value.
func New(lg *slog.Logger, bytes int64, size func() int64, stored StoredValue) *Quota {
	if lg == nil {
		lg = slog.Default()
	}

	q := &Quota{limit: bytes, size: size, stored: stored}
	switch {
	case bytes < 0:
		q.limit = 0
		lg.Info("the database has no size limit", "quota_bytes", bytes)
		return q
	case bytes == 0:
		q.limit = DefaultBytes
	}

	if warning := Warning(bytes); warning != "" {
		lg.Warn(warning)
	}
	lg.Info("the database has a size limit", "quota_bytes", q.limit)
	return q
}

// Warning returns a warning message if the given limit exceeds RecommendedMaxBytes, and "" otherwise.
func Warning(bytes int64) string {
	if bytes <= RecommendedMaxBytes {
		return ""
	}
	return fmt.Sprintf("a quota of %d bytes exceeds the recommended maximum of %d (8 GiB): "+
		"a larger database takes a long time to start, to defragment and to send to a new member",
		bytes, int64(RecommendedMaxBytes))
}

// Limit returns the limit in bytes, or 0 if there is none.
func (q *Quota) Limit() int64 { return q.limit }

// Available reports whether the database has room for r, which is about to be proposed. If not, the
// caller must raise the NOSPACE alarm instead.
func (q *Quota) Available(r *pb.InternalRaftRequest) bool {
	return q.limit == 0 || q.fits(Cost(r, q.stored))
}

// AvailableAtApply reports whether the database has room for r, whose entry is about to be executed.
// The caller must execute the entry either way, and raise the NOSPACE alarm if there was no room.
func (q *Quota) AvailableAtApply(r *pb.InternalRaftRequest) bool {
	return q.limit == 0 || q.fits(ApplyCost(r))
}

// NeedsSpace reports whether an entry containing r must be rejected while the NOSPACE alarm is
// active.
func (q *Quota) NeedsSpace(r *pb.InternalRaftRequest) bool { return ApplyCost(r) > 0 }

// fits reports whether the database would still be below the limit after growing by cost. As in etcd
// 3.4, reaching the limit exactly counts as exceeding it.
func (q *Quota) fits(cost int64) bool {
	return cost == 0 || q.size()+cost < q.limit
}
