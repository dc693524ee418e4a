package ranges

import (
	"testing"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/labs/internal/explain"
)

func TestTheOrderOfEnd(t *testing.T) {
	s := stored(t, "+a")
	w := s.writer("+b -a +b")
	s.Tell("SetConsistentIndex(7)")
	w.SetConsistentIndex(7)
	s.batch.onUnlock = func() {
		s.Tell(lang.Text{EN: "it unlocks the batch", ZH: "它解鎖batch"})
		expect(s, ruleOrder, lang.Text{EN: "records in the batch", ZH: "batch中的記錄"}, "[2.0:a/v1 3.0:b/v1 3.1†:a/v0 3.2:b/v2]", s.batch.records)
		expect(s, ruleIndex, "consistent index", 7, s.ConsistentIndex())
		expect(s, ruleOrder, lang.Text{EN: "revision of the store", ZH: "store的revision"}, 2, s.Rev())
	}
	var next []explain.Call
	s.onPublish = func() {
		s.Tell(lang.Text{EN: "it calls publish", ZH: "它呼叫publish"})
		expect(s, ruleOrder, lang.Text{EN: "the batch is locked", ZH: "batch是鎖住的"}, false, s.batch.locked)
		next = append(next, explain.Go(func() { s.Write() }))
		expect(s, ruleOrder, lang.Text{EN: "the next writer has to wait", ZH: "下一個寫入交易必須等待"}, true, next[0].Blocked())
	}
	s.end(w)
	expect(s, ruleOrder, lang.Text{EN: "calls of publish", ZH: "呼叫publish的次數"}, 1, len(next))
	expect(s, ruleLocks, lang.Text{EN: "the next writer has to wait", ZH: "下一個寫入交易必須等待"}, false, next[0].Blocked())
}

func TestATransactionWithoutChanges(t *testing.T) {
	s := stored(t, "+a")
	w := s.writer("-b")
	s.Tell("SetConsistentIndex(7)")
	w.SetConsistentIndex(7)
	s.end(w)
	expect(s, ruleEmpty, lang.Text{EN: "revision of the store", ZH: "store的revision"}, 2, s.Rev())
	expect(s, ruleIndex, "consistent index", 7, s.ConsistentIndex())
	s.end(s.writer("+a"))
	expect(s, ruleOrder, lang.Text{EN: "revision of the store", ZH: "store的revision"}, 3, s.Rev())
}

func TestAbortLeavesNothing(t *testing.T) {
	s := stored(t, "+a +b", "+a")
	w := s.writer("+a +c +a -b")
	s.Tell("SetConsistentIndex(7)")
	w.SetConsistentIndex(7)
	s.batch.onUnlock = func() {
		s.Tell(lang.Text{EN: "it unlocks the batch", ZH: "它解鎖batch"})
		expect(s, ruleAbort, lang.Text{EN: "revisions of a in the key index", ZH: "a在鍵索引中的revision"}, "[[2.0 3.0]]", s.Generations([]byte("a")))
	}
	s.abort(w)
	s.batch.onUnlock = func() {}
	expect(s, ruleAbort, "consistent index", 0, s.ConsistentIndex())
	s.end(s.writer("+x +x +x +x +a +b +c")) // sub revisions after the aborted ones, which the index may still have
	expect(s, ruleAbort, lang.Text{EN: "the last three records", ZH: "最後三筆記錄"}, "[4.4:a/v3 4.5:b/v2 4.6:c/v1]", s.batch.records[max(0, len(s.batch.records)-3):])
}

func TestATransactionEndsOnce(t *testing.T) {
	s := stored(t)
	w := s.writer("+a")
	s.end(w)
	s.abort(w)
	s.end(w)
	w = s.writer("+a")
	s.abort(w)
	s.end(w)
	s.abort(w)
	expect(s, ruleOnce, lang.Text{EN: "revisions of a in the key index", ZH: "a在鍵索引中的revision"}, "[[2.0]]", s.Generations([]byte("a")))

	w = s.writer("+b")
	s.Tell(lang.Text{EN: "the next put to the batch will panic", ZH: "下一次寫入batch會panic"})
	s.batch.broken = true
	defer func() {
		if found := recover(); found != nil && found != s.batch {
			panic(found)
		}
		s.abort(w)
		expect(s, ruleOnce, lang.Text{EN: "the batch is locked", ZH: "batch是鎖住的"}, true, s.batch.locked)
	}()
	s.end(w)
}
