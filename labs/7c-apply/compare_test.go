package applying

import (
	"errors"
	"fmt"
	"runtime"
	"strings"
	"testing"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch06-storage/interval"
	"insideetcd/ch06-storage/mvcc"
	"insideetcd/ch07-server/apply"
	"insideetcd/labs/internal/explain"
)

// expectCompare checks whether the compare c holds.
func (m *member) expectCompare(rule string, want bool, c *pb.Compare) {
	operand := fmt.Sprint(c.GetVersion())
	if c.Target == pb.Compare_VALUE {
		operand = fmt.Sprintf("%q", c.GetValue())
	}
	label := explain.Sprintf(lang.Text{
		EN: "the compare %v(Key=%q, RangeEnd=%q) %v %s holds",
		ZH: "比較%v(Key=%q, RangeEnd=%q) %v %s成立",
	}, c.Target, c.Key, c.RangeEnd, c.Result, operand)
	explain.Expect(m, rule, label, want, m.succeeds(c))
}

// A transaction runs its Success branch if all of its compares hold or if it has none, and otherwise its Failure
// branch.
func TestComparesChooseABranch(t *testing.T) {
	m := newMember(t, "a") // a has the value "v" and version 1
	label := lang.Text{EN: "success without compares", ZH: "沒有任何比較時執行Success分支"}
	explain.Expect(m, ruleBranch, label, true, m.succeeds())
	m.expectCompare(ruleBranch, true, value("a", pb.Compare_EQUAL, "v"))

	label = lang.Text{EN: "version(a) = 1, = 2 and = 1", ZH: "version(a) = 1、= 2和= 1這三個比較都成立"}
	explain.Expect(m, ruleBranch, label, false, m.succeeds(versionIs("a", 1), versionIs("a", 2), versionIs("a", 1)))

	m.Tell(lang.Text{EN: `put e=""`, ZH: `執行put e=""`})
	m.apply(&pb.InternalRaftRequest{Put: &pb.PutRequest{Key: []byte("e")}})
	m.expectCompare(ruleMissing, true, value("e", pb.Compare_EQUAL, ""))

	// The first transaction puts a, which raises its version to 2. The second therefore fails the compare and puts b.
	for i := range int64(2) {
		m.Tell(lang.Text{EN: "if version(a) = 1 then put a else put b", ZH: "如果version(a) = 1，就put a，否則put b"})
		m.apply(txn(ops{put("a")}, ops{put("b")}, versionIs("a", 1)))
		label := lang.Text{EN: "versions of a and b", ZH: "a和b的version"}
		explain.Expect(m, ruleBranch, label, []int64{2, i}, []int64{m.version("a"), m.version("b")})
	}
}

// The numbers of a missing key are all 0, but no compare of its value holds. The same is true of an interval without
// keys. A key that cannot be read does not count as missing, so every compare on it fails.
func TestComparingAMissingKey(t *testing.T) {
	m := newMember(t, "a", "c")
	m.Tell(lang.Text{EN: "b does not exist", ZH: "b不存在"})
	m.compareMissing(ruleMissing, true)

	m.Tell(lang.Text{EN: "from here on every read fails", ZH: "從現在起，每次讀取都會出錯"})
	m.applier = apply.NewApplierV3(unreadable{m.kv}, nil, m.alarms, nil)
	m.compareMissing(ruleUnread, false)
}

// compareMissing tries every kind of compare on the missing key b, and on the empty interval [b, c).
func (m *member) compareMissing(rule string, readable bool) {
	for _, end := range []string{"", "c"} {
		for is := range pb.Compare_NOT_EQUAL + 1 { // EQUAL, GREATER, LESS and NOT_EQUAL
			check := func(holds bool, c *pb.Compare) {
				c.Key, c.RangeEnd, c.Result = []byte("b"), []byte(end), is
				m.expectCompare(rule, readable && holds, c)
			}
			check(is == pb.Compare_LESS || is == pb.Compare_NOT_EQUAL, versionIs("b", 1))
			check(false, value("b", is, "x"))

			// A compare without an operand compares with 0, or with the empty value.
			for target := range pb.Compare_LEASE + 1 { // VERSION, CREATE, MOD, VALUE and LEASE
				check(is == pb.Compare_EQUAL && target != pb.Compare_VALUE, &pb.Compare{Target: target})
			}
		}
	}
}

// unreadable is a store whose read transactions fail.
type unreadable struct{ mvcc.KV }

func (u unreadable) Read() mvcc.TxnRead { return failingRead{u.KV.Read()} }

type failingRead struct{ mvcc.TxnRead }

func (failingRead) Range(interval.Interval, mvcc.RangeOptions) (mvcc.RangeResult, error) {
	return mvcc.RangeResult{}, errors.New("the read has failed")
}

// A compare on an interval holds only if it holds for every key in the interval. The key d is put twice, so it is
// the only key whose version is not 1. The end "\x00" means that the interval has no upper bound.
func TestACompareChecksEveryKeyInItsInterval(t *testing.T) {
	m := newMember(t, "a", "b", "c", "d", "d", "e", "f")
	m.expectCompare(ruleEvery, true, versionsAre("a", "d", 1))
	m.expectCompare(ruleEvery, false, versionsAre("a", "e", 1))
	m.expectCompare(ruleEvery, false, versionsAre("d", "g", 1))
	m.expectCompare(ruleEvery, false, versionsAre("a", "\x00", 1))

	// "Not equal" must hold for every key too.
	c := versionsAre("a", "g", 2)
	c.Result = pb.Compare_NOT_EQUAL
	m.expectCompare(ruleEvery, false, c)

	// The interval begins with a key that does not exist, but none of its keys has an empty value.
	c = value("aa", pb.Compare_NOT_EQUAL, "")
	c.RangeEnd = []byte("g")
	m.expectCompare(ruleEvery, true, c)
}

// The compares of a nested transaction see the store as it was before the outer transaction began. The inner
// compares therefore still see version 1 of a, so c is put and b is not. That is so at any depth and in either
// branch, and the result of an inner compare does not affect the outer transaction.
func TestNestedTransactions(t *testing.T) {
	m := newMember(t, "a")
	m.Tell(lang.Text{
		EN: "T: { put a; { if version(a) = 2 then put b else put c }; " +
			"{ if version(a) = 1 then nothing else put b }; { if version(a) = 2 then put b } }",
		ZH: "T：｛put a；｛如果version(a) = 2，就put b，否則put c｝；" +
			"｛如果version(a) = 1，就什麼都不做，否則put b｝；｛如果version(a) = 2，就put b｝｝",
	})
	r := txn(ops{
		put("a"),
		nest(txn(ops{put("b")}, ops{put("c")}, versionIs("a", 2))),
		nest(txn(nil, ops{put("b")}, versionIs("a", 1))),
		nest(txn(ops{put("b")}, nil, versionIs("a", 2))),
	}, nil)

	m.Tell(lang.Text{
		EN: "T is wrapped 10 times in: if version(a) = 1 then { if version(a) = 9 then nothing else T }",
		ZH: "把T這樣包上10次：如果version(a) = 1，就｛如果version(a) = 9，就什麼都不做，否則執行T｝",
	})
	for range 10 {
		r = txn(nil, ops{nest(r)}, versionIs("a", 9))
		r = txn(ops{nest(r)}, nil, versionIs("a", 1))
	}

	outer := m.applyNested(r).Resp.(*pb.TxnResponse)
	label := lang.Text{EN: "versions of b and c", ZH: "b和c的version"}
	explain.Expect(m, ruleNested, label, "[0 1]", []int64{m.version("b"), m.version("c")})
	inner := outer.Responses[0].GetResponseTxn()
	label = lang.Text{EN: "succeeded in the two outermost transactions", ZH: "最外面兩層交易的succeeded"}
	explain.Expect(m, ruleNested, label, "[true false]", []bool{outer.Succeeded, inner.Succeeded})

	// The applier checks an operation before executing it only if its element of nested is nil.
	m.Tell(lang.Text{
		EN: "a branch has a nested transaction, and then a put that keeps the value of the missing key x",
		ZH: "一個分支中先是一個巢狀交易，然後是一個put，它要沿用x的值，但x不存在",
	})
	invalid := put("x")
	invalid.GetRequestPut().IgnoreValue = true
	r = txn(ops{nest(txn(nil, nil)), invalid}, nil)
	explain.Expect(m, ruleNested, "Err", apply.ErrKeyNotFound, m.applyNested(r).Err)
}

// applyNested applies r. It explains the panics that result if the elements of nested do not match the operations.
func (m *member) applyNested(r *pb.InternalRaftRequest) apply.Result {
	defer func() {
		found := recover()
		if _, ok := found.(runtime.Error); ok || strings.HasPrefix(fmt.Sprint(found), "apply:") {
			explain.Expect(m, ruleNested, "panic", nil, found)
		} else if found != nil {
			panic(found)
		}
	}()
	return m.apply(r)
}
