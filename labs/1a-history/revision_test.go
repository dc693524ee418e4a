package history

import (
	"testing"

	"insideetcd/ch01-intro/model"
	"insideetcd/ch01-intro/support/lang"
)

// Task 1A.1: deciding which revisions can be read.

// The example store is at revision 6, and its first change put a = x at revision 2. A read at revision 0 returns the
// current keys.
func TestTheFutureCannotBeRead(t *testing.T) {
	s := example(t)
	expect(s, ruleFuture, lang.Text{EN: "keys at revision 2", ZH: "revision 2時的鍵"},
		"a=x (create 2, mod 2, version 1)", s.read(2))
	expect(s, ruleFuture, lang.Text{EN: "keys at revision 6", ZH: "revision 6時的鍵"}, s.read(0), s.read(6))
	expect(s, ruleFuture, lang.Text{EN: "keys at revision 7", ZH: "revision 7時的鍵"}, model.ErrFutureRev, s.read(7))
}

// In the example store, revision 2 put a = x, and revision 3 put a = y.
func TestTheCompactRevisionCanBeRead(t *testing.T) {
	s := example(t)
	s.compact(3)
	expect(s, ruleCompacted, lang.Text{EN: "keys at revision 3", ZH: "revision 3時的鍵"},
		"a=y (create 2, mod 3, version 2)", s.read(3))
	expect(s, ruleCompacted, lang.Text{EN: "keys at revision 2", ZH: "revision 2時的鍵"}, model.ErrCompacted, s.read(2))
}
