// Package memnet implements an in-memory network of named hosts, for use where real sockets would
// not work.
//
//	n := memnet.New()
//	l, err := n.Host("a").Listen("a:2380")                  // a net.Listener for http.Server
//	c, err := n.Host("b").DialContext(ctx, "tcp", "a:2380") // for http.Transport.DialContext
//	n.Cut("a", "b")                                         // holds back all bytes between them
//
// Tests that involve timers run in a testing/synctest bubble, whose clock advances only when all of
// its goroutines are blocked on each other or on time. A goroutine that reads from a real socket is
// waiting for the operating system instead, so the clock would never advance. The connections in
// this package block on channels, which lets a test run an hour of heartbeats in milliseconds.
//
// Connections behave like TCP. Bytes arrive in order, a write blocks while the buffer is full, and
// an expired deadline causes os.ErrDeadlineExceeded. After Close, the other side can read the
// remaining bytes and then gets io.EOF, and its writes fail. Cutting a link is like unplugging a
// cable. Neither side gets an error, and reads block until the link is healed or a deadline passes.
package memnet
