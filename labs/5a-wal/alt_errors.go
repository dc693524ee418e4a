//go:build ignore

// Another solution of lab 5A. `go run ./labs verify` proves that it passes, too.
package wal

import "fmt"

// CheckComplete checks one index after the other.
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
