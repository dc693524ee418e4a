// Package zaplog writes the same lines as etcd's logger zap, which many programs read: JSON, with
// level, ts, caller and msg first, in this order. The commands etcd and etcdctl log with it.
//
//	{"level":"info","ts":"2026-12-19T22:10:54.555Z","caller":"embed/etcd.go:117","msg":"starting etcd","name":"m1"}
package zaplog

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"log/slog"
	"path"
	"reflect"
	"strconv"
	"strings"
	"sync"
	"time"
)

// Levels above slog's. An error that ends the process is fatal.
const (
	LevelPanic = slog.LevelError + 4
	LevelFatal = slog.LevelError + 8
)

// LevelName returns zap's name of a level.
func LevelName(l slog.Level) string {
	switch {
	case l >= LevelFatal:
		return "fatal"
	case l >= LevelPanic:
		return "panic"
	}
	return strings.ToLower(l.String())
}

// handler lets slog's JSON handler write all fields except the first two into a buffer. Handlers
// derived by WithAttrs and WithGroup share the buffer and its lock.
type handler struct {
	rest slog.Handler
	line *sharedLine
}

type sharedLine struct {
	mu   sync.Mutex
	buf  bytes.Buffer
	out  io.Writer
	zone *time.Location
}

// NewHandler returns a handler that omits records below level, and writes times in zone.
func NewHandler(out io.Writer, level slog.Leveler, zone *time.Location) slog.Handler {
	line := &sharedLine{out: out, zone: zone}
	options := &slog.HandlerOptions{Level: level, AddSource: true, ReplaceAttr: likeZap}
	return &handler{line: line, rest: slog.NewJSONHandler(&line.buf, options)}
}

// Enabled implements slog.Handler.
func (z *handler) Enabled(ctx context.Context, l slog.Level) bool { return z.rest.Enabled(ctx, l) }

// Handle implements slog.Handler.
func (z *handler) Handle(ctx context.Context, r slog.Record) error {
	z.line.mu.Lock()
	defer z.line.mu.Unlock()
	z.line.buf.Reset()
	ts := r.Time.In(z.line.zone).Format("2006-01-02T15:04:05.000000Z0700")
	fmt.Fprintf(&z.line.buf, `{"level":%q,"ts":%q,`, LevelName(r.Level), ts)
	head := z.line.buf.Len()
	if err := z.rest.Handle(ctx, r); err != nil {
		return err
	}
	b := z.line.buf.Bytes()
	_, err := z.line.out.Write(append(b[:head], b[head+1:]...)) // without the second {
	return err
}

// WithAttrs implements slog.Handler.
func (z *handler) WithAttrs(attrs []slog.Attr) slog.Handler {
	return &handler{line: z.line, rest: z.rest.WithAttrs(attrs)}
}

// WithGroup implements slog.Handler.
func (z *handler) WithGroup(name string) slog.Handler {
	return &handler{line: z.line, rest: z.rest.WithGroup(name)}
}

// likeZap removes the fields that Handle has written, and formats values as zap does: a duration as
// 1.5s, and an ID with its String method.
func likeZap(groups []string, a slog.Attr) slog.Attr {
	if len(groups) == 0 {
		switch a.Key {
		case slog.TimeKey, slog.LevelKey:
			return slog.Attr{}
		case slog.SourceKey:
			if s, ok := a.Value.Any().(*slog.Source); ok {
				file := path.Join(path.Base(path.Dir(s.File)), path.Base(s.File))
				return slog.String("caller", file+":"+strconv.Itoa(s.Line))
			}
		}
	}
	switch v := a.Value.Any().(type) {
	case time.Duration:
		a.Value = slog.StringValue(v.String())
	case error: // slog writes its text
	case fmt.Stringer:
		if p := reflect.ValueOf(v); p.Kind() != reflect.Pointer || !p.IsNil() { // else it is null
			a.Value = slog.StringValue(v.String())
		}
	}
	return a
}
