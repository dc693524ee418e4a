package apply

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch06-storage/interval"
	"insideetcd/ch06-storage/mvcc"
)

// hookedKV calls the test's hooks at the moments when a crash would matter. It can also make an operation
// in a transaction panic.
type hookedKV struct {
	mvcc.KV
	afterEnd      func()
	beforeCompact func()
	panicIn       int // the operation that panics, counted from 1; 0 for none
	ops           int
}

type hookedTxn struct {
	mvcc.TxnWrite
	kv *hookedKV
}

func (k *hookedKV) Write() mvcc.TxnWrite { return &hookedTxn{k.KV.Write(), k} }

func (k *hookedKV) Compact(rev int64) (<-chan struct{}, error) {
	if k.beforeCompact != nil {
		k.beforeCompact()
	}
	return k.KV.Compact(rev)
}

// count is called after each operation, so that a panic leaves as much as possible to roll back.
func (k *hookedKV) count() {
	k.ops++
	if k.ops == k.panicIn {
		panic(fmt.Sprintf("injected in operation %d", k.ops))
	}
}

func (t *hookedTxn) Put(key, value []byte, lease int64) int64 {
	rev := t.TxnWrite.Put(key, value, lease)
	t.kv.count()
	return rev
}

func (t *hookedTxn) DeleteRange(iv interval.Interval) (n, rev int64) {
	n, rev = t.TxnWrite.DeleteRange(iv)
	t.kv.count()
	return n, rev
}

func (t *hookedTxn) End() {
	t.TxnWrite.End()
	if t.kv.afterEnd != nil {
		t.kv.afterEnd()
	}
}

// newHookedKV returns a member with a hookedKV.
func newHookedKV(t *testing.T) (*member, *hookedKV) {
	m := newMember(t)
	kv := &hookedKV{KV: m.kv}
	m.a = NewApplierV3(kv, m.lessor, m.alarms, m.authStore)
	return m, kv
}

// changes lists the requests that change keys. Each runs in one store transaction, and ops is the number of
// operations that it performs.
var changes = []struct {
	name string
	ops  int
	r    *pb.InternalRaftRequest
}{
	{"put", 1, &pb.InternalRaftRequest{Put: kvPut("k", "changed")}},
	{"delete", 1, &pb.InternalRaftRequest{
		DeleteRange: &pb.DeleteRangeRequest{Key: []byte("k"), RangeEnd: []byte{0}, PrevKv: true},
	}},
	{"transaction", 4, &pb.InternalRaftRequest{Txn: &pb.TxnRequest{Success: []*pb.RequestOp{
		opPut(kvPut("k", "changed")),
		opDelete("other"),
		opTxn(&pb.TxnRequest{Success: []*pb.RequestOp{opPut(kvPut("new", "v")), opDelete("k")}}),
	}}}},
}

// A put, a delete or a Txn request runs in one store transaction, which can be committed to disk as soon as it has
// ended. By then, the consistent index must already be the index of the request's Raft entry. Otherwise the entry
// would be applied a second time after a crash (row S1 in final/test/REGRESSIONS.md).
func TestRegression_S1_AChangeCarriesItsConsistentIndex(t *testing.T) {
	for _, change := range changes {
		t.Run(change.name, func(t *testing.T) {
			m, kv := newHookedKV(t)
			m.put("k", "v")
			m.put("other", "v")
			ends := 0
			kv.afterEnd = func() {
				ends++
				require.Equal(t, m.index, m.kv.ConsistentIndex(), "a crash here applies the entry twice")
			}
			require.NoError(t, m.apply(change.r).Err)
			require.NotZero(t, ends, "the change must end a transaction")
		})
	}
}

// The consistent index must not advance before the store has been compacted. Otherwise, after a crash between the
// two steps, the member would skip the compaction's entry as already applied.
func TestACompactionIsOnDiskBeforeItsConsistentIndex(t *testing.T) {
	m, kv := newHookedKV(t)
	m.put("k", "v")
	m.put("k", "v2")
	before := m.kv.ConsistentIndex()
	kv.beforeCompact = func() { require.Equal(t, before, m.kv.ConsistentIndex(), "a crash here loses the compaction") }
	require.NoError(t, m.apply(&pb.InternalRaftRequest{Compaction: &pb.CompactionRequest{Revision: 2}}).Err)
	require.EqualValues(t, 2, m.kv.FirstRev())
}

// The test makes each put or delete within a request panic in turn. The panic must roll back the whole request and
// release all locks, so that a later put succeeds (row S11 in final/test/REGRESSIONS.md).
func TestRegression_S11_APanicLeavesNothingOfTheChange(t *testing.T) {
	for _, change := range changes {
		for op := 1; op <= change.ops; op++ {
			t.Run(fmt.Sprintf("%s/operation %d of %d", change.name, op, change.ops), func(t *testing.T) {
				m, kv := newHookedKV(t)
				m.put("k", "v")
				m.put("other", "v")
				hash, rev, _, err := m.kv.HashByRev(0)
				require.NoError(t, err)
				index := m.kv.ConsistentIndex()

				kv.ops, kv.panicIn = 0, op
				require.PanicsWithValue(t, fmt.Sprintf("injected in operation %d", op), func() { m.apply(change.r) })

				hashAfter, revAfter, _, err := m.kv.HashByRev(0)
				require.NoError(t, err)
				require.Equal(t, rev, revAfter)
				require.Equal(t, hash, hashAfter)
				require.Equal(t, index, m.kv.ConsistentIndex())
				require.Equal(t, "v", m.value("k"))
				require.Equal(t, "v", m.value("other"))

				kv.panicIn = 0
				require.EqualValues(t, rev+1, m.put("k", "next").Header.Revision, "the store still works")
			})
		}
	}
}

// A put that keeps the value of a missing key is refused after its store transaction has begun. That transaction
// must be rolled back, so that the revision stays at 2, the consistent index is unchanged, and the next put works.
func TestARefusedPutChangesNothing(t *testing.T) {
	m, _ := newHookedKV(t)
	m.put("k", "v")
	index := m.kv.ConsistentIndex()
	res := m.apply(&pb.InternalRaftRequest{Put: &pb.PutRequest{Key: []byte("none"), IgnoreValue: true}})
	require.ErrorIs(t, res.Err, ErrKeyNotFound)
	require.Nil(t, res.Resp)
	require.EqualValues(t, 2, m.kv.Rev())
	require.Equal(t, index, m.kv.ConsistentIndex(), "the caller advances the index after Apply has returned")
	require.EqualValues(t, 3, m.put("k", "next").Header.Revision)
}
