package members

import (
	"context"
	"log/slog"
	"testing/synctest"
)

// StreamError returns the error that ended the last stream from a peer, or nil if none has ended. It waits
// until all goroutines are idle.
func (m *Member) StreamError() error {
	synctest.Wait()
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.streamError
}

// streamLog is a slog.Handler that keeps the error of a decoder. A Transport shows it only in its log.
type streamLog struct{ m *Member }

func (l streamLog) Enabled(context.Context, slog.Level) bool { return true }
func (l streamLog) WithAttrs([]slog.Attr) slog.Handler       { return l }
func (l streamLog) WithGroup(string) slog.Handler            { return l }

func (l streamLog) Handle(_ context.Context, r slog.Record) error {
	if r.Message != "lost a stream from a peer" {
		return nil
	}
	l.m.mu.Lock()
	defer l.m.mu.Unlock()
	for a := range r.Attrs {
		if err, ok := a.Value.Any().(error); ok {
			l.m.streamError = err
		}
	}
	return nil
}
