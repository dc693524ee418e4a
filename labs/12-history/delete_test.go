package history

import (
	"testing"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
)

// Task 1.2.3: deleting keys.

func TestADeleteIsAChange(t *testing.T) {
	s := example(t)
	s.delete("b", "")
	expect(s, ruleDelete, "revision", 6, s.Rev())
	s.delete("a", "c")
	expect(s, ruleDelete, "new changes", "7 DELETE a", changes((*s.history())[6:]))

	s = example(t)
	s.delete("a", "z")
	expect(s, ruleDelete, "keys", "none", s.read(0))
	expect(s, ruleOneRevision, "new changes", "7 DELETE a, 7 DELETE c", changes((*s.history())[6:]))
}

func TestTheResponseToADelete(t *testing.T) {
	s := example(t)
	r := s.delete("a", "z")
	expect(s, ruleResponse, "revision in the header", 7, r.GetHeader().GetRevision())
	expect(s, ruleResponse, "Deleted", 2, r.Deleted)
	expect(s, ruleResponse, "PrevKvs", "none", show(r.PrevKvs...))
	expect(s, ruleResponse, "revision in the header", 7, s.delete("a", "z").GetHeader().GetRevision())

	s = example(t)
	keys := s.read(0)
	request := &pb.DeleteRangeRequest{Key: []byte("a"), RangeEnd: []byte("z"), PrevKv: true}
	r = s.do(request, "delete [a, z), with PrevKv").(*pb.DeleteRangeResponse)
	expect(s, ruleResponse, "PrevKvs", keys, show(r.PrevKvs...))
	past := s.Timeline()
	s.Tell("the client overwrites the bytes of the response")
	clear(r.PrevKvs[0].Value)
	s.expectHistory(past)
}
