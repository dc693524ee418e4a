package watchgroups

import (
	"testing"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/labs/internal/explain"
	"insideetcd/labs/internal/seeds"
)

// TestTrace prints the trace that this lab's questions are about. One value does not fit in the stream, and a
// compaction happens before the victims have caught up. The last line of the output holds the answers.
func TestTrace(t *testing.T) {
	rnd := seeds.Trace(63)
	s := stored(explain.Silent(t))
	puts := func(keys string) {
		for range 2 + rnd.IntN(5) {
			s.write("+" + string(keys[rnd.IntN(len(keys))]))
		}
	}
	ended := 0
	take := func() (events int) {
		for _, r := range s.responses() {
			events += len(r.Events)
			if r.CompactRevision != 0 {
				ended++
			}
		}
		return events
	}

	s.watch("a", 2)
	s.watch("ab", 2)
	s.write("+b")
	puts("abc")
	s.write("+a!!")
	refused := s.Rev()
	puts("abc")
	for range 2 + rnd.IntN(3) {
		s.watch("bc", refused-2+rnd.Int64N(s.Rev()-refused+5))
	}
	puts("bc")
	s.compact(refused - 1 + rnd.Int64N(3))

	first, later := take(), 0
	unsynced := s.Watchers().Unsynced
	s.Tell(lang.Text{
		EN: "only now the sync loop runs; the receiver takes all responses, until no watcher is behind",
		ZH: "後台迴圈到這時才開始執行；客戶端不斷取走回應，直到沒有watcher落後",
	})
	intro := explain.Phrase(lang.Text{
		EN: "All watchers share one stream. +a!! fits only into an empty stream.",
		ZH: "所有watcher共用一個stream。+a表示put a；+a!!的值很大，只有空的stream才放得下。",
	})
	told := intro + "\n" + s.Text() + "\n"

	for s.SyncWatchers() {
		later += take()
	}
	explain.Ask(t, told, refused, first, unsynced, ended, later)
}
