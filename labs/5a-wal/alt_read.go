//go:build ignore

// Another solution of lab 5A. `go run ./labs verify` proves that it passes, too.
package wal

import (
	"bytes"
	"fmt"

	"insideetcd/ch03-etcdraft/raftpb"
)

// place cuts the list to the entry's place, then appends it.
func (r *replay) place(e raftpb.Entry) error {
	before := e.Index - r.start.Index - 1 // how many entries stand in front of it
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
