// Package loopback finds unused local addresses for servers that run in other processes, and that
// therefore have to be told their addresses before they start.
package loopback

import (
	"errors"
	"fmt"
	"net"
	"os"
	"strconv"
	"sync/atomic"
	"time"
)

// first and count define the range of ports to choose from. It lies below the ephemeral range, so an
// outgoing connection cannot take a server's port while the server is down.
const first, count = 20000, 12000

var next atomic.Int64

// claimTime is how long a chosen port stays reserved, so that no other user of this package picks
// it. The server's own TCP listener would not be enough to protect the port, because the server
// starts listening only some time after the port is chosen, and stops whenever a test kills it.
const claimTime = 5 * time.Minute

// Listen listens on a free port of 127.0.0.1.
func Listen() (net.Listener, error) {
	for range count {
		// Mixing in the PID makes different processes start at different ports.
		port := first + (int64(os.Getpid())*61+next.Add(1))%count
		addr := net.JoinHostPort("127.0.0.1", strconv.FormatInt(port, 10))

		// Reserve the port by binding the UDP port with the same number, which the servers never use.
		claim, err := net.ListenPacket("udp", addr)
		if err != nil {
			continue
		}
		time.AfterFunc(claimTime, func() { claim.Close() })
		if l, err := net.Listen("tcp", addr); err == nil {
			return l, nil
		}
	}
	return nil, errors.New("no free port on 127.0.0.1 between 20000 and 32000")
}

// FreeAddr returns an unused address of the form HOST:PORT.
func FreeAddr() (string, error) {
	l, err := Listen()
	if err != nil {
		return "", err
	}
	return l.Addr().String(), release(l)
}

// release closes l, and waits until its port is free. If another goroutine is starting a program, the new
// process has a copy of the listener for a few milliseconds, during which a server could not use the port.
func release(l net.Listener) error {
	if err := l.Close(); err != nil {
		return err
	}
	for range 10000 {
		conn, _ := net.DialTimeout("tcp", l.Addr().String(), time.Second)
		if conn == nil {
			return nil
		}
		conn.Close()
		time.Sleep(time.Millisecond)
	}
	return fmt.Errorf("another program has taken %s", l.Addr())
}

// Free is like [FreeAddr], but fails the test on an error.
func Free(t interface {
	Helper()
	Fatal(args ...any)
}) string {
	t.Helper()
	addr, err := FreeAddr()
	if err != nil {
		t.Fatal(err)
	}
	return addr
}
