package watchgroups

import (
	"slices"
	"testing"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch06-storage/interval"
	"insideetcd/ch06-storage/mvcc"

	"github.com/stretchr/testify/require"
)

// Three watchers start in the past, and one step of the sync loop brings all of them up to date. W3 watches a key
// that has no events, so it gets no response. In the history, "+a" puts a and "-a" deletes it, and the first
// transaction has revision 2.
func TestCatchingUp(t *testing.T) {
	s := stored(t, "+a", "+b", "-a")
	s.watch("a", 2)
	s.watch("a", 4)
	s.watch("c", 2)

	s.sync()
	s.expectSignal()
	s.expectTaken(ruleCatchUp, "W1 [+a@2 -a@4] rev 4", "W2 [-a@4] rev 4")
	s.expectWatchers(ruleCatchUp, 3, 0, 0) // synced, unsynced, victims
}

// The sync loop reads one chunk of history in each step, so this watcher needs two steps to catch up. The large
// value ("!") ends the first chunk at revision 2.
func TestCatchingUpInChunks(t *testing.T) {
	s := stored(t, "+a +z!", "-a")
	s.watch("a", 2)
	s.sync()
	s.expectWatchers(ruleCatchUp, 0, 1, 0) // synced, unsynced, victims

	s.sync()
	s.expectTaken(ruleCatchUp, "W1 [+a@2] rev 2", "W1 [-a@3] rev 3")
	s.expectWatchers(ruleCatchUp, 1, 0, 0)
}

// The large value ("!") ends the first chunk at revision 2, so the second chunk begins at 3. W2 starts at revision 4,
// and must not receive the put of b at revision 3.
func TestAChunkDoesNotMoveAWatcherBackward(t *testing.T) {
	s := stored(t, "+a!", "+b", "+b")
	s.watch("a", 2)
	s.watch("b", 4)
	s.sync()
	s.sync()
	s.expectTaken(rulePlace, "W1 [+a@2] rev 2", "W2 [+b@4] rev 4")
}

// W1 needs a revision that has been compacted, so it ends. W2 starts exactly at the compact revision, so it
// continues.
func TestCompactionEndsAWatcher(t *testing.T) {
	s := stored(t, "+a", "-a", "+a")
	s.watch("a", 2)
	s.watch("a", 3)
	s.compact(3)
	s.sync()
	s.expectWatchers(ruleCompacted, 1, 0, 0) // synced, unsynced, victims

	// W1's last response has not been taken yet, so its ID must still be in use.
	_, err := s.stream.Watch(interval.Point([]byte("a")), mvcc.WatchOptions{ID: 1})
	label := lang.Text{EN: "error for another watcher with ID 1", ZH: "用ID 1再創建一個watcher時傳回的錯誤"}
	expect(s, ruleCompacted, label, mvcc.ErrWatcherDuplicateID, err)
	s.expectTaken(ruleCompacted, "W1 compacted at 3 rev 4", "W2 [-a@3 +a@4] rev 4")
}

// W1's huge event ("!!") fills the stream, which therefore refuses the responses for W2 and W3. Both responses must
// be sent later: W2 learns that revision 2 has been compacted, and W3 gets its events.
func TestRefusedResponsesComeLater(t *testing.T) {
	s := stored(t, "+b", "+b", "+a!! +b")
	s.compact(3)
	s.watch("a", 4)
	s.sync()
	s.watch("b", 2)
	s.watch("b", 3)
	s.sync()

	s.expectWatchers(ruleRefused, 1, 0, 2) // synced, unsynced, victims
	s.expectTaken(ruleRefused, "W1 [+a@4] rev 4")

	s.sync()
	s.expectTaken(ruleRefused, "W2 compacted at 3 rev 4", "W3 [+b@3 +b@4] rev 4")
}

// Two watchers are canceled while the sync loop reads the history. The history has to be long, because the
// store releases its lock only for a long read.
func TestAWatcherCanceledDuringAReadIsSkipped(t *testing.T) {
	s := stored(t, append(slices.Repeat([]string{"+z"}, 70), "+a")...) // a is put at revision 72
	s.compact(3)
	s.watch("a", 2)
	s.watch("a", 3)
	s.watch("a", 3)

	s.disk.onRead = func() {
		s.Tell(lang.Text{EN: "W1 and W2 are canceled during the read", ZH: "後台迴圈讀歷史期間，客戶端取消了W1和W2"})
		require.NoError(t, s.stream.Cancel(1))
		require.NoError(t, s.stream.Cancel(2))
	}
	defer func() {
		if found := recover(); found != nil {
			expect(s, ruleCanceled, lang.Text{EN: "panic", ZH: "panic（none表示沒有）"}, "none", found)
		}
	}()

	s.sync()
	s.expectTaken(ruleCanceled, "W3 [+a@72] rev 72")
	s.expectWatchers(ruleCanceled, 1, 0, 0) // synced, unsynced, victims
}

// W2 is added while the sync loop is partway through the history, so it has to wait for the next pass. The
// progress notification for the whole stream must not be sent until both watchers have caught up.
func TestStreamProgressWaitsForAllWatchers(t *testing.T) {
	s := stored(t, "+a!", "+b") // the large value ("!") ends the first chunk at revision 2
	s.watch("b", 2)
	s.sync()

	s.watch("a", 2)
	s.Tell(lang.Text{
		EN: "W2 has to wait for the next pass; the receiver requests progress for all watchers (W-1)",
		ZH: "W2要等後台迴圈掃描下一遍；客戶端為整個stream請求進度通知（這種通知的ID是-1，寫作W-1）",
	})
	s.stream.RequestProgressAll()
	s.sync()
	s.expectTaken(ruleAfter, "W1 [+b@3] rev 3")

	s.sync()
	s.expectTaken(ruleAfter, "W2 [+a@2] rev 2")

	s.sync()
	s.expectTaken(ruleAfter, "W-1 progress rev 3")
}
