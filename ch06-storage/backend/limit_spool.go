package backend

import (
	"errors"
	"fmt"
	"io"
	"os"
)

// A spooledSnapshot keeps a slow download from blocking the database.
//
// On Windows, the file can neither grow nor be renamed while a bbolt read transaction is open, and on a
// 32-bit system it cannot grow either. A client that stopped reading its snapshot would thus block a
// commit, and every request behind that commit. On these systems, a goroutine therefore copies the
// snapshot to a temporary file as fast as the disk allows, and ends the transaction. The download reads
// from that file.
type spooledSnapshot struct {
	size  int64
	file  *os.File      // nil if it could not be created
	grown chan struct{} // signals that the file has grown, and is closed when the copying has stopped
	err   error         // why the copying failed; valid once grown is closed
}

// spool starts copying source to a temporary file, and closes source when the copying stops.
func spool(source Snapshot, cfg Config) *spooledSnapshot {
	file, err := createTemp(cfg)
	s := &spooledSnapshot{size: source.Size(), file: file, grown: make(chan struct{}, 1)}
	go func() {
		defer close(s.grown)
		if err == nil {
			_, err = source.WriteTo(s)
		}
		s.err = errors.Join(err, source.Close())
	}()
	return s
}

// Write appends to the temporary file, and wakes up WriteTo.
func (s *spooledSnapshot) Write(p []byte) (int, error) {
	n, err := s.file.Write(p)
	select {
	case s.grown <- struct{}{}:
	default:
	}
	return n, err
}

func (s *spooledSnapshot) Size() int64 { return s.size }

// WriteTo follows the temporary file as it grows. If it waited for the whole copy, the receiver of a
// large snapshot would time out.
func (s *spooledSnapshot) WriteTo(w io.Writer) (written int64, err error) {
	for written < s.size {
		_, isCopying := <-s.grown
		if !isCopying && s.err != nil {
			return written, fmt.Errorf("backend: cannot make a temporary copy of the snapshot: %w", s.err)
		}

		n, err := io.Copy(w, io.NewSectionReader(s.file, written, s.size-written))
		written += n
		if err == nil && !isCopying && written < s.size {
			err = io.ErrUnexpectedEOF
		}
		if err != nil {
			return written, interrupted(written, s.size, err)
		}
	}
	return written, nil
}

func (s *spooledSnapshot) Close() error {
	if s.file == nil {
		return nil
	}

	// Closing the file makes the copying fail, if it is still running. The loop waits for that.
	err := s.file.Close()
	for range s.grown {
	}
	_ = os.Remove(s.file.Name()) // if this fails, the next Open tries again
	return err
}
