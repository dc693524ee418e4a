package history

import (
	"fmt"
	"strings"
	"testing"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch01-intro/api/mvccpb"
	"insideetcd/ch01-intro/support/lang"
)

// Task 1A.2: writing a key.

// A generation is the life of a key from its creation to its deletion. The example store is at revision 6. In it, a
// was created at revision 2 and has version 3, b has been deleted, and d has never existed. Neither a compaction
// nor an empty value ends a generation.
func TestAPutBeginsOrContinuesAGeneration(t *testing.T) {
	s := example(t)
	s.compact(6)
	for _, c := range []struct{ key, value, want string }{
		{"d", "x", "d=x (create 7, mod 7, version 1)"},
		{"a", "z", "a=z (create 2, mod 8, version 4)"},
		{"b", "", "b= (create 9, mod 9, version 1)"},
		{"b", "y", "b=y (create 9, mod 10, version 2)"},
	} {
		s.put(c.key, c.value)
		expect(s, ruleGeneration, c.key, c.want, show(s.get(c.key)))
	}
}

// The store is at revision 6. A transaction creates d, overwrites a and creates b, all at revision 7.
func TestThePutsOfATransactionHaveOneRevision(t *testing.T) {
	s := example(t)
	txn := &pb.TxnRequest{Success: []*pb.RequestOp{putOp("d", "x"), putOp("a", "y"), putOp("b", "z")}}
	r := s.do(txn, lang.Text{EN: "txn: put d = x, put a = y, put b = z", ZH: "交易：寫入d = x，寫入a = y，寫入b = z"})

	expect(s, ruleOneRevision, labelNewChanges, "7 PUT d, 7 PUT a, 7 PUT b", changes((*s.history())[6:]))
	expect(s, ruleOneRevision, "b", "b=z (create 7, mod 7, version 1)", show(s.get("b")))
	for _, op := range r.(*pb.TxnResponse).Responses {
		expect(s, ruleResponse, labelHeaderRevision, 7, op.GetResponsePut().GetHeader().GetRevision())
	}
}

// The history must not share memory with a request or a response, whether the key is new or not, and whatever the
// put keeps. The test clears the bytes of both, and expects the history to be as before, plus the new put.
func TestAPutDoesNotChangeThePast(t *testing.T) {
	for _, r := range []*pb.PutRequest{
		{Key: []byte("a"), Value: []byte("v")},
		{Key: []byte("a"), Value: []byte("v"), IgnoreLease: true},
		{Key: []byte("b"), Value: []byte("v")},
		{Key: []byte("a"), IgnoreValue: true},
	} {
		s := example(t)
		past := s.Timeline()
		r.PrevKv = true
		want := show(s.get(string(r.Key)))
		previous := s.putWith(r).PrevKv
		expect(s, ruleResponse, "PrevKv", want, show(previous))
		_, added, _ := strings.Cut(s.Timeline(), "delete b\n")

		s.overwrite(&mvccpb.KeyValue{Key: r.Key, Value: r.Value}, previous)
		s.expectHistory(past + added)
	}
}

// putWith executes a put that has options, and shows them all in the test's story.
func (s *store) putWith(r *pb.PutRequest) *pb.PutResponse {
	s.T.Helper()
	return s.do(r, lang.Text{EN: "put {%v}", ZH: "寫入{%v}"}, r).(*pb.PutResponse)
}

// overwrite clears the bytes of the keys and values, as a client may do when it reuses its buffers.
func (s *store) overwrite(kvs ...*mvccpb.KeyValue) {
	s.T.Helper()
	s.Tell(lang.Text{
		EN: "the client overwrites the bytes of the keys and values that it has sent or received",
		ZH: "客戶端改寫了自己發出或收到的鍵和值中的位元組",
	})
	for _, kv := range kvs {
		clear(kv.GetKey())
		clear(kv.GetValue())
	}
}

// expectHistory checks the store's whole history. Bytes that a test has cleared are shown as "?".
func (s *store) expectHistory(want string) {
	s.T.Helper()
	got := strings.ReplaceAll(s.Timeline(), "\x00", "?")
	expect(s, rulePast, lang.Text{EN: "history", ZH: "歷史"}, "\n"+want, "\n"+got)
}

// A response has a PrevKv only if the request asks for it and the key exists. The store is at revision 7, in which b
// was created with lease 9. The key e does not exist.
func TestAPutReportsItsRevisionAndPrevKv(t *testing.T) {
	for _, c := range []struct {
		request *pb.PutRequest
		want    string
	}{
		{&pb.PutRequest{Key: []byte("a")}, "none"},
		{&pb.PutRequest{Key: []byte("a"), IgnoreValue: true, IgnoreLease: true}, "none"},
		{&pb.PutRequest{Key: []byte("a"), PrevKv: true}, "a=z (create 2, mod 5, version 3)"},
		{&pb.PutRequest{Key: []byte("b"), PrevKv: true}, "b= (create 7, mod 7, version 1) lease 9"},
		{&pb.PutRequest{Key: []byte("e"), PrevKv: true}, "none"},
	} {
		s := longer(t)
		r := s.putWith(c.request)
		expect(s, ruleResponse, labelHeaderRevision, 8, r.GetHeader().GetRevision())
		expect(s, ruleResponse, "PrevKv", c.want, show(r.PrevKv))
	}
}

// The test writes the same key again and again. Unless a put says to keep the value or the lease, it replaces them,
// even with an empty value or with no lease. Every put counts as a new version, whatever it keeps.
func TestAPutCanKeepValueOrLease(t *testing.T) {
	s := start(t)
	for _, id := range []int64{8, 9} {
		s.do(&pb.LeaseGrantRequest{ID: id}, lang.Text{EN: "grant lease %d", ZH: "申請租約%d"}, id)
	}

	for i, c := range []struct {
		request *pb.PutRequest
		want    string
	}{
		{&pb.PutRequest{Value: []byte("z"), Lease: 8}, `value "z", lease 8`},
		{&pb.PutRequest{IgnoreValue: true, Lease: 9}, `value "z", lease 9`},
		{&pb.PutRequest{Value: []byte("v"), IgnoreLease: true}, `value "v", lease 9`},
		{&pb.PutRequest{IgnoreValue: true, IgnoreLease: true}, `value "v", lease 9`},
		{&pb.PutRequest{IgnoreValue: true}, `value "v", lease 0`},
		{&pb.PutRequest{Lease: 8}, `value "", lease 8`},
		{&pb.PutRequest{Value: []byte("w"), Lease: 9}, `value "w", lease 9`},
		{&pb.PutRequest{IgnoreLease: true}, `value "", lease 9`},
		{&pb.PutRequest{Value: []byte("x")}, `value "x", lease 0`},
	} {
		c.request.Key = []byte("a")
		s.putWith(c.request)
		a := s.get("a")
		expect(s, ruleKeep, "a", c.want, fmt.Sprintf("value %q, lease %d", a.GetValue(), a.GetLease()))
		expect(s, ruleGeneration, "version", i+1, a.GetVersion())
	}
}
