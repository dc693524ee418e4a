package watchgroups

import (
	"testing"

	"insideetcd/ch01-intro/support/lang"

	"github.com/stretchr/testify/require"
)

// W2 is up to date, so each request gets a notification with the store's revision, although W1 is still behind. A
// notification that does not fit is dropped, and has no other effect. A request for the whole stream has to wait for
// W1, and neither delays W2's notifications nor is answered by them.
func TestProgress(t *testing.T) {
	s := stored(t, "+a", "+b")
	s.watch("a", 2)
	s.watch("a", 4)
	s.requestProgress(2)
	s.requestProgressAll()
	s.requestProgress(2)
	s.expectTaken(ruleProgress, "W2 progress rev 3", "W2 progress rev 3")

	second := s.secondStream()
	second.watch("a", 4)
	s.Tell(lang.Text{
		EN: "W11 requests progress 90,000 times, and the last notifications do not fit",
		ZH: "客戶端為W11請求了9萬次進度通知，最後一些通知放不下",
	})
	for range 90_000 {
		second.stream.RequestProgress(11)
	}
	second.responses()
	second.expectTaken(ruleProgress)
	second.expectWatchers(ruleProgress, 2, 1, 0) // synced, unsynced, victims

	s.Tell(lang.Text{EN: "W1 is canceled, so the stream's request is due", ZH: "客戶端取消了W1，整個stream的進度通知不必再等"})
	require.NoError(t, s.stream.Cancel(1))
	s.expectTaken(ruleProgress, "W-1 progress rev 3")

	// A new store has had no writes, and is at revision 1.
	s = stored(t).secondStream()
	s.watch("a", 2)
	s.requestProgress(11)
	s.expectTaken(ruleProgress, "W11 progress rev 1")
}

// The store is at revision 3. The watchers that start at 2 and 3 are unsynced, and those at 5 and 9 start later than
// the next revision. None of them may get a progress notification.
func TestNoFalseProgress(t *testing.T) {
	s := stored(t, "+a", "+a")
	for _, from := range []int64{2, 3, 5, 9} {
		s.watch("a", from)
		s.requestProgress(s.lastID)
		s.expectTaken(ruleNoProgress)
	}
}
