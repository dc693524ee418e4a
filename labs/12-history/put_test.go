package history

import (
	"fmt"
	"strings"
	"testing"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
)

// Task 1.2.2: writing a key.

func TestAPutBeginsOrContinuesAGeneration(t *testing.T) {
	s := example(t)
	s.put("d", "x")
	expect(s, ruleGeneration, "a new key", "d=x (create 7, mod 7, version 1)", show(s.get("d")))
	s.put("a", "z")
	expect(s, ruleGeneration, "an existing key", "a=z (create 2, mod 8, version 4)", show(s.get("a")))
	s.put("b", "y")
	expect(s, ruleGeneration, "a key that was deleted", "b=y (create 9, mod 9, version 1)", show(s.get("b")))
}

func TestThePutsOfATransactionHaveOneRevision(t *testing.T) {
	s := start(t)
	s.do(&pb.TxnRequest{Success: []*pb.RequestOp{putOp("a", "x"), putOp("b", "y")}}, "txn: put a = x, put b = y")
	expect(s, ruleOneRevision, "keys", "a=x (create 2, mod 2, version 1), b=y (create 2, mod 2, version 1)", s.read(0))
}

func TestAPutDoesNotChangeThePast(t *testing.T) {
	s := example(t)
	past := s.Timeline()
	r := &pb.PutRequest{Key: []byte("a"), Value: []byte("v"), PrevKv: true}
	previous := s.do(r, "put a = v, with PrevKv").(*pb.PutResponse).PrevKv
	s.Tell("the client overwrites the bytes of its request and of the response")
	clear(r.Key)
	clear(r.Value)
	clear(previous.GetValue())
	s.expectHistory(past + "7.0  put    a = v      create 2, mod 7, version 4\n")
}

func (s *store) expectHistory(want string) {
	s.T.Helper()
	expect(s, rulePast, "history", "\n"+want, "\n"+strings.ReplaceAll(s.Timeline(), "\x00", "?"))
}

func TestTheResponseToAPut(t *testing.T) {
	s := example(t)
	r := s.put("a", "v")
	expect(s, ruleResponse, "revision in the header", 7, r.GetHeader().GetRevision())
	expect(s, ruleResponse, "PrevKv", "none", show(r.PrevKv))
	r = s.do(&pb.PutRequest{Key: []byte("a"), PrevKv: true}, "put a, with PrevKv").(*pb.PutResponse)
	expect(s, ruleResponse, "PrevKv", "a=v (create 2, mod 7, version 4)", show(r.PrevKv))
	r = s.do(&pb.PutRequest{Key: []byte("b"), PrevKv: true}, "put b, with PrevKv").(*pb.PutResponse)
	expect(s, ruleResponse, "PrevKv", "none", show(r.PrevKv))
}

func TestAPutCanKeepValueOrLease(t *testing.T) {
	s := example(t)
	state := func() string { return fmt.Sprintf("value %s, lease %d", s.get("a").GetValue(), s.get("a").GetLease()) }
	s.do(&pb.LeaseGrantRequest{ID: 9}, "grant lease 9")
	s.do(&pb.PutRequest{Key: []byte("a"), Lease: 9, IgnoreValue: true}, "put a, with lease 9 and IgnoreValue")
	expect(s, ruleKeep, "a", "value z, lease 9", state())
	s.do(&pb.PutRequest{Key: []byte("a"), Value: []byte("v"), IgnoreLease: true}, "put a = v, with IgnoreLease")
	expect(s, ruleKeep, "a", "value v, lease 9", state())
	s.put("a", "w")
	expect(s, ruleKeep, "a", "value w, lease 0", state())
}
