package main

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"log/slog"
	"os"
	"slices"
	"strings"
	"time"

	"insideetcd/final/embed/zaplog"
)

// logOptions holds the flags that configure logging.
type logOptions struct {
	level, logger, format string
	outputs               []string
	debug                 bool
}

// newLogger returns a logger, and a variable through which its level can be changed later. It also installs
// the logger as slog's default, for packages that are not given a logger.
func newLogger(o logOptions, stdout, stderr io.Writer) (*slog.Logger, *slog.LevelVar, error) {
	first, err := zaplog.ParseLevel(cmp.Or(o.level, "info"))
	if err != nil {
		return nil, nil, err
	}
	if o.debug {
		first = slog.LevelDebug
	}
	if err := o.check(); err != nil {
		return nil, nil, err
	}
	level := new(slog.LevelVar)
	level.Set(first)

	var outputs []io.Writer
	for _, name := range o.outputs {
		out, err := openOutput(name, stdout, stderr)
		if err != nil {
			return nil, nil, fmt.Errorf("--log-outputs: %w", err)
		}
		outputs = append(outputs, out)
	}

	var h slog.Handler = zaplog.NewHandler(io.MultiWriter(outputs...), level, time.Local)
	if !o.json() {
		options := &slog.HandlerOptions{Level: level, ReplaceAttr: nameLevel}
		h = slog.NewTextHandler(io.MultiWriter(outputs...), options)
	}
	lg := slog.New(h)
	slog.SetDefault(lg)
	return lg, level, nil
}

func openOutput(name string, stdout, stderr io.Writer) (io.Writer, error) {
	switch name {
	case "default", "stderr":
		return stderr, nil
	case "stdout":
		return stdout, nil
	case "systemd/journal":
		return openJournal(journalSocket)
	}
	return os.OpenFile(name, os.O_CREATE|os.O_WRONLY|os.O_APPEND, 0o600)
}

func (o logOptions) check() error {
	if !slices.Contains([]string{"zap", "slog", "capnslog"}, o.logger) {
		return fmt.Errorf("--logger %q is not one of zap, slog or capnslog", o.logger)
	}
	if !slices.Contains([]string{"", "json", "console"}, o.format) {
		return fmt.Errorf("--log-format %q is neither json nor console", o.format)
	}
	return nil
}

// json reports whether to log in JSON. The flag --log-format decides, if it is set. Otherwise the log
// is in JSON only if --logger is zap.
func (o logOptions) json() bool { return o.format == "json" || o.format == "" && o.logger == "zap" }

// reportEnd writes a fatal error both to the log and, as plain text, to standard error. If the log itself
// goes to standard error, the error is written only once: as a log entry if the log is in JSON, and as
// plain text otherwise.
func (o logOptions) reportEnd(lg *slog.Logger, stderr io.Writer, err error) {
	same := slices.Contains(o.outputs, "default") || slices.Contains(o.outputs, "stderr")
	if o.json() || !same {
		lg.Log(context.Background(), zaplog.LevelFatal, "etcd is exiting", "error", err)
	}
	if !o.json() || !same {
		fail(stderr, err)
	}
}

// nameLevel makes slog's text handler print FATAL and PANIC instead of ERROR+8 and ERROR+4.
func nameLevel(groups []string, a slog.Attr) slog.Attr {
	if l, ok := a.Value.Any().(slog.Level); ok && len(groups) == 0 && a.Key == slog.LevelKey {
		a.Value = slog.StringValue(strings.ToUpper(zaplog.LevelName(l)))
	}
	return a
}
