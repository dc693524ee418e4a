package watchgroups

import (
	"slices"
	"testing"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch06-storage/interval"
	"insideetcd/ch06-storage/mvcc"

	"github.com/stretchr/testify/require"
)

// Four watchers on two streams start in the past, and one step of the sync loop brings all of them up to date. W3
// watches a key that has no events, so it gets no response. In the history, "+a" puts a and "-a" deletes it, and the
// first transaction has revision 2.
func TestCatchingUp(t *testing.T) {
	s := stored(t, "+a", "+b", "-a")
	s.watch("a", 2)
	s.watch("a", 4)
	s.watch("c", 2)
	second := s.secondStream()
	second.watch("b", 3)

	s.sync()
	s.expectSignal()
	s.expectTaken(ruleCatchUp, "W1 [+a@2 -a@4] rev 4", "W2 [-a@4] rev 4")
	second.expectTaken(ruleCatchUp, "W11 [+b@3] rev 4")
	s.expectWatchers(ruleCatchUp, 4, 0, 0) // synced, unsynced, victims
}

// The sync loop reads one chunk of history in each step, so these watchers need two steps to catch up. The large
// value ("!") ends the first chunk at revision 3. W2 has no events in that chunk, but must move past it too.
func TestCatchingUpInChunks(t *testing.T) {
	s := stored(t, "+a", "+z!", "-a +b")
	s.watch("a", 2)
	s.watch("b", 2)
	s.sync()
	s.expectWatchers(ruleCatchUp, 0, 2, 0) // synced, unsynced, victims

	s.sync()
	s.expectTaken(ruleCatchUp, "W1 [+a@2] rev 3", "W1 [-a@4] rev 4", "W2 [+b@4] rev 4")
	s.expectWatchers(ruleCatchUp, 2, 0, 0)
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

// W1 and W2 need revisions that have been compacted, so they end. W3 and W4 start exactly at the compact revision, so
// they continue. The large value ("!") ends the chunk at revision 5, before the store's revision.
func TestCompactionEndsAWatcher(t *testing.T) {
	s := stored(t, "+a", "+a", "-a", "+a!", "+z")
	s.watch("a", 2)
	s.watch("a", 3)
	s.watch("a", 4)
	s.watch("b", 4)
	s.compact(4)
	s.sync()
	s.expectWatchers(ruleCompacted, 0, 2, 0) // synced, unsynced, victims

	// W1's last response has not been taken yet, so its ID must still be in use.
	_, err := s.stream.Watch(interval.Point([]byte("a")), mvcc.WatchOptions{ID: 1})
	label := lang.Text{EN: "error for another watcher with ID 1", ZH: "用ID 1再創建一個watcher時傳回的錯誤"}
	expect(s, ruleCompacted, label, mvcc.ErrWatcherDuplicateID, err)
	s.expectTaken(ruleCompacted, "W1 compacted at 4 rev 6", "W2 compacted at 4 rev 6", "W3 [-a@4 +a@5] rev 5")
}

// W1's huge event ("!!") fills the stream, which therefore refuses the responses for W2 and W3. Both responses must
// be sent later: W2 learns that revision 2 has been compacted, and W3 gets its events.
func TestRefusedResponsesComeLater(t *testing.T) {
	s := stored(t, "+b", "+b", "+b", "+a!! +b", "+c", "+z")
	s.compact(4)
	s.watch("a", 5)
	s.sync()
	s.sync()
	s.watch("b", 2)
	s.watch("b", 4)
	s.watch("c", 6)
	s.watch("d", 7)
	s.sync()

	s.expectWatchers(ruleRefused, 1, 2, 2) // synced, unsynced, victims
	s.expectTaken(ruleRefused, "W1 [+a@5] rev 5")
	s.expectNext(ruleRefused, 8, 2, 4, 6, 7)

	// No watcher has moved, but the pass still continues after the chunk, so W4 is served first.
	s.sync()
	s.expectTaken(ruleAfter, "W4 [+c@6] rev 7")
	s.sync()
	s.expectTaken(ruleRefused, "W2 compacted at 4 rev 7", "W3 [+b@4 +b@5] rev 5")

	// In a new store, only the huge event does not fit. The watchers after W2 and W3 must still be served, and so
	// must the progress request on another stream.
	s = stored(t, "+a", "+b!! +c")
	for _, keys := range []string{"a", "b", "bc", "c", "d"} {
		s.watch(keys, 2)
	}
	second := s.secondStream()
	second.watch("d", 2)
	second.requestProgressAll()
	s.sync()
	s.expectTaken(ruleRefused, "W1 [+a@2] rev 3", "W4 [+c@3] rev 3")
	s.expectNext(ruleRefused, 4, 2, 2, 4, 4)
	second.expectTaken(ruleAfter, "W-1 progress rev 3")
}

// Three watchers are canceled while the sync loop reads the history, and a new watcher takes over one of their IDs.
// The history has to be long, because the store releases its lock only for a long read.
func TestAWatcherCanceledDuringAReadIsSkipped(t *testing.T) {
	s := stored(t, append(slices.Repeat([]string{"+z"}, 70), "+a")...) // a is put at revision 72
	s.compact(3)
	s.watch("a", 2)
	s.watch("a", 3)
	s.watch("b", 3)
	s.watch("a", 3)

	s.disk.onRead = func() {
		s.Tell(lang.Text{EN: "W1 to W3 are canceled during the read", ZH: "後台迴圈讀歷史期間，客戶端取消了W1到W3"})
		for id := range mvcc.WatchID(3) {
			require.NoError(t, s.stream.Cancel(id+1))
		}
		s.lastID = 1 // the next watcher gets ID 2 again
		s.watch("c", 80)
	}
	defer func() {
		if found := recover(); found != nil {
			expect(s, ruleCanceled, lang.Text{EN: "panic", ZH: "panic（none表示沒有）"}, "none", found)
		}
	}()

	s.sync()
	s.expectTaken(ruleCanceled, "W4 [+a@72] rev 72")
	s.expectWatchers(ruleCanceled, 2, 0, 0) // synced, unsynced, victims
	s.expectNext(ruleCanceled, 80, 73)
}

// W2 is added while the sync loop is partway through the history, so it has to wait for the next pass. The
// progress notification for the whole stream must not be sent until both watchers have caught up. The second stream
// has to wait only for its own watcher.
func TestStreamProgressWaitsForAllWatchers(t *testing.T) {
	s := stored(t, "+a!", "+b") // the large value ("!") ends the first chunk at revision 2
	s.watch("b", 2)
	second := s.secondStream()
	second.watch("b", 2)
	second.requestProgressAll()
	s.sync()

	s.watch("a", 2)
	s.Tell(lang.Text{EN: "W2 has to wait for the next pass", ZH: "W2要等後台迴圈掃描下一遍"})
	s.requestProgressAll()
	s.sync()
	s.expectTaken(ruleAfter, "W1 [+b@3] rev 3")
	second.expectTaken(ruleAfter, "W-1 progress rev 3", "W11 [+b@3] rev 3")

	s.sync()
	s.expectTaken(ruleAfter, "W2 [+a@2] rev 2")

	s.sync()
	s.expectTaken(ruleAfter, "W-1 progress rev 3")

	// In a new store, the wait is over because a compaction ends the stream's only watcher.
	s = stored(t, "+a", "+a!", "+a")
	s.compact(3)
	s.secondStream().watch("a", 4)
	s.watch("a", 2)
	s.requestProgressAll()
	s.sync()
	s.expectTaken(ruleAfter, "W-1 progress rev 4", "W1 compacted at 3 rev 4")
}

// requestProgressAll requests one progress notification for the whole stream.
func (s *store) requestProgressAll() {
	s.Tell(lang.Text{
		EN: "the receiver of W%d requests progress for all watchers of its stream (W-1)",
		ZH: "W%d的客戶端為整個stream請求進度通知（這種通知的ID是-1，寫作W-1）",
	}, s.lastID)
	s.stream.RequestProgressAll()
}
