// Package zaplog provides a slog handler that imitates zap, the logger that etcd uses, because many tools
// parse etcd's log. Each line is a JSON object that starts with level, ts, caller and msg, in that order.
// Both the etcd and etcdctl commands use this package.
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

// These are zap's levels above slog.LevelError. LevelFatal is for errors that make the process exit.
const (
	LevelPanic = slog.LevelError + 4
	LevelFatal = slog.LevelError + 8
)

// ParseLevel parses one of etcd 3.4's log level names.
func ParseLevel(name string) (slog.Level, error) {
	switch strings.ToLower(name) {
	case "debug":
		return slog.LevelDebug, nil
	case "info":
		return slog.LevelInfo, nil
	case "warn", "warning":
		return slog.LevelWarn, nil
	case "error":
		return slog.LevelError, nil
	case "dpanic", "panic":
		return LevelPanic, nil
	case "fatal":
		return LevelFatal, nil
	}
	return 0, fmt.Errorf("--log-level %q is not one of debug, info, warn, error, panic or fatal", name)
}

// LevelName returns zap's name for a level.
func LevelName(l slog.Level) string {
	switch {
	case l >= LevelFatal:
		return "fatal"
	case l >= LevelPanic:
		return "panic"
	}
	return strings.ToLower(l.String())
}

// A handler formats log records as zap does. It writes the level and timestamp to a buffer, and then lets
// slog's JSON handler append the remaining fields. Handlers derived with WithAttrs and WithGroup share
// that buffer and its lock.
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

// NewHandler returns a handler that writes to out. It drops records below level, and formats timestamps in
// the given time zone.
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
	_, err := z.line.out.Write(append(b[:head], b[head+1:]...)) // drop the JSON handler's opening brace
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

// likeZap is the JSON handler's ReplaceAttr function. It drops the two fields that Handle writes itself,
// and formats the others as zap does. For example, a duration or an ID is written using its String method.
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
	case error: // slog already writes the message
	case fmt.Stringer:
		if p := reflect.ValueOf(v); p.Kind() != reflect.Pointer || !p.IsNil() { // a nil pointer stays null
			a.Value = slog.StringValue(v.String())
		}
	}
	return a
}
