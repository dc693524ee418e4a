package applying

import (
	"errors"
	"log/slog"
	"path/filepath"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch06-storage/backend"
	"insideetcd/ch06-storage/mvcc"
	"insideetcd/ch07-server/alarm"
	"insideetcd/ch07-server/apply"
	"insideetcd/labs/internal/explain"
)

// A member is a store with its alarms and an applier. The applier has no guard unless a test adds one.
type member struct {
	*explain.Story
	db      backend.Backend
	kv      mvcc.KV
	alarms  *alarm.AlarmStore
	applier apply.ApplierV3
	index   uint64
}

// newMember returns a member that has put the value v at each of the given keys.
func newMember(t testing.TB, keys ...string) *member {
	quiet := slog.New(slog.DiscardHandler)
	db, err := backend.Open(backend.Config{
		Path:          filepath.Join(t.TempDir(), "db"),
		MmapSize:      1 << 20,
		Manual:        true,
		UnsafeNoFsync: true,
		Logger:        quiet,
	})
	require.NoError(t, err)

	m := &member{Story: explain.Begin(t), db: db}
	m.kv, err = mvcc.NewStore(quiet, db, mvcc.Config{})
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, errors.Join(m.kv.Close(), db.Close())) })
	m.alarms, err = alarm.NewAlarmStore(quiet, m)
	require.NoError(t, err)
	m.applier = apply.NewApplierV3(m.kv, nil, m.alarms, nil)

	for _, key := range keys {
		m.Tell(lang.Text{EN: "put %s=v", ZH: "執行put %s=v"}, key)
		m.apply(&pb.InternalRaftRequest{Put: put(key).GetRequestPut()})
	}
	return m
}

func (m *member) Backend() backend.Backend { return m.db }

// apply applies r as the next entry.
func (m *member) apply(r *pb.InternalRaftRequest) apply.Result {
	m.index++
	return m.applier.Apply(m.index, r)
}

func (m *member) setAlarm(kind pb.AlarmType, active bool) {
	m.Tell(lang.Text{EN: "alarm %v active: %t", ZH: "是否有%v警報：%t"}, kind, active)
	m.index++
	if active {
		m.alarms.Activate(m.index, 1, kind)
	} else {
		m.alarms.Deactivate(m.index, 1, kind)
	}
}

// succeeds reports whether all compares hold, by applying a transaction whose branches are empty.
func (m *member) succeeds(compares ...*pb.Compare) bool {
	return m.apply(txn(nil, nil, compares...)).Resp.(*pb.TxnResponse).Succeeded
}

// version returns the version of a key, or 0 if the key does not exist.
func (m *member) version(key string) int64 {
	encoded, err := apply.Range(m.kv, &pb.RangeRequest{Key: []byte(key)})
	require.NoError(m.T, err)
	found, err := encoded.Proto()
	require.NoError(m.T, err)
	if len(found.Kvs) == 0 {
		return 0
	}
	return found.Kvs[0].Version
}

type ops = []*pb.RequestOp

// putBytes is the cost of the operation that put returns for a one-letter key.
const putBytes = 258

func put(key string) *pb.RequestOp {
	r := &pb.PutRequest{Key: []byte(key), Value: []byte("v")}
	return &pb.RequestOp{Request: &pb.RequestOp_RequestPut{RequestPut: r}}
}

func puts(n int) ops { return slices.Repeat(ops{put("k")}, n) }

func del(key string) *pb.RequestOp {
	r := &pb.DeleteRangeRequest{Key: []byte(key)}
	return &pb.RequestOp{Request: &pb.RequestOp_RequestDeleteRange{RequestDeleteRange: r}}
}

func txn(success, failure ops, compares ...*pb.Compare) *pb.InternalRaftRequest {
	return &pb.InternalRaftRequest{Txn: &pb.TxnRequest{Compare: compares, Success: success, Failure: failure}}
}

// nest turns a transaction into an operation for a branch of another transaction.
func nest(r *pb.InternalRaftRequest) *pb.RequestOp {
	return &pb.RequestOp{Request: &pb.RequestOp_RequestTxn{RequestTxn: r.Txn}}
}

func versionIs(key string, n int64) *pb.Compare {
	return &pb.Compare{Key: []byte(key), Target: pb.Compare_VERSION, TargetUnion: &pb.Compare_Version{Version: n}}
}

// versionsAre returns a compare that holds if all keys in [from, to) have version n.
func versionsAre(from, to string, n int64) *pb.Compare {
	c := versionIs(from, n)
	c.RangeEnd = []byte(to)
	return c
}

// value returns a compare of the value of key with v.
func value(key string, is pb.Compare_CompareResult, v string) *pb.Compare {
	return &pb.Compare{
		Key:         []byte(key),
		Result:      is,
		Target:      pb.Compare_VALUE,
		TargetUnion: &pb.Compare_Value{Value: []byte(v)},
	}
}
