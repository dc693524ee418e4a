package main

import (
	"bytes"
	"fmt"
	"net"
	"strings"
)

// These are the states that the server reports to the service manager, as defined in sd_notify(3). A
// systemd unit with Type=notify, such as Debian's, does not count as started until the server sends readyState.
const (
	readyState    = "READY=1"
	stoppingState = "STOPPING=1"
)

// notify sends a state, such as readyState, to the service manager (systemd). It does nothing unless
// NOTIFY_SOCKET is set in environ.
func notify(environ []string, state string) error {
	socket := ""
	for _, kv := range environ {
		if value, ok := strings.CutPrefix(kv, "NOTIFY_SOCKET="); ok {
			socket = value
		}
	}
	if socket == "" {
		return nil
	}

	conn, err := net.Dial("unixgram", socket)
	if err == nil {
		defer conn.Close()
		_, err = conn.Write([]byte(state))
	}
	if err != nil {
		return fmt.Errorf("sending %s to the service manager: %w", state, err)
	}
	return nil
}

const journalSocket = "/run/systemd/journal/socket"

// journal is a log output that writes to the systemd journal in its native protocol. Each entry is one
// datagram of NAME=VALUE lines; see systemd.journal-fields(7).
type journal struct{ conn net.Conn }

func openJournal(socket string) (*journal, error) {
	conn, err := net.Dial("unixgram", socket)
	if err != nil {
		return nil, fmt.Errorf("systemd/journal: %w; you can leave it out, because a service's standard error goes to the journal too", err)
	}
	return &journal{conn: conn}, nil
}

// Write sends one log line as a journal entry.
func (j *journal) Write(line []byte) (int, error) {
	_, err := fmt.Fprintf(j.conn, "SYSLOG_IDENTIFIER=etcd\nPRIORITY=%d\nMESSAGE=%s\n",
		priority(line), bytes.TrimSuffix(line, []byte("\n")))
	return len(line), err
}

// priority returns the syslog priority for a log line, which may be in either text or JSON format.
func priority(line []byte) int {
	for _, l := range []struct {
		text, json string
		priority   int
	}{
		{" level=FATAL ", `{"level":"fatal"`, 0},
		{" level=PANIC ", `{"level":"panic"`, 2},
		{" level=ERROR ", `{"level":"error"`, 3},
		{" level=WARN ", `{"level":"warn"`, 4},
		{" level=DEBUG ", `{"level":"debug"`, 7},
	} {
		if bytes.HasPrefix(line, []byte(l.json)) || bytes.Contains(line[:min(60, len(line))], []byte(l.text)) {
			return l.priority
		}
	}
	return 6 // info
}
