package tornlog

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch05-wal-snap/wal"
	"insideetcd/labs/internal/explain"
)

// Task 5A.1: detecting lost entries. These tests call CheckComplete directly.

// describeIndexes describes the arguments of a call to CheckComplete.
func describeIndexes(last, commit, applied uint64) string {
	return explain.Sprintf(lang.Text{
		EN: "the log ends at index %d, HardState.Commit is %d, the backend's consistent index is %d",
		ZH: "最後一個條目的索引是%d，提交索引是%d，consistent index是%d",
	}, last, commit, applied)
}

// CheckComplete accepts a log whose last index is at least the commit index and the index that the backend has
// applied.
func TestALogThatReachesFarEnoughIsComplete(t *testing.T) {
	for _, c := range []struct {
		reason                string
		last, commit, applied uint64
	}{
		{"nothing was ever saved", 0, 0, 0},
		{"a log without a backend", 7, 7, 0},
		{"everything is committed and applied", 7, 7, 7},
		{"the last entries are not committed yet", 7, 3, 3},
		{"the saved commit index lags behind the backend", 7, 3, 5},
		{"the backend has applied the last entry", 7, 3, 7},
	} {
		t.Run(c.reason, func(t *testing.T) {
			got := wal.CheckComplete(c.last, c.commit, c.applied)
			explain.That(t, got == nil, explain.Case{
				Given:    describeIndexes(c.last, c.commit, c.applied),
				Expected: explain.Phrase(lang.Text{EN: "no error", ZH: "沒有錯誤"}),
				Got:      fmt.Sprint(got),
				Rule:     ruleReach,
			})
		})
	}
}

func TestMissingEntriesAreReported(t *testing.T) {
	for _, c := range []struct {
		reason                string
		last, commit, applied uint64
		index                 string // how the error names the index that is too high, or "" if both are
	}{
		{"one committed entry is missing", 41, 42, 0, "HardState.Commit is 42"},
		{"many committed entries are missing", 41, 57, 30, "HardState.Commit is 57"},
		{"one applied entry is missing", 41, 41, 42, "the backend's consistent index is 42"},
		{"applied entries are missing and the commit index lags", 41, 30, 57, "the backend's consistent index is 57"},
		{"an empty log", 0, 0, 57, "the backend's consistent index is 57"},
		{"an empty log with a commit index", 0, 57, 0, "HardState.Commit is 57"},
		{"the backend has applied every entry that is left", 41, 57, 41, "HardState.Commit is 57"},
		{"both indexes are too high", 41, 57, 50, ""},
		{"both indexes are too high and the commit index lags", 41, 50, 57, ""},
		{"both indexes are too high and equal", 41, 57, 57, ""},
	} {
		t.Run(c.reason, func(t *testing.T) {
			err := wal.CheckComplete(c.last, c.commit, c.applied)
			check := func(ok bool, expected explain.Words) {
				t.Helper()
				explain.That(t, ok, explain.Case{
					Given:    describeIndexes(c.last, c.commit, c.applied),
					Expected: explain.Phrase(expected),
					Got:      fmt.Sprint(err),
					Rule:     rulePromise,
				})
			}
			check(err != nil, lang.Text{EN: "an error", ZH: "傳回錯誤"})
			check(errors.Is(err, wal.ErrLostEntries), lang.Text{
				EN: "an error that wraps ErrLostEntries",
				ZH: "包裝了ErrLostEntries的錯誤",
			})

			ends := fmt.Sprintf("the log ends at index %d, ", c.last)
			text := ends + c.index
			if c.index == "" { // The error may name either index.
				text = fmt.Sprint(ends, "HardState.Commit is ", c.commit)
				if !strings.Contains(err.Error(), text) {
					text = fmt.Sprint(ends, "the backend's consistent index is ", c.applied)
				}
			}
			want := explain.Sprintf(lang.Text{EN: "an error that says %q", ZH: "錯誤的內容包含%q"}, text)
			check(strings.Contains(err.Error(), text), want)
		})
	}
}
