package history

import (
	"testing"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch01-intro/api/mvccpb"
	"insideetcd/ch01-intro/support/lang"
)

// Task 1A.3: deleting keys.

// A delete that finds no key adds no revision. Any other delete adds exactly one, however many keys it removes. The
// example store is at revision 6, with the keys a and c. Its history has six changes, so the new ones are those from
// index 6 on.
func TestADeleteAddsOneRevision(t *testing.T) {
	s := example(t)
	s.delete("b", "")
	expect(s, ruleDelete, "revision", 6, s.Rev())

	s.delete("a", "z")
	expect(s, ruleDelete, lang.Text{EN: "keys", ZH: "所有的鍵"}, "none", s.read(0))
	expect(s, ruleOneRevision, labelNewChanges, "7 DELETE a, 7 DELETE c", changes((*s.history())[6:]))

	// Each delete of a transaction sees what the earlier ones have removed, and they all share one revision. In this
	// store, which has eight changes, b was created after c. The end "\x00" means that the interval has no end.
	s = longer(t)
	s.compact(6)
	txn := &pb.TxnRequest{Success: []*pb.RequestOp{deleteOp("a", ""), deleteOp("a", "\x00"), deleteOp("b", "")}}
	r := s.do(txn, lang.Text{
		EN: `txn: delete a, delete all keys from a on (RangeEnd is "\x00"), delete b`,
		ZH: `交易：刪除a，刪除從a起的所有鍵（RangeEnd是"\x00"），刪除b`,
	})
	expect(s, ruleDelete, labelNewChanges,
		"8 DELETE a, 8 DELETE b, 8 DELETE c, 8 DELETE d", changes((*s.history())[8:]))
	for _, op := range r.(*pb.TxnResponse).Responses {
		expect(s, ruleResponse, labelHeaderRevision, 8, op.GetResponseDeleteRange().GetHeader().GetRevision())
	}
}

// deleteOp returns a delete for use in a transaction.
func deleteOp(key, end string) *pb.RequestOp {
	r := &pb.DeleteRangeRequest{Key: []byte(key), RangeEnd: []byte(end)}
	return &pb.RequestOp{Request: &pb.RequestOp_RequestDeleteRange{RequestDeleteRange: r}}
}

// The response to a delete has the store's revision and the number of deleted keys. The deleted pairs are returned
// only on request. The history must share no memory with them, or with the request. The store is at revision 7, with
// the keys a, b, c and d.
func TestADeleteReportsWhatItDeleted(t *testing.T) {
	for _, c := range []struct {
		key, end          string
		revision, deleted int
		pairs             string
	}{
		{"a", "c", 8, 2, "a=z (create 2, mod 5, version 3), b= (create 7, mod 7, version 1) lease 9"},
		{"c", "", 8, 1, "c=x (create 4, mod 4, version 1)"},
		{"e", "", 7, 0, "none"},
	} {
		for _, want := range []string{"none", c.pairs} {
			s := longer(t)
			request := &pb.DeleteRangeRequest{Key: []byte(c.key), RangeEnd: []byte(c.end), PrevKv: want != "none"}
			r := s.do(request, lang.Text{EN: "delete {%v}", ZH: "刪除{%v}"}, request).(*pb.DeleteRangeResponse)
			expect(s, ruleResponse, labelHeaderRevision, c.revision, r.GetHeader().GetRevision())
			expect(s, ruleResponse, "Deleted", c.deleted, r.Deleted)
			expect(s, ruleResponse, "PrevKvs", want, show(r.PrevKvs...))

			past := s.Timeline()
			s.overwrite(append(r.PrevKvs, &mvccpb.KeyValue{Key: request.Key})...)
			s.expectHistory(past)
		}
	}
}
