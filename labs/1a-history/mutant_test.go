package history

import (
	"testing"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch01-intro/model"
)

// TestMutant is the test that you write. It must pass on the reference solution, and must fail an assertion
// on each mutant that README.md lists. The README also describes the helpers that you can use.
func TestMutant(t *testing.T) {
	// The store is at revision 6. The keys a and c exist, and b has been deleted.
	s := example(t)
	s.compact(3)
	expect(s, ruleCompacted, "a read at 3 is refused", false, s.read(3) == model.ErrCompacted.Error())

	empty := &pb.Compare{Key: []byte("b"), Target: pb.Compare_VALUE}
	expect(s, ruleMissing, "succeeded", false, s.succeeds(`value of b = ""`, empty))

	// A watcher that starts in the future must not be moved back.
	w := s.watch("a", "", 20)
	s.events(w)
	expect(s, ruleNext, "Next", 20, w.Next)

	s.delete("a", "z")
	expect(s, ruleOneRevision, "revision", 7, s.Rev())
}
