package rafthttp

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"sync/atomic"
	"time"
)

// The readers in this file protect a member from a peer that sends too much, sends too slowly, or stops
// reading. You do not need them to understand how messages are delivered.

// A budgetReader is one of a group of readers that share a byte limit. Read fails once the group as a whole
// has read more than maxBytes. The release method subtracts this reader's bytes from the group's total.
type budgetReader struct {
	r        io.Reader
	budget   *atomic.Int64 // the bytes held by all readers
	maxBytes int64
	held     int64 // the bytes held by this reader
}

var (
	errTooLong     = errors.New("rafthttp: the message is longer than allowed")
	errBusyReading = errors.New("rafthttp: too much message data is already being read")
)

const bodyChunk = 64 << 10

func (b *budgetReader) Read(p []byte) (int, error) {
	n, err := b.r.Read(p[:min(len(p), bodyChunk)])
	b.held += int64(n)
	total := b.budget.Add(int64(n))
	switch {
	case b.held > b.maxBytes:
		return n, errTooLong
	case total > b.maxBytes:
		return n, errBusyReading
	}
	return n, err
}

func (b *budgetReader) release() { b.budget.Add(-b.held) }

const (
	// A snapshot's sender must deliver at least minRateBytes in every minRatePeriod.
	minRateBytes  = 64 << 10
	minRatePeriod = 30 * time.Second
)

// A minRateReader reads a request body that may take arbitrarily long to arrive. It keeps extending the
// server's read deadline as long as the sender maintains a minimum rate, and fails otherwise.
type minRateReader struct {
	r       io.Reader
	control *http.ResponseController
	since   time.Time // when the current period began
	got     int       // the bytes read in the current period
}

func (s *minRateReader) Read(b []byte) (int, error) {
	if now := time.Now(); now.Sub(s.since) > minRatePeriod {
		if !s.since.IsZero() && s.got < minRateBytes {
			return 0, fmt.Errorf("rafthttp: the sender sent only %d bytes in %v", s.got, now.Sub(s.since))
		}
		s.since, s.got = now, 0
		_ = s.control.SetReadDeadline(now.Add(2 * minRatePeriod)) // if unsupported, there is no deadline to extend
	}
	n, err := s.r.Read(b)
	s.got += n
	return n, err
}

// A watchedReader wraps the body of a snapshot request, so that its watch method can tell whether the body
// is still being read.
type watchedReader struct {
	r        io.Reader
	read     atomic.Int64  // the number of bytes read so far
	ended    atomic.Bool   // whether r has reached EOF
	progress chan struct{} // receives a token after each Read
}

func (w *watchedReader) Read(b []byte) (int, error) {
	n, err := w.r.Read(b)
	w.read.Add(int64(n))
	if err == io.EOF {
		w.ended.Store(true)
	}
	select {
	case w.progress <- struct{}{}:
	default:
	}
	return n, err
}

// watch calls cancel if the receiver of the snapshot stops reading, or takes too long to respond after the
// last byte. It returns after calling cancel, or when ctx is done.
func (w *watchedReader) watch(ctx context.Context, cancel context.CancelCauseFunc) {
	for {
		limit := snapshotStall
		if w.ended.Load() {
			limit = snapshotResponseTimeout
		}

		timer := time.NewTimer(limit)
		select {
		case <-w.progress:
			timer.Stop()
		case <-timer.C:
			cancel(fmt.Errorf("rafthttp: the receiver of a snapshot did nothing for %v", limit))
			return
		case <-ctx.Done():
			timer.Stop()
			return
		}
	}
}
