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
	// ErrUnknownAction refuses a request that is neither GET, ACTIVATE nor DEACTIVATE.
	ErrUnknownAction = errors.New("etcdserver: unknown alarm action")
	// ErrEmptyAlarm refuses to activate the alarm NONE of member 0: in the
	// database its key would be empty, which bbolt does not allow.
	ErrEmptyAlarm = errors.New("etcdserver: alarm names neither a member nor a type")
)

// BackendGetter returns the current database: a member that receives a snapshot gets another one,
// and then calls Restore.
type BackendGetter interface{ Backend() backend.Backend }

// AlarmStore is the set of active alarms, in memory and on disk (the book's name).
// Reading is safe for concurrent use; only the apply loop may change it.
//
// Invariants
//  1. The bucket "alarm" holds one key for each active alarm, and nothing else.
//  2. A change of the bucket and the consistent index of its entry are written under
//     one lock, so they are committed together: the alarms on disk are those after
//     exactly the entries that the index covers (regressions S1, M5).
//  3. To apply a request a second time changes nothing.
type AlarmStore struct {
	lg *slog.Logger
	bg BackendGetter

	mu    sync.RWMutex
	types map[pb.AlarmType]map[ids.ID]struct{} // no empty inner maps
}

// NewAlarmStore reads the alarms of bg's database. A nil lg is slog.Default().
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

// Restore reads the alarms again after a snapshot has replaced the database. After an error the
// alarms in memory are unchanged.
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

// Check refuses invalid requests BEFORE they are proposed. Etcd 3.4 panics at each of them, and at
// ErrEmptyAlarm again after every restart.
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

// Apply executes a committed request; index is its raft index. The response lists the requested
// alarms, or the alarm that was activated or deactivated; it is empty if there was none to
// deactivate. The caller adds the header. If the set of alarms changed, the consistent index is
// now index; otherwise the caller updates it.
//
// A request that Check would have refused, from a log that another server wrote, changes
// nothing.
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

// Activate activates (id, at) and returns it, also if it was active already. index is the raft
// index of its entry, 0 if there is none. The one alarm that cannot be stored, type NONE of member
// 0, is ignored: the response is nil.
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

// Deactivate deactivates (id, at) and returns it, nil if it was not active. index is the raft
// index of its entry, 0 if there is none.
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

// Get lists the active alarms of a type, of all types for NONE, by ascending type and member. The
// caller may change the list and its elements.
func (a *AlarmStore) Get(at pb.AlarmType) []*pb.AlarmMember {
	a.mu.RLock()
	defer a.mu.RUnlock()
	return a.sorted(at)
}

// Active reports whether any member has an alarm of this type.
func (a *AlarmStore) Active(at pb.AlarmType) bool {
	a.mu.RLock()
	defer a.mu.RUnlock()
	return len(a.types[at]) > 0
}

// has reports whether (id, at) is active.
func (a *AlarmStore) has(id ids.ID, at pb.AlarmType) bool {
	a.mu.RLock()
	defer a.mu.RUnlock()
	_, ok := a.types[at][id]
	return ok
}

// sorted needs mu. Clients print the list, and /health names its first element, so the order must
// not depend on the maps.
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

// addToMap needs mu.
func (a *AlarmStore) addToMap(m *pb.AlarmMember) {
	members := a.types[m.Alarm]
	if members == nil {
		members = make(map[ids.ID]struct{})
		a.types[m.Alarm] = members
	}
	members[ids.ID(m.MemberID)] = struct{}{}
	observe(m, true)
}

// forget needs mu.
func (a *AlarmStore) forget(m *pb.AlarmMember) {
	delete(a.types[m.Alarm], ids.ID(m.MemberID))
	if len(a.types[m.Alarm]) == 0 {
		delete(a.types, m.Alarm)
	}
	observe(m, false)
}

// The keys of the bucket "alarm" are encoded AlarmMembers; the values are empty.

func bucketKey(m *pb.AlarmMember) []byte {
	key, err := m.MarshalVTStrict()
	if err != nil {
		panic(fmt.Sprintf("alarm: cannot encode alarm %d of member %x: %v", m.Alarm, m.MemberID, err))
	}
	return key
}

// readBucket returns the stored alarms, in the order of the file, and creates the bucket if there
// is none.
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
		// Deactivate deletes the key in the encoding that this package writes: the same alarm in another
		// encoding would come back after each restart.
		if !bytes.Equal(key, bucketKey(m)) {
			return damaged(key, fmt.Errorf("alarm %d of member %x has another encoding", m.Alarm, m.MemberID))
		}
		alarms = append(alarms, m)
		return nil
	})
	return alarms, err
}

func damaged(key []byte, reason error) error {
	return fmt.Errorf("alarm: key %x in bucket %s is not an alarm: %w; the database is damaged, restore it from a snapshot",
		key, backend.BucketAlarm, reason)
}

// write changes the bucket and the consistent index together; index 0 leaves the consistent index
// unchanged.
func write(be backend.Backend, index uint64, change func(backend.BatchTx)) {
	tx := be.BatchTx()
	tx.Lock()
	defer tx.Unlock()
	change(tx)
	if index != 0 {
		tx.UnsafeSetConsistentIndex(index)
	}
}

// alarmsActive has its name from etcd 3.6.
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
