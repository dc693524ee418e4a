package hop

import (
	"encoding/json"
	"errors"
	"os"
	"sync"
)

// A File records the steps of a member's proposals and elections, as one JSON-encoded [Hop] per line.
// A member that restarts appends to its file, so the hops from before a crash are kept. A File is
// safe for concurrent use. To read the files of a cluster, run
//
//	go run ./ch02-raft trace FILE…
type File struct {
	member string

	mu   sync.Mutex
	file *os.File
	err  error // the first failed write
}

// OpenFile opens or creates the file at path, and returns a File that records member's steps in it.
func OpenFile(path, member string) (*File, error) {
	file, err := os.OpenFile(path, os.O_APPEND|os.O_CREATE|os.O_WRONLY, 0o600)
	if err != nil {
		return nil, err
	}
	return &File{member: member, file: file}, nil
}

// Hook implements [Hook]. It writes each line immediately, so nothing is lost if the process is
// killed. It omits reads and heartbeats, which would fill the file even when no data changes.
func (f *File) Hook(step Step, of IDs) {
	switch step {
	case Asked, Confirming, Questioned, Confirmed, CaughtUp, Woken:
		return
	}
	if of == (IDs{}) {
		return // nothing connects this step with a proposal
	}

	f.mu.Lock()
	defer f.mu.Unlock()
	if f.err == nil {
		f.err = json.NewEncoder(f.file).Encode(Capture(f.member, step, of))
	}
}

// Close closes the file. It also returns an error if any earlier write has failed.
func (f *File) Close() error {
	f.mu.Lock()
	defer f.mu.Unlock()
	return errors.Join(f.err, f.file.Close())
}
