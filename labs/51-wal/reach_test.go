package tornlog

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"insideetcd/ch05-wal-snap/wal"
	"insideetcd/labs/explain"
)

// Task 5.1.1: detecting lost entries. The tests ask CheckComplete alone.

func asked(last, commit, applied uint64) string {
	return explain.Sprintf("the log ends at index %d, HardState.Commit is %d, the backend's consistent index %d", last, commit, applied)
}

func TestALogThatReachesFarEnoughIsComplete(t *testing.T) {
	for _, c := range []struct {
		reason                string
		last, commit, applied uint64
	}{
		{"nothing was ever saved", 0, 0, 0},
		{"a log without a backend", 7, 7, 0},
		{"all is committed and applied", 7, 7, 7},
		{"the rest is not committed yet", 7, 3, 3},
		{"the backend knows of more than the saved commit index, which may lag", 7, 3, 5},
	} {
		t.Run(c.reason, func(t *testing.T) {
			got := wal.CheckComplete(c.last, c.commit, c.applied)
			explain.That(t, got == nil, explain.Case{Given: asked(c.last, c.commit, c.applied), Expected: explain.Phrase("no error"), Got: fmt.Sprint(got), Rule: ruleReach})
		})
	}
}

func TestMissingEntriesAreReported(t *testing.T) {
	for _, c := range []struct {
		reason                string
		last, commit, applied uint64
		index                 string // that is beyond
	}{
		{"committed, by one", 41, 42, 0, "HardState.Commit is 42"},
		{"committed, by many", 41, 57, 30, "HardState.Commit is 57"},
		{"applied, by one", 41, 41, 42, "the backend's consistent index is 42"},
		{"applied, and the commit index lags", 41, 30, 57, "the backend's consistent index is 57"},
		{"an empty log", 0, 0, 57, "the backend's consistent index is 57"},
	} {
		t.Run(c.reason, func(t *testing.T) {
			err := wal.CheckComplete(c.last, c.commit, c.applied)
			says := func(ok bool, expected string) {
				t.Helper()
				explain.That(t, ok, explain.Case{Given: asked(c.last, c.commit, c.applied), Expected: explain.Phrase(expected), Got: fmt.Sprint(err), Rule: rulePromise})
			}
			says(err != nil, "an error")
			says(errors.Is(err, wal.ErrLostEntries), "an error that wraps ErrLostEntries")
			text := fmt.Sprintf("the log ends at index %d, %s", c.last, c.index)
			says(strings.Contains(err.Error(), text), explain.Sprintf("an error that says %q", text))
		})
	}
}
