package watchgroups

import "testing"

// W2 is up to date, so it gets a notification with the store's revision, although W1 is still behind.
func TestProgress(t *testing.T) {
	s := stored(t, "+a", "+b")
	s.watch("a", 2)
	s.watch("a", 4)
	s.requestProgress(2)
	s.expectTaken(ruleProgress, "W2 progress rev 3")
	s.expectWatchers(ruleProgress, 1, 1, 0) // synced, unsynced, victims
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
