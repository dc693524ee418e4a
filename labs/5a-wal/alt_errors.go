//go:build ignore

// This is an alternative solution to lab 5A, which `go run ./labs verify` uses to prove that the tests
// accept more than one correct answer.
package wal

import "fmt"

// CheckComplete returns an error if the log ends before the commit index or the consistent index. This
// version uses one helper function for both checks.
func CheckComplete(lastIndex, commit, consistentIndex uint64) error {
	beyond := func(index uint64, witness string) error {
		if index <= lastIndex {
			return nil
		}
		return fmt.Errorf("%w: the log ends at index %d, %s is %d", ErrLostEntries, lastIndex, witness, index)
	}
	if err := beyond(consistentIndex, "the backend's consistent index"); err != nil {
		return err
	}
	return beyond(commit, "HardState.Commit")
}
