package applying

import (
	"errors"
	"testing"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch06-storage/interval"
	"insideetcd/ch06-storage/mvcc"
	"insideetcd/ch07-server/apply"
	"insideetcd/labs/explain"
)

func TestComparesChooseABranch(t *testing.T) {
	m := newMember(t, "a")
	explain.Expect(m, ruleBranch, "success without compares", true, m.succeeds())
	explain.Expect(m, ruleBranch, "value(a) = v", true, m.succeeds(value("a", pb.Compare_EQUAL, "v")))
	explain.Expect(m, ruleBranch, "version(a) = 1 and version(a) = 2", false, m.succeeds(versionIs("a", 1), versionIs("a", 2)))
	for i := range int64(2) {
		m.Tell("if version(a) = 1 then put a else put b")
		m.apply(txn(ops{put("a")}, ops{put("b")}, versionIs("a", 1)))
		explain.Expect(m, ruleBranch, "versions of a and b", []int64{2, i}, []int64{m.version("a"), m.version("b")})
	}
}

func TestAMissingKey(t *testing.T) {
	m := newMember(t, "a")
	m.Tell("b does not exist")
	explain.Expect(m, ruleMissing, "version(b) = 0", true, m.succeeds(versionIs("b", 0)))
	explain.Expect(m, ruleMissing, "version(b) = 1", false, m.succeeds(versionIs("b", 1)))
	explain.Expect(m, ruleMissing, `the compare value(b) = "" holds`, false, m.succeeds(value("b", pb.Compare_EQUAL, "")))
	explain.Expect(m, ruleMissing, `the compare value(b) != "x" holds`, false, m.succeeds(value("b", pb.Compare_NOT_EQUAL, "x")))

	m.Tell("from here on every read fails")
	m.applier = apply.NewApplierV3(unreadable{m.kv}, nil, m.alarms, nil)
	explain.Expect(m, ruleUnread, "version(b) = 0", false, m.succeeds(versionIs("b", 0)))
}

// unreadable is a store whose read transactions fail.
type unreadable struct{ mvcc.KV }

func (u unreadable) Read() mvcc.TxnRead { return failingRead{u.KV.Read()} }

type failingRead struct{ mvcc.TxnRead }

func (failingRead) Range(interval.Interval, mvcc.RangeOptions) (mvcc.RangeResult, error) {
	return mvcc.RangeResult{}, errors.New("the read has failed")
}

func TestEveryKeyOfAnInterval(t *testing.T) {
	m := newMember(t, "a", "b", "c", "c", "d")
	explain.Expect(m, ruleEvery, "versions in [a, c) = 1", true, m.succeeds(versionsAre("a", "c", 1)))
	explain.Expect(m, ruleEvery, "versions in [a, e) = 1", false, m.succeeds(versionsAre("a", "e", 1)))
}

func TestNestedTransactions(t *testing.T) {
	m := newMember(t, "a")
	m.Tell("if version(a) = 9 else { put a; { if version(a) = 2 then put b else put c } }")
	inner := nest(txn(ops{put("b")}, ops{put("c")}, versionIs("a", 2)))
	m.apply(txn(nil, ops{put("a"), nest(txn(ops{inner}, nil))}, versionIs("a", 9)))
	explain.Expect(m, ruleNested, "versions of b and c", []int64{0, 1}, []int64{m.version("b"), m.version("c")})
}
