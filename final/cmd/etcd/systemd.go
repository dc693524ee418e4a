package main

import (
	"bytes"
	"fmt"
	"net"
	"strings"
)

// States for the service manager, as sd_notify(3) defines them. A unit of type notify, such as
// Debian's, has started only after the first one.
const (
	readyState    = "READY=1"
	stoppingState = "STOPPING=1"
)

// notify sends a state to the service manager, if the variable NOTIFY_SOCKET has its socket.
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

// journal writes lines of the log to systemd's journal, in its native protocol: a datagram of
// NAME=VALUE lines (systemd.journal-fields(7)).
type journal struct{ conn net.Conn }

func openJournal(socket string) (*journal, error) {
	conn, err := net.Dial("unixgram", socket)
	if err != nil {
		return nil, fmt.Errorf("systemd/journal: %w; you can leave it out, because a service's standard error goes to the journal too", err)
	}
	return &journal{conn: conn}, nil
}

// Write sends one line.
func (j *journal) Write(line []byte) (int, error) {
	_, err := fmt.Fprintf(j.conn, "SYSLOG_IDENTIFIER=etcd\nPRIORITY=%d\nMESSAGE=%s\n", priority(line), bytes.TrimSuffix(line, []byte("\n")))
	return len(line), err
}

// priority returns syslog's number for the level of a line, in both log formats.
func priority(line []byte) int {
	for _, l := range []struct {
		text, json string
		priority   int
	}{
		{" level=FATAL ", `{"level":"fatal"`, 0}, {" level=PANIC ", `{"level":"panic"`, 2},
		{" level=ERROR ", `{"level":"error"`, 3}, {" level=WARN ", `{"level":"warn"`, 4},
		{" level=DEBUG ", `{"level":"debug"`, 7},
	} {
		if bytes.HasPrefix(line, []byte(l.json)) || bytes.Contains(line[:min(60, len(line))], []byte(l.text)) {
			return l.priority
		}
	}
	return 6
}
