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

// These readers defend a member against a peer that sends too much, sends too slowly, or stops
// reading. The way of a message can be understood without them.

// budgetReader reads at most maxBytes bytes, and all readers with the same budget together read no
// more.
type budgetReader struct {
	r        io.Reader
	budget   *atomic.Int64
	maxBytes int64
	held     int64
}

var (
	errTooLong     = errors.New("rafthttp: the message is longer than allowed")
	errBusyReading = errors.New("rafthttp: too many bytes of messages are being read already")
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
	// The minimum rate of a sender: minRateBytes in each minRatePeriod.
	minRateBytes  = 64 << 10
	minRatePeriod = 30 * time.Second
)

// minRateReader reads a body of any length, as long as it arrives at the minimum rate: then the
// server's deadline for the request is extended.
type minRateReader struct {
	r       io.Reader
	control *http.ResponseController
	since   time.Time // when the current period began
	got     int       // bytes in this period
}

func (s *minRateReader) Read(b []byte) (int, error) {
	if now := time.Now(); now.Sub(s.since) > minRatePeriod {
		if !s.since.IsZero() && s.got < minRateBytes {
			return 0, fmt.Errorf("rafthttp: the sender sent only %d bytes in %v", s.got, now.Sub(s.since))
		}
		s.since, s.got = now, 0
		_ = s.control.SetReadDeadline(now.Add(2 * minRatePeriod)) // an error means that there is no deadline
	}
	n, err := s.r.Read(b)
	s.got += n
	return n, err
}

// watchedReader detects that it is no longer read.
type watchedReader struct {
	r        io.Reader
	read     atomic.Int64 // bytes
	ended    atomic.Bool
	progress chan struct{} // has a token after each Read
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

// watch calls cancel when the receiver stops reading, or does not answer after the last byte.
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
