//go:build unix

package limit

import (
	"net"
	"syscall"

	"golang.org/x/sys/unix"
)

// hasPending reports whether the client has sent data that the server has been too busy to read.
func hasPending(c net.Conn) (pending bool) {
	socket, ok := c.(syscall.Conn)
	if !ok {
		return false
	}
	raw, err := socket.SyscallConn()
	if err != nil {
		return false // already closed
	}
	_ = raw.Control(func(fd uintptr) {
		n, _, err := unix.Recvfrom(int(fd), make([]byte, 1), unix.MSG_PEEK|unix.MSG_DONTWAIT)
		pending = err == nil && n > 0
	})
	return pending
}
