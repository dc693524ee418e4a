package applying

import (
	"errors"
	"testing"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch06-storage/interval"
	"insideetcd/ch06-storage/mvcc"
	"insideetcd/ch07-server/apply"
	"insideetcd/labs/internal/explain"
)

// A transaction runs its Success branch if all of its compares hold or if it has none, and otherwise its Failure
// branch.
func TestComparesChooseABranch(t *testing.T) {
	m := newMember(t, "a") // a has the value "v" and version 1
	label := lang.Text{EN: "success without compares", ZH: "沒有任何比較時執行Success分支"}
	explain.Expect(m, ruleBranch, label, true, m.succeeds())

	label = lang.Text{EN: "value(a) = v", ZH: "比較value(a) = v成立"}
	explain.Expect(m, ruleBranch, label, true, m.succeeds(value("a", pb.Compare_EQUAL, "v")))

	label = lang.Text{EN: "version(a) = 1 and version(a) = 2", ZH: "比較version(a) = 1和version(a) = 2都成立"}
	explain.Expect(m, ruleBranch, label, false, m.succeeds(versionIs("a", 1), versionIs("a", 2)))

	// The first transaction puts a, which raises its version to 2. The second therefore fails the compare and puts b.
	for i := range int64(2) {
		m.Tell(lang.Text{EN: "if version(a) = 1 then put a else put b", ZH: "如果version(a) = 1，就put a，否則put b"})
		m.apply(txn(ops{put("a")}, ops{put("b")}, versionIs("a", 1)))
		label := lang.Text{EN: "versions of a and b", ZH: "a和b的version"}
		explain.Expect(m, ruleBranch, label, []int64{2, i}, []int64{m.version("a"), m.version("b")})
	}
}

// A missing key has version 0, but no compare of its value holds. A key that cannot be read does not count as
// missing, so even the compare with version 0 fails.
func TestComparingAMissingKey(t *testing.T) {
	m := newMember(t, "a")
	m.Tell(lang.Text{EN: "b does not exist", ZH: "b不存在"})

	label := lang.Text{EN: "version(b) = 0", ZH: "比較version(b) = 0成立"}
	explain.Expect(m, ruleMissing, label, true, m.succeeds(versionIs("b", 0)))

	label = lang.Text{EN: "version(b) = 1", ZH: "比較version(b) = 1成立"}
	explain.Expect(m, ruleMissing, label, false, m.succeeds(versionIs("b", 1)))

	label = lang.Text{EN: `the compare value(b) = "" holds`, ZH: `比較value(b) = ""成立`}
	explain.Expect(m, ruleMissing, label, false, m.succeeds(value("b", pb.Compare_EQUAL, "")))

	label = lang.Text{EN: `the compare value(b) != "x" holds`, ZH: `比較value(b) != "x"成立`}
	explain.Expect(m, ruleMissing, label, false, m.succeeds(value("b", pb.Compare_NOT_EQUAL, "x")))

	m.Tell(lang.Text{EN: "from here on every read fails", ZH: "從現在起，每次讀取都會出錯"})
	m.applier = apply.NewApplierV3(unreadable{m.kv}, nil, m.alarms, nil)
	label = lang.Text{EN: "version(b) = 0", ZH: "比較version(b) = 0成立"}
	explain.Expect(m, ruleUnread, label, false, m.succeeds(versionIs("b", 0)))
}

// unreadable is a store whose read transactions fail.
type unreadable struct{ mvcc.KV }

func (u unreadable) Read() mvcc.TxnRead { return failingRead{u.KV.Read()} }

type failingRead struct{ mvcc.TxnRead }

func (failingRead) Range(interval.Interval, mvcc.RangeOptions) (mvcc.RangeResult, error) {
	return mvcc.RangeResult{}, errors.New("the read has failed")
}

// A compare on an interval holds only if it holds for every key in the interval. The key c is put twice, so it is
// the only key whose version is not 1.
func TestACompareChecksEveryKeyInItsInterval(t *testing.T) {
	m := newMember(t, "a", "b", "c", "c", "d")
	label := lang.Text{EN: "versions in [a, c) = 1", ZH: "比較「區間[a, c)中所有鍵的version都是1」成立"}
	explain.Expect(m, ruleEvery, label, true, m.succeeds(versionsAre("a", "c", 1)))

	label = lang.Text{EN: "versions in [a, e) = 1", ZH: "比較「區間[a, e)中所有鍵的version都是1」成立"}
	explain.Expect(m, ruleEvery, label, false, m.succeeds(versionsAre("a", "e", 1)))
}

// The compares of a nested transaction see the store as it was before the outer transaction began. The inner compare
// therefore still sees version 1 of a and fails, so c is put and b is not.
func TestNestedTransactions(t *testing.T) {
	m := newMember(t, "a")
	m.Tell(lang.Text{
		EN: "if version(a) = 9 then nothing else { put a; { if version(a) = 2 then put b else put c } }",
		ZH: "如果version(a) = 9，就什麼都不做，否則｛put a；｛如果version(a) = 2，就put b，否則put c｝｝",
	})
	inner := nest(txn(ops{put("b")}, ops{put("c")}, versionIs("a", 2)))
	m.apply(txn(nil, ops{put("a"), nest(txn(ops{inner}, nil))}, versionIs("a", 9)))
	label := lang.Text{EN: "versions of b and c", ZH: "b和c的version"}
	explain.Expect(m, ruleNested, label, []int64{0, 1}, []int64{m.version("b"), m.version("c")})
}
