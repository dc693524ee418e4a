package ranges

import (
	"bytes"
	"testing"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch06-storage/interval"
	"insideetcd/ch06-storage/mvcc"
)

// These tests read in a write transaction that never ends, so that they need no other task.

func TestWhichRevisionIsRead(t *testing.T) {
	s := stored(t, "+b +a +x", "+a", "-b")
	s.compact(3)
	w := s.writer("")
	for _, rev := range []int64{4, 0, -5} {
		expect(s, ruleRevision, lang.Text{EN: "result", ZH: "結果"}, "[a=3.0/v2] Count 1, Rev 4", s.list(w, options{Rev: rev}))
	}
	expect(s, ruleRevision, lang.Text{EN: "result", ZH: "結果"}, "[a=3.0/v2 b=2.0/v1] Count 2, Rev 4", s.list(w, options{Rev: 3}))
	for _, count := range []bool{false, true} {
		expect(s, ruleRevision, lang.Text{EN: "result", ZH: "結果"}, "[] Count -1, Rev 4: "+mvcc.ErrFutureRev.Error(), s.list(w, options{Rev: 5, Count: count}))
		expect(s, ruleRevision, lang.Text{EN: "result", ZH: "結果"}, "[] Count -1, Rev 0: "+mvcc.ErrCompacted.Error(), s.list(w, options{Rev: 2, Count: count}))
	}
}

func TestLimitsCountsAndKeys(t *testing.T) {
	s := stored(t, "+c +b +a +x", "+a -b")
	w := s.writer("")
	for _, c := range []struct {
		options
		want string
	}{
		{options{Limit: 1}, "[a=3.0/v2] Count 2, Rev 3"},
		{options{Limit: -1}, "[a=3.0/v2 c=2.0/v1] Count 2, Rev 3"},
		{options{Rev: 1}, "[] Count 0, Rev 3"},
		{options{Count: true}, "[] Count 2, Rev 3"},
		{options{Count: true, KeysOnly: true, Rev: 2, Limit: 1}, "[] Count 3, Rev 3"},
		{options{KeysOnly: true}, "[a=/v2 c=/v1] Count 2, Rev 3"},
		{options{KeysOnly: true, Rev: 2, Limit: 2}, "[a=/v1 b=/v1] Count 3, Rev 3"},
	} {
		expect(s, ruleOptions, lang.Text{EN: "result", ZH: "結果"}, c.want, s.list(w, c.options))
	}
}

func TestAWriterReadsItsOwnChanges(t *testing.T) {
	s := stored(t, "+a +b +c")
	w := s.writer("+a -b +a +d")
	expect(s, ruleOwn, lang.Text{EN: "result", ZH: "結果"}, "[a=3.2/v3 c=2.2/v1 d=3.3/v1] Count 3, Rev 3", s.list(w, options{}))
	expect(s, ruleOwn, lang.Text{EN: "result", ZH: "結果"}, "[a=2.0/v1 b=2.1/v1 c=2.2/v1] Count 3, Rev 3", s.list(w, options{Rev: 2}))
}

func TestResultsAreCopies(t *testing.T) {
	s := stored(t)
	w := s.writer("+a")
	s.Tell(lang.Text{EN: "a caller reads a, and overwrites the value in its result", ZH: "呼叫者讀取a，然後覆寫結果中的值"})
	res, _ := w.Range(interval.All(), options{}) // list shows an error
	for _, kv := range res.KVs {
		copy(kv.Value(), "???")
	}
	expect(s, ruleCopy, lang.Text{EN: "result", ZH: "結果"}, "[a=2.0/v1] Count 1, Rev 2", s.list(w, options{}))
	for _, keysOnly := range []bool{false, true} {
		o := options{FrameTag: 18, KeysOnly: keysOnly}
		s.Tell(lang.Text{EN: "a caller reads with %+v", ZH: "呼叫者以%+v讀取"}, o)
		res, err := w.Range(interval.All(), o)
		expect(s, ruleCopy, lang.Text{EN: "Framed begins with the tag", ZH: "Framed以FrameTag開頭"}, true, err == nil && bytes.HasPrefix(res.Framed, []byte{18}))
	}
}
