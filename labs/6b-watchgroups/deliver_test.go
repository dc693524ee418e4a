package watchgroups

import (
	"testing"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch06-storage/mvcc"
	"insideetcd/labs/internal/explain"

	"github.com/stretchr/testify/require"
)

// Each watcher gets only the events of the keys that it watches. W1 watches a and b, W2 watches only b, and nobody
// watches z. Each argument of s.write is one transaction, in which "+a" puts a and "-a" deletes it. The first
// transaction has revision 2. W11 watches b on another stream.
func TestEachWatcherGetsItsOwnEvents(t *testing.T) {
	s := stored(t)
	s.watch("ab", 2)
	s.watch("b", 2)
	second := s.secondStream()
	second.watch("b", 2)
	s.write("+a +z +b")
	s.expectSignal()
	s.expectTaken(ruleDeliver, "W1 [+a@2 +b@2] rev 2", "W2 [+b@2] rev 2")
	second.expectTaken(ruleDeliver, "W11 [+b@2] rev 2")

	s.write("-a", "+z")
	s.expectTaken(ruleDeliver, "W1 [-a@3] rev 3")
	s.expectWatchers(ruleDeliver, 3, 0, 0) // synced, unsynced, victims
}

// An event includes the key's previous value only for a watcher that has asked for it with PrevKV. W1 and W4 have
// done so, and the transactions reach them both before and after the other watchers.
func TestPreviousValues(t *testing.T) {
	s := stored(t, "+a +c")
	s.watchWith("a", mvcc.WatchOptions{StartRev: 3, PrevKV: true})
	s.watch("a", 3)
	s.Tell(lang.Text{EN: "only W1 has prevKV", ZH: "只有W1的prevKV為true"})
	s.write("+a")
	s.expectTaken(rulePrevious, "W1 [+a@3(prev @2)] rev 3", "W2 [+a@3] rev 3")

	s.watch("b", 4)
	s.watchWith("c", mvcc.WatchOptions{StartRev: 4, PrevKV: true})
	s.Tell(lang.Text{EN: "W4 has prevKV too", ZH: "W4的prevKV也為true"})
	s.write("+b -c -a")
	s.expectTaken(rulePrevious,
		"W1 [-a@4(prev @3)] rev 4", "W2 [-a@4] rev 4", "W3 [+b@4] rev 4", "W4 [-c@4(prev @2)] rev 4")
}

// If the receiver has not taken a watcher's response yet, the next transaction still gets a response of its own.
func TestEachRevisionHasItsOwnResponse(t *testing.T) {
	s := stored(t)
	s.watch("a", 2)
	s.write("+a", "-a")
	s.expectTaken(ruleDeliver, "W1 [+a@2] rev 2", "W1 [-a@3] rev 3")
}

// W1's large event does not fit in the stream, so W1 becomes a victim and gets no more events for now. W2 must
// still get its events, from the same transaction and from the next. W3 becomes a victim too, because the previous
// value of its key is large.
func TestAVictimDoesNotStopOthers(t *testing.T) {
	s := stored(t, "+d!!")
	s.watch("ab", 3)
	s.watch("c", 3)
	s.watchWith("d", mvcc.WatchOptions{StartRev: 3, PrevKV: true})
	s.Tell(lang.Text{EN: "only W3 has prevKV", ZH: "只有W3的prevKV為true"})
	s.write("+a", "+a +b!! +c +d")
	s.expectWatchers(ruleVictim, 1, 0, 2) // synced, unsynced, victims

	s.write("+a +c")
	s.expectTaken(ruleVictim, "W1 [+a@3] rev 3", "W2 [+c@4] rev 4", "W2 [+c@5] rev 5")
	s.expectNext(ruleVictim, 4, 6, 4)
}

// W1 is sent revisions 2 and 3, and becomes a victim at revision 4, so it must continue at 4. This test cannot use
// the sync loop, which belongs to another task. Instead, it empties the store and writes revisions 2 to 5, to see
// which of them W1 receives.
func TestAVictimRemembersItsRevision(t *testing.T) {
	s := stored(t)
	s.watch("a", 2)
	s.write("+a", "+a", "+a!!")
	s.expectWatchers(ruleVictim, 0, 0, 1) // synced, unsynced, victims
	s.responses()

	s.Tell(lang.Text{
		EN: "revision 4 did not fit; to see where W1 continues, the test rewinds the store and puts a at 2 to 5",
		ZH: "revision 4的事件放不下。為了看出W1會從哪裡補起，測試保留W1，清空資料，再把a寫入四次（revision 2到5）",
	})
	require.NoError(t, s.Restore(newDisk(t)))
	story := s.Story
	s.Story = story.Branch() // keeps the repeated revisions out of the story
	s.T = explain.Silent(t)
	s.write("+a", "+a", "+a", "+a")
	s.Story = story
	s.expectTaken(ruleVictim, "W1 [+a@4] rev 4", "W1 [+a@5] rev 5")
}
