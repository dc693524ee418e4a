package apply

import (
	"errors"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch07-server/alarm"
)

// ErrNoSpace and ErrCorrupt are the results of entries that are rejected because of an alarm.
var (
	ErrNoSpace = errors.New("etcdserver: no space")
	ErrCorrupt = errors.New("etcdserver: corrupt cluster")
)

// A SizeLimit limits the size of the database. It is implemented by quota.Quota.
type SizeLimit interface {
	// NeedsSpace reports whether r must be rejected while the NOSPACE alarm is active.
	NeedsSpace(r *pb.InternalRaftRequest) bool

	// AvailableAtApply reports whether the database currently has room for r.
	AvailableAtApply(r *pb.InternalRaftRequest) bool
}

// guardedApplierV3 rejects the requests that an active alarm forbids, and raises the NOSPACE alarm
// when the database exceeds its limit. It combines the book's applierV3Capped, quotaApplierV3 and the
// applier for a corrupt cluster (§7.4.2).
//
// The size of the database file differs between members, so it never decides whether an entry is
// executed. It only decides whether the alarm is proposed, and the alarm is replicated state.
type guardedApplierV3 struct {
	ApplierV3
	alarms *alarm.AlarmStore
	limit  SizeLimit
	raise  func() // arranges for the NOSPACE alarm to be proposed; must not block
}

// Guard returns an applier that checks the alarms and the size limit, and then passes the entry to
// next. When the NOSPACE alarm should be proposed, the applier calls raise, which must not block.
func Guard(next ApplierV3, alarms *alarm.AlarmStore, limit SizeLimit, raise func()) ApplierV3 {
	return &guardedApplierV3{ApplierV3: next, alarms: alarms, limit: limit, raise: raise}
}

func (g *guardedApplierV3) Apply(index uint64, r *pb.InternalRaftRequest) Result {
	switch {
	case g.alarms.Active(pb.AlarmType_CORRUPT) && changesKeys(r):
		return Result{Err: ErrCorrupt}
	case g.alarms.Active(pb.AlarmType_NOSPACE) && g.limit.NeedsSpace(r):
		return Result{Err: ErrNoSpace}
	}

	fits := g.limit.AvailableAtApply(r)
	res := g.ApplierV3.Apply(index, r)
	if !fits && !g.alarms.Active(pb.AlarmType_NOSPACE) {
		g.raise()
		if res.Err == nil {
			// The entry was executed, as on every member. The error tells the client to stop writing.
			res = Result{Err: ErrNoSpace}
		}
	}
	return res
}

// changesKeys reports whether r must be rejected while the CORRUPT alarm is active.
func changesKeys(r *pb.InternalRaftRequest) bool {
	return r.Put != nil || r.DeleteRange != nil || r.Txn != nil || r.Compaction != nil ||
		r.LeaseGrant != nil || r.LeaseRevoke != nil
}
