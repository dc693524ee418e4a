//go:build ignore

// This is an alternative solution to lab 5A, which `go run ./labs verify` uses to prove that the tests
// accept more than one correct answer.
package wal

import (
	"bytes"
	"fmt"

	"insideetcd/ch03-etcdraft/raftpb"
)

// place truncates the list at the entry's position, and then appends the entry.
func (r *replay) place(e raftpb.Entry) error {
	before := e.Index - r.start.Index - 1 // the number of entries that precede it
	if before > r.length {
		return fmt.Errorf("entry %d follows entry %d: %w", e.Index, r.start.Index+r.length, ErrSliceOutOfRange)
	}
	if !r.countOnly {
		r.ents = r.ents[:before]
		e.Data = bytes.Clone(e.Data)
		r.ents = append(r.ents, e)
	}
	r.length = before + 1
	return nil
}
