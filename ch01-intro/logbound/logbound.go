// Package logbound keeps clients and other members from filling this process's log, since a request
// can cause a log line. A line has a maximum length (Handler). A problem with every message is
// logged when it begins and when it is over, not for each message (Incident).
package logbound

import (
	"context"
	"fmt"
	"log/slog"
	"strings"
	"sync"
	"sync/atomic"
	"time"
)

// mostBytes is the maximum length of one value. Paths and lists of URLs are shorter.
const maxBytes = 1 << 10

// Handler passes lines to next, with every value cut to 1 KiB: names, keys, URLs and other data of
// requests, also inside errors.
func Handler(next slog.Handler) slog.Handler { return handler{next} }

type handler struct{ next slog.Handler }

func (h handler) Enabled(ctx context.Context, level slog.Level) bool {
	return h.next.Enabled(ctx, level)
}

func (h handler) Handle(ctx context.Context, r slog.Record) error {
	short := slog.NewRecord(r.Time, r.Level, cut(r.Message), r.PC)
	r.Attrs(func(a slog.Attr) bool {
		short.AddAttrs(cutAttr(a))
		return true
	})
	return h.next.Handle(ctx, short)
}

func (h handler) WithAttrs(attrs []slog.Attr) slog.Handler {
	return handler{h.next.WithAttrs(cutAttrs(attrs))}
}

func (h handler) WithGroup(name string) slog.Handler { return handler{h.next.WithGroup(name)} }

func cutAttrs(attrs []slog.Attr) []slog.Attr {
	short := make([]slog.Attr, len(attrs))
	for i, a := range attrs {
		short[i] = cutAttr(a)
	}
	return short
}

func cutAttr(a slog.Attr) slog.Attr {
	a.Value = a.Value.Resolve()
	switch a.Value.Kind() {
	case slog.KindString:
		a.Value = slog.StringValue(cut(a.Value.String()))
	case slog.KindGroup:
		a.Value = slog.GroupValue(cutAttrs(a.Value.Group())...)
	case slog.KindAny:
		// Leave a short value as it is, so that a JSON handler can still show its structure.
		if text := fmt.Sprintf("%+v", a.Value.Any()); len(text) > maxBytes {
			a.Value = slog.StringValue(cut(text))
		}
	}
	return a
}

func cut(s string) string {
	if len(s) <= maxBytes {
		return s
	}
	return fmt.Sprintf("%s… (%d bytes)", strings.ToValidUTF8(s[:maxBytes], ""), len(s))
}

// quietTime is the time without a failure after which an incident is over. A full queue has space
// for one message now and then, and is full again at once.
const quietTime = 5 * time.Second

// Incident is a period in which the same failure occurs again and again. The zero value is ready to
// use, and safe for concurrent use.
//
//	if s.Occurred() {
//		lg.Warn("messages are dropped")            // the first of them
//	}
//	…
//	if n, lasted, over := s.Ended(); over {            // called after each success
//		lg.Info("no message is dropped any more", "dropped", n, "for", lasted)
//	}
type Incident struct {
	on          atomic.Bool // so that Ended is fast while there is no failure
	mu          sync.Mutex
	count       int
	first, last time.Time
}

// Occurred records a failure. It reports whether it is the first of the incident.
func (s *Incident) Occurred() (first bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.last = time.Now()
	if s.count == 0 {
		s.first = s.last
		s.on.Store(true)
	}
	s.count++
	return s.count == 1
}

// Ended reports once that there was no failure for five seconds, with the number of failures before
// that and the time between the first and the last.
func (s *Incident) Ended() (count int, lasted time.Duration, over bool) {
	if !s.on.Load() {
		return 0, 0, false
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.count == 0 || time.Since(s.last) < quietTime {
		return 0, 0, false
	}
	count, lasted = s.count, s.last.Sub(s.first)
	s.count = 0
	s.on.Store(false)
	return count, lasted, true
}
