package history

import (
	"testing"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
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

	s.delete("a", "c")
	expect(s, ruleDelete, lang.Text{EN: "new changes", ZH: "新追加的變更"}, "7 DELETE a", changes((*s.history())[6:]))

	s = example(t)
	s.delete("a", "z")
	expect(s, ruleDelete, lang.Text{EN: "keys", ZH: "所有的鍵"}, "none", s.read(0))
	expect(s, ruleOneRevision, lang.Text{EN: "new changes", ZH: "新追加的變更"},
		"7 DELETE a, 7 DELETE c", changes((*s.history())[6:]))
}

// The response to a delete has the store's revision and the number of deleted keys. The example store is at
// revision 6, with the keys a and c. The first delete removes both. The second finds nothing to remove, so the
// revision stays 7.
func TestADeleteReportsWhatItDeleted(t *testing.T) {
	s := example(t)
	r := s.delete("a", "z")
	expect(s, ruleResponse, labelHeaderRevision, 7, r.GetHeader().GetRevision())
	expect(s, ruleResponse, "Deleted", 2, r.Deleted)
	expect(s, ruleResponse, "PrevKvs", "none", show(r.PrevKvs...))

	expect(s, ruleResponse, labelHeaderRevision, 7, s.delete("a", "z").GetHeader().GetRevision())

	// The deleted pairs are returned only on request, and must not share memory with the history.
	s = example(t)
	keys := s.read(0)
	request := &pb.DeleteRangeRequest{Key: []byte("a"), RangeEnd: []byte("z"), PrevKv: true}
	what := lang.Text{EN: "delete [a, z), with PrevKv", ZH: "刪除[a, z)，PrevKv為true"}
	r = s.do(request, what).(*pb.DeleteRangeResponse)
	expect(s, ruleResponse, "PrevKvs", keys, show(r.PrevKvs...))

	past := s.Timeline()
	s.Tell(lang.Text{EN: "the client overwrites the bytes of the response", ZH: "客戶端改寫了回應中的位元組"})
	clear(r.PrevKvs[0].Value)
	s.expectHistory(past)
}
