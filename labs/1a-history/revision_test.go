package history

import (
	"testing"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch01-intro/model"
	"insideetcd/ch01-intro/support/lang"
	"insideetcd/labs/internal/explain"
)

// Task 1A.1: deciding which revisions can be read.

// expectRead checks the result of reading all keys at a revision, which is either the keys or an error.
func (s *store) expectRead(rule string, rev int64, want any) {
	s.T.Helper()
	what := explain.Sprintf(lang.Text{EN: "keys at revision %d", ZH: "revision %d時的鍵"}, rev)
	expect(s, rule, what, want, s.read(rev))
}

// The store is at revision 7, and its first change put a = x at revision 2. A read at revision 0 returns the current
// keys. Revision 1 has no keys, and can be read even in a new store.
func TestTheFutureCannotBeRead(t *testing.T) {
	s := longer(t)
	s.expectRead(ruleFuture, 1, "none")
	s.expectRead(ruleFuture, 2, "a=x (create 2, mod 2, version 1)")
	s.expectRead(ruleFuture, 7, s.read(0))
	s.expectRead(ruleFuture, 8, model.ErrFutureRev)

	start(t).expectRead(ruleFuture, 1, "none")
}

// In the example store, revision 2 put a = x, and revision 3 put a = y. The store is at revision 6.
func TestTheCompactRevisionCanBeRead(t *testing.T) {
	s := example(t)
	s.compact(3)
	s.expectRead(ruleCompacted, 3, "a=y (create 2, mod 3, version 2)")
	s.expectRead(ruleCompacted, 2, model.ErrCompacted)
	s.expectRead(ruleCompacted, 1, model.ErrCompacted)
	s.expectRead(ruleFuture, 9, model.ErrFutureRev)

	// Unlike a plain read, a transaction passes a negative revision to checkRevision.
	s.Tell(lang.Text{EN: "a transaction reads a at revision -1", ZH: "一個交易讀取revision -1時的a"})
	get := &pb.RequestOp_RequestRange{RequestRange: &pb.RangeRequest{Key: []byte("a"), Revision: -1}}
	_, err := s.Txn(&pb.TxnRequest{Success: []*pb.RequestOp{{Request: get}}})
	expect(s, ruleCompacted, labelError, model.ErrCompacted, err)
}
