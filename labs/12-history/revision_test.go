package history

import (
	"testing"

	"insideetcd/ch01-intro/model"
)

// Task 1.2.1: which revisions can be read.

func TestTheFutureCannotBeRead(t *testing.T) {
	s := example(t)
	expect(s, ruleFuture, "keys at revision 2", "a=x (create 2, mod 2, version 1)", s.read(2))
	expect(s, ruleFuture, "keys at revision 6", s.read(0), s.read(6))
	expect(s, ruleFuture, "keys at revision 7", model.ErrFutureRev, s.read(7))
}

func TestTheCompactRevisionCanBeRead(t *testing.T) {
	s := example(t)
	s.compact(3)
	expect(s, ruleCompacted, "keys at revision 3", "a=y (create 2, mod 3, version 2)", s.read(3))
	expect(s, ruleCompacted, "keys at revision 2", model.ErrCompacted, s.read(2))
}
