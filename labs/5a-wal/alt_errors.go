//go:build ignore

// This is an alternative solution to lab 5A, which `go run ./labs verify` uses to prove that the tests
// accept more than one correct answer.
package wal

import "fmt"

// CheckComplete applies the same check to each of the two indexes in turn.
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
