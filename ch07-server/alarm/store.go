package alarm

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"sync"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promauto"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch01-intro/ids"
	"insideetcd/ch06-storage/backend"
)

var (
	// ErrUnknownAction is returned for a request whose action is not GET, ACTIVATE or DEACTIVATE.
	ErrUnknownAction = errors.New("etcdserver: unknown alarm action")

	// ErrEmptyAlarm is returned for a request to activate alarm NONE for member 0. The database key
	// for that alarm would be empty, which bbolt does not allow.
	ErrEmptyAlarm = errors.New("etcdserver: alarm names neither a member nor a type")
)

// A BackendGetter returns the current database. When a member installs a snapshot, it switches to a
// new database and then calls Restore.
type BackendGetter interface{ Backend() backend.Backend }

// An AlarmStore holds the set of active alarms, in memory and on disk. It is safe to read
// concurrently, but only the apply loop may change it.
//
// Invariants:
//  1. The "alarm" bucket holds one key for each active alarm, and nothing else.
//  2. A change to the bucket is written under the same lock as the consistent index (the index of
//     the last applied entry), so the two are committed together. The alarms on disk therefore
//     reflect exactly the entries up to that index (regressions S1, M5).
//  3. Applying a request a second time changes nothing.
type AlarmStore struct {
	lg *slog.Logger
	bg BackendGetter

	mu    sync.RWMutex
	types map[pb.AlarmType]map[ids.ID]struct{} // the affected members for each type; never an empty set
}

// NewAlarmStore loads the alarms from bg's database. If lg is nil, slog.Default() is used.
func NewAlarmStore(lg *slog.Logger, bg BackendGetter) (*AlarmStore, error) {
	if lg == nil {
		lg = slog.Default()
	}
	a := &AlarmStore{lg: lg, bg: bg}
	if err := a.Restore(); err != nil {
		return nil, err
	}
	return a, nil
}

// Restore reloads the alarms after a snapshot has replaced the database. If it fails, the alarms in
// memory are unchanged.
func (a *AlarmStore) Restore() error {
	stored, err := readBucket(a.bg.Backend())
	if err != nil {
		return err
	}

	a.mu.Lock()
	defer a.mu.Unlock()
	for _, m := range a.sorted(pb.AlarmType_NONE) {
		observe(m, false)
	}
	a.types = make(map[pb.AlarmType]map[ids.ID]struct{})
	for _, m := range stored {
		a.addToMap(m)
		a.lg.Warn("alarm is active", "alarm", m.Alarm, "member", ids.ID(m.MemberID))
	}
	return nil
}

// Check returns an error if r is invalid. It must be called before r is proposed, because an
// etcd 3.4 member panics when it applies an invalid request. If the request names neither a member
// nor an alarm type, etcd 3.4 panics again after every restart.
func Check(r *pb.AlarmRequest) error {
	switch r.Action {
	case pb.AlarmRequest_GET, pb.AlarmRequest_DEACTIVATE:
		return nil
	case pb.AlarmRequest_ACTIVATE:
		if r.MemberID == 0 && r.Alarm == pb.AlarmType_NONE {
			return ErrEmptyAlarm
		}
		return nil
	}
	return fmt.Errorf("%w %d", ErrUnknownAction, r.Action)
}

// Apply executes r, the request in the Raft entry with the given index. The response lists the
// alarms that r asked for, or the alarm that was activated or deactivated, and has no header yet. If
// the set of alarms changes, Apply also advances the consistent index. Otherwise the caller must do so.
//
// Another server may have proposed a request that [Check] rejects. Such a request changes nothing.
func (a *AlarmStore) Apply(index uint64, r *pb.AlarmRequest) *pb.AlarmResponse {
	resp := &pb.AlarmResponse{}
	switch r.Action {
	case pb.AlarmRequest_GET:
		resp.Alarms = a.Get(r.Alarm)
	case pb.AlarmRequest_ACTIVATE:
		resp.Alarms = list(a.Activate(index, ids.ID(r.MemberID), r.Alarm))
	case pb.AlarmRequest_DEACTIVATE:
		resp.Alarms = list(a.Deactivate(index, ids.ID(r.MemberID), r.Alarm))
	}
	return resp
}

func list(m *pb.AlarmMember) []*pb.AlarmMember {
	if m == nil {
		return nil
	}
	return []*pb.AlarmMember{m}
}

// Activate raises an alarm of the given type for the given member, and returns the alarm even if it
// was already active. index is the Raft index of the entry being applied, or 0 to leave the
// consistent index alone. Alarm NONE for member 0 cannot be stored, so Activate ignores it and
// returns nil.
func (a *AlarmStore) Activate(index uint64, id ids.ID, at pb.AlarmType) *pb.AlarmMember {
	m := &pb.AlarmMember{MemberID: uint64(id), Alarm: at}
	if id == 0 && at == pb.AlarmType_NONE {
		a.lg.Warn("ignored an alarm without member and type", "raft_index", index)
		return nil
	}
	if a.has(id, at) {
		return m
	}

	write(a.bg.Backend(), index, func(tx backend.BatchTx) {
		tx.UnsafePut(backend.BucketAlarm, bucketKey(m), nil)
	})
	a.mu.Lock()
	a.addToMap(m)
	a.mu.Unlock()
	a.lg.Warn("alarm raised", "alarm", at, "member", id)
	return m
}

// Deactivate clears the given member's alarm of the given type. It returns the alarm, or nil if the
// alarm was not active. index has the same meaning as for [AlarmStore.Activate].
func (a *AlarmStore) Deactivate(index uint64, id ids.ID, at pb.AlarmType) *pb.AlarmMember {
	if !a.has(id, at) {
		return nil
	}

	m := &pb.AlarmMember{MemberID: uint64(id), Alarm: at}
	write(a.bg.Backend(), index, func(tx backend.BatchTx) {
		tx.UnsafeDelete(backend.BucketAlarm, bucketKey(m))
	})
	a.mu.Lock()
	a.forget(m)
	a.mu.Unlock()
	a.lg.Warn("alarm disarmed", "alarm", at, "member", id)
	return m
}

// Get returns copies of the active alarms of the given type, or of all active alarms if the type is
// NONE. They are sorted by type and then by member.
func (a *AlarmStore) Get(at pb.AlarmType) []*pb.AlarmMember {
	a.mu.RLock()
	defer a.mu.RUnlock()
	return a.sorted(at)
}

// Active reports whether any member has an active alarm of the given type.
func (a *AlarmStore) Active(at pb.AlarmType) bool {
	a.mu.RLock()
	defer a.mu.RUnlock()
	return len(a.types[at]) > 0
}

// has reports whether the given member has an active alarm of the given type.
func (a *AlarmStore) has(id ids.ID, at pb.AlarmType) bool {
	a.mu.RLock()
	defer a.mu.RUnlock()
	_, ok := a.types[at][id]
	return ok
}

// sorted implements Get. The order has to be stable, because clients print the list and /health
// reports its first element. The caller must hold a.mu.
func (a *AlarmStore) sorted(at pb.AlarmType) []*pb.AlarmMember {
	var alarms []*pb.AlarmMember
	for t, members := range a.types {
		if at != pb.AlarmType_NONE && t != at {
			continue
		}
		for id := range members {
			alarms = append(alarms, &pb.AlarmMember{MemberID: uint64(id), Alarm: t})
		}
	}
	slices.SortFunc(alarms, func(x, y *pb.AlarmMember) int {
		return cmp.Or(cmp.Compare(x.Alarm, y.Alarm), cmp.Compare(x.MemberID, y.MemberID))
	})
	return alarms
}

// addToMap records an alarm in memory and in the metric. The caller must hold a.mu.
func (a *AlarmStore) addToMap(m *pb.AlarmMember) {
	members := a.types[m.Alarm]
	if members == nil {
		members = make(map[ids.ID]struct{})
		a.types[m.Alarm] = members
	}
	members[ids.ID(m.MemberID)] = struct{}{}
	observe(m, true)
}

// forget removes an alarm from memory and resets its metric. The caller must hold a.mu.
func (a *AlarmStore) forget(m *pb.AlarmMember) {
	delete(a.types[m.Alarm], ids.ID(m.MemberID))
	if len(a.types[m.Alarm]) == 0 {
		delete(a.types, m.Alarm)
	}
	observe(m, false)
}

// bucketKey returns the key under which an alarm is stored in the "alarm" bucket. The key is the
// encoded AlarmMember, and the value stored under it is empty.
func bucketKey(m *pb.AlarmMember) []byte {
	key, err := m.MarshalVTStrict()
	if err != nil {
		panic(fmt.Sprintf("alarm: cannot encode alarm %d of member %x: %v", m.Alarm, m.MemberID, err))
	}
	return key
}

// readBucket returns the stored alarms in key order. It creates the bucket if it does not exist.
func readBucket(be backend.Backend) (alarms []*pb.AlarmMember, err error) {
	tx := be.BatchTx()
	tx.Lock()
	defer tx.Unlock()
	tx.UnsafeCreateBucket(backend.BucketAlarm)
	err = tx.UnsafeForEach(backend.BucketAlarm, func(key, _ []byte) error {
		var stored pb.AlarmMember
		if err := stored.UnmarshalVT(key); err != nil {
			return damaged(key, err)
		}
		m := &pb.AlarmMember{MemberID: stored.MemberID, Alarm: stored.Alarm}

		// Deactivate deletes the key as this package encodes it. An alarm that is stored in any other
		// encoding could not be deleted, and would come back after every restart.
		if !bytes.Equal(key, bucketKey(m)) {
			return damaged(key, fmt.Errorf("alarm %d of member %x has another encoding", m.Alarm, m.MemberID))
		}
		alarms = append(alarms, m)
		return nil
	})
	return alarms, err
}

func damaged(key []byte, reason error) error {
	return fmt.Errorf("alarm: key %x in bucket %s is not an alarm: %w; the database is damaged, so replace this member",
		key, backend.BucketAlarm, reason)
}

// write calls change and sets the consistent index, both in one transaction. An index of 0 leaves
// the consistent index unchanged.
func write(be backend.Backend, index uint64, change func(backend.BatchTx)) {
	tx := be.BatchTx()
	tx.Lock()
	defer tx.Unlock()
	change(tx)
	if index != 0 {
		tx.UnsafeSetConsistentIndex(index)
	}
}

// alarmsActive reports which alarms are active. The metric's name comes from etcd 3.6.
var alarmsActive = promauto.NewGaugeVec(prometheus.GaugeOpts{
	Namespace: "etcd_debugging",
	Subsystem: "server",
	Name:      "alarms",
	Help:      "1 for an alarm that is active, and 0 for one that has been cleared.",
}, []string{"server_id", "alarm_type"})

func observe(m *pb.AlarmMember, active bool) {
	value := 0.0
	if active {
		value = 1
	}
	alarmsActive.WithLabelValues(ids.ID(m.MemberID).String(), m.Alarm.String()).Set(value)
}
