package history

import (
	"fmt"
	"strings"
	"testing"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch01-intro/support/lang"
)

// Task 1A.2: writing a key.

// A generation is the life of a key from its creation to its deletion. The example store is at revision 6. In it, a
// was created at revision 2 and has version 3, b has been deleted, and d has never existed.
func TestAPutBeginsOrContinuesAGeneration(t *testing.T) {
	s := example(t)
	s.put("d", "x")
	expect(s, ruleGeneration, lang.Text{EN: "a new key", ZH: "新的鍵"},
		"d=x (create 7, mod 7, version 1)", show(s.get("d")))

	s.put("a", "z")
	expect(s, ruleGeneration, lang.Text{EN: "an existing key", ZH: "已存在的鍵"},
		"a=z (create 2, mod 8, version 4)", show(s.get("a")))

	s.put("b", "y")
	expect(s, ruleGeneration, lang.Text{EN: "a key that was deleted", ZH: "刪除後重建的鍵"},
		"b=y (create 9, mod 9, version 1)", show(s.get("b")))
}

func TestThePutsOfATransactionHaveOneRevision(t *testing.T) {
	s := start(t)
	txn := &pb.TxnRequest{Success: []*pb.RequestOp{putOp("a", "x"), putOp("b", "y")}}
	s.do(txn, lang.Text{EN: "txn: put a = x, put b = y", ZH: "交易：寫入a = x，寫入b = y"})

	want := "a=x (create 2, mod 2, version 1), b=y (create 2, mod 2, version 1)"
	expect(s, ruleOneRevision, lang.Text{EN: "keys", ZH: "所有的鍵"}, want, s.read(0))
}

// The history must not share memory with a request or a response. The test clears the bytes of both, and expects
// the history to be as before, plus the new put.
func TestAPutDoesNotChangeThePast(t *testing.T) {
	s := example(t)
	past := s.Timeline()
	r := &pb.PutRequest{Key: []byte("a"), Value: []byte("v"), PrevKv: true}
	what := lang.Text{EN: "put a = v, with PrevKv", ZH: "寫入a = v，PrevKv為true"}
	previous := s.do(r, what).(*pb.PutResponse).PrevKv

	s.Tell(lang.Text{EN: "the client overwrites the bytes of its request and of the response", ZH: "客戶端改寫了請求和回應中的位元組"})
	clear(r.Key)
	clear(r.Value)
	clear(previous.GetValue())
	s.expectHistory(past + "7.0  put    a = v      create 2, mod 7, version 4\n")
}

// expectHistory checks the store's whole history. Bytes that a test has cleared are shown as "?".
func (s *store) expectHistory(want string) {
	s.T.Helper()
	got := strings.ReplaceAll(s.Timeline(), "\x00", "?")
	expect(s, rulePast, lang.Text{EN: "history", ZH: "歷史"}, "\n"+want, "\n"+got)
}

// A response has a PrevKv only if the request asks for it and the key exists. The key b has been deleted.
func TestAPutReportsItsRevisionAndPrevKv(t *testing.T) {
	s := example(t)
	r := s.put("a", "v")
	expect(s, ruleResponse, labelHeaderRevision, 7, r.GetHeader().GetRevision())
	expect(s, ruleResponse, "PrevKv", "none", show(r.PrevKv))

	request := &pb.PutRequest{Key: []byte("a"), PrevKv: true}
	r = s.do(request, lang.Text{EN: "put a, with PrevKv", ZH: "寫入a，PrevKv為true"}).(*pb.PutResponse)
	expect(s, ruleResponse, "PrevKv", "a=v (create 2, mod 7, version 4)", show(r.PrevKv))

	request = &pb.PutRequest{Key: []byte("b"), PrevKv: true}
	r = s.do(request, lang.Text{EN: "put b, with PrevKv", ZH: "寫入b，PrevKv為true"}).(*pb.PutResponse)
	expect(s, ruleResponse, "PrevKv", "none", show(r.PrevKv))
}

// In the example store, a has the value z and no lease. The last two puts set neither IgnoreValue nor IgnoreLease,
// so they drop the lease and replace the value, even with an empty one.
func TestAPutCanKeepValueOrLease(t *testing.T) {
	s := example(t)
	state := func() string {
		return fmt.Sprintf("value %q, lease %d", s.get("a").GetValue(), s.get("a").GetLease())
	}
	s.do(&pb.LeaseGrantRequest{ID: 9}, lang.Text{EN: "grant lease 9", ZH: "申請租約9"})

	keepValue := &pb.PutRequest{Key: []byte("a"), Lease: 9, IgnoreValue: true}
	s.do(keepValue, lang.Text{EN: "put a, with lease 9 and IgnoreValue", ZH: "寫入a，帶上租約9，IgnoreValue為true"})
	expect(s, ruleKeep, "a", `value "z", lease 9`, state())

	keepLease := &pb.PutRequest{Key: []byte("a"), Value: []byte("v"), IgnoreLease: true}
	s.do(keepLease, lang.Text{EN: "put a = v, with IgnoreLease", ZH: "寫入a = v，IgnoreLease為true"})
	expect(s, ruleKeep, "a", `value "v", lease 9`, state())

	keepBoth := &pb.PutRequest{Key: []byte("a"), IgnoreValue: true, IgnoreLease: true}
	s.do(keepBoth, lang.Text{EN: "put a, with IgnoreValue and IgnoreLease", ZH: "寫入a，IgnoreValue和IgnoreLease都為true"})
	expect(s, ruleKeep, "a", `value "v", lease 9`, state())

	s.put("a", "w")
	expect(s, ruleKeep, "a", `value "w", lease 0`, state())

	s.put("a", "")
	expect(s, ruleKeep, "a", `value "", lease 0`, state())
}
