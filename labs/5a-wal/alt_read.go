//go:build ignore

// This is an alternative solution to lab 5A, which `go run ./labs verify` uses to prove that the tests
// accept more than one correct answer.
package wal

import (
	"bytes"
	"fmt"

	"insideetcd/ch03-etcdraft/raftpb"
)

// place adds e to the entries read so far. This version truncates the list at the position of e, and
// then appends e.
func (r *replay) place(e raftpb.Entry) error {
	before := e.Index - r.start.Index - 1 // the number of entries that precede e
	if last := r.start.Index + uint64(len(r.ents)); e.Index > last+1 {
		return fmt.Errorf("entry %d follows entry %d: %w", e.Index, last, ErrSliceOutOfRange)
	}
	e.Data = bytes.Clone(e.Data)
	r.ents = append(r.ents[:before], e)
	return nil
}
