package limit

import "net"

// hasPending reports whether a connection has unread data. On Windows it always returns false.
func hasPending(net.Conn) bool { return false }
