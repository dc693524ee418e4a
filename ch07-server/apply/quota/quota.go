package quota

import (
	"fmt"
	"log/slog"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
)

const (
	// DefaultBytes is the limit if none is given: 2 GiB.
	DefaultBytes = 2 << 30
	// RecommendedMaxBytes is the largest limit without a warning: 8 GiB.
	RecommendedMaxBytes = 8 << 30
)

// Quota compares the cost of requests with the space that is left. Its methods are safe
// for concurrent use.
//
// Invariants
//  1. What costs nothing is available.
//  2. Without a limit everything is.
//  3. The methods reserve nothing: two concurrent requests can both be allowed. So the file can
//     exceed the limit, by as much as is proposed at a time.
type Quota struct {
	limit  int64 // bytes; 0: none
	size   func() int64
	stored StoredValue
}

// New returns a quota of the given number of bytes: 0 means DefaultBytes, a negative number no
// limit. size returns the length of the database file, including free pages, which only a
// defragmentation removes. stored may be nil; then a put with ignore_value costs nothing for its
// value. New logs the limit; a nil lg is slog.Default().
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

// Warning returns a warning if a quota of that many bytes is too large, otherwise "".
func Warning(bytes int64) string {
	if bytes <= RecommendedMaxBytes {
		return ""
	}
	return fmt.Sprintf("a quota of %d bytes exceeds the recommended maximum of %d (8 GiB): "+
		"a larger database takes a long time to start, to defragment and to send to a new member",
		bytes, int64(RecommendedMaxBytes))
}

// Limit is the limit in bytes, 0 if there is none.
func (q *Quota) Limit() int64 { return q.limit }

// Available reports whether there is space for r, so that it may be proposed.
// If not, the alarm NOSPACE must be raised.
func (q *Quota) Available(r *pb.InternalRaftRequest) bool {
	return q.limit == 0 || q.fits(Cost(r, q.stored))
}

// AvailableAtApply reports whether there is space for r. It is called when the entry of r is
// applied, BEFORE it is executed. The entry is executed in any case; without space the alarm must
// be raised.
func (q *Quota) AvailableAtApply(r *pb.InternalRaftRequest) bool {
	return q.limit == 0 || q.fits(ApplyCost(r))
}

// NeedsSpace reports whether the entry of r is refused while the alarm NOSPACE is on.
func (q *Quota) NeedsSpace(r *pb.InternalRaftRequest) bool { return ApplyCost(r) > 0 }

// fits reports whether the size stays below the limit; the limit itself is too
// much, as in 3.4.
func (q *Quota) fits(cost int64) bool {
	return cost == 0 || q.size()+cost < q.limit
}
