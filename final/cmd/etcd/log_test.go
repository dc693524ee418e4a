package main

import (
	"bytes"
	"encoding/json"
	"errors"
	"io"
	"log/slog"
	"net"
	"net/url"
	"regexp"
	"runtime"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"insideetcd/ch01-intro/support/testenv"
	"insideetcd/final/embed/zaplog"
)

// logged returns what a logger with these options writes on standard error.
func logged(t *testing.T, o logOptions, write func(*slog.Logger)) string {
	t.Helper()
	before := slog.Default()
	defer slog.SetDefault(before)
	var stderr bytes.Buffer
	o.outputs = []string{"default"}
	lg, _, err := newLogger(o, io.Discard, &stderr)
	require.NoError(t, err)
	write(lg)
	return stderr.String()
}

// Programs that collect logs depend on the names of these fields, and some also depend on their order.
func TestLogLinesMatchZap(t *testing.T) {
	line := logged(t, logOptions{level: "info", logger: "zap"}, func(lg *slog.Logger) {
		// The String method of stringer returns "8e9e".
		lg.With("member", stringer{}).Warn("a \"word\"",
			"took", 1500*time.Millisecond, "urls", []string{"a", "b"}, "error", errors.New("no"), "n", 7)
		lg.Debug("not asked for")
	})
	require.Regexp(t, regexp.MustCompile(`^\{"level":"warn","ts":"\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d\.\d{6}(Z|[+-]\d{4})","caller":"etcd/log_test.go:\d+","msg":"a \\"word\\"",`+
		`"member":"8e9e","took":"1.5s","urls":\["a","b"\],"error":"no","n":7\}\n$`), line)
	var fields map[string]any
	require.NoError(t, json.Unmarshal([]byte(line), &fields))
}

// Logging a nil pointer must not panic.
func TestLoggingANilPointerDoesNotPanic(t *testing.T) {
	for _, logger := range []string{"zap", "slog"} {
		logNil := func(lg *slog.Logger) { lg.Info("m", "url", (*url.URL)(nil)) }
		line := logged(t, logOptions{level: "info", logger: logger}, logNil)
		require.Regexp(t, `null|nil`, line)
	}
}

type stringer struct{}

func (stringer) String() string { return "8e9e" }

// An explicit format overrides the default format of the logger. The levels fatal and panic both suppress
// errors.
func TestFormatsAndLevels(t *testing.T) {
	write := func(lg *slog.Logger) { lg.Error("e"); lg.Log(t.Context(), zaplog.LevelFatal, "f") }
	require.Contains(t, logged(t, logOptions{level: "info", logger: "slog"}, write), "level=FATAL msg=f")
	require.Contains(t, logged(t, logOptions{level: "info", logger: "zap", format: "console"}, write),
		"level=FATAL msg=f")
	require.Contains(t, logged(t, logOptions{level: "info", logger: "slog", format: "json"}, write), `"msg":"f"`)
	require.NotContains(t, logged(t, logOptions{level: "fatal", logger: "slog"}, write), "msg=e")
	require.NotContains(t, logged(t, logOptions{level: "panic", logger: "slog"}, write), "msg=e")
}

// The error that stops the server is written to the log (inLog) and as plain text to standard error (inText). If
// the log itself goes to standard error, the error must appear only once: in the log if that is JSON, and as
// plain text otherwise.
func TestTheFinalErrorIsWrittenOnce(t *testing.T) {
	for _, c := range []struct {
		o             logOptions
		inLog, inText bool
	}{
		{logOptions{logger: "slog", outputs: []string{"default"}}, false, true},
		{logOptions{logger: "zap", outputs: []string{"stderr"}}, true, false},
		{logOptions{logger: "slog", outputs: []string{"/var/log/etcd"}}, true, true},
		{logOptions{logger: "zap", outputs: []string{"/var/log/etcd"}}, true, true},
	} {
		var log, stderr bytes.Buffer
		c.o.reportEnd(slog.New(slog.NewTextHandler(&log, nil)), &stderr, errors.New("the disk is full"))
		require.Equal(t, c.inLog, log.Len() > 0, c.o)
		require.Equal(t, c.inText, stderr.Len() > 0, c.o)
	}
}

// Each log line is sent to systemd's journal with the syslog priority of its level: 3 for an error, 4 for a
// warning and 6 for information. If the journal's socket is missing, the error tells the operator what to do.
func TestTheJournalReceivesTheLevel(t *testing.T) {
	if runtime.GOOS == "windows" {
		t.Skip("Windows has neither systemd's journal nor Unix sockets for datagrams")
	}
	socket := testenv.SocketPath(t)
	l, err := net.ListenUnixgram("unixgram", &net.UnixAddr{Name: socket, Net: "unixgram"})
	require.NoError(t, err)
	defer l.Close()
	require.NoError(t, l.SetReadDeadline(time.Now().Add(10*time.Second)))
	j, err := openJournal(socket)
	require.NoError(t, err)
	defer j.conn.Close()
	for line, want := range map[string]string{
		`{"level":"warn","ts":"x"}`:        "4",
		"time=x level=ERROR msg=a":         "3",
		"time=x level=INFO msg=level=WARN": "6",
	} {
		_, err = j.Write([]byte(line + "\n"))
		require.NoError(t, err)
		b := make([]byte, 200)
		n, err := l.Read(b)
		require.NoError(t, err)
		require.Equal(t, "SYSLOG_IDENTIFIER=etcd\nPRIORITY="+want+"\nMESSAGE="+line+"\n", string(b[:n]))
	}
	_, err = openJournal(socket + ".gone")
	require.ErrorContains(t, err, "leave it out")
}
