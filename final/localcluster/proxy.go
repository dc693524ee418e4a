package localcluster

import (
	"bufio"
	"bytes"
	"errors"
	"io"
	"net"
	"net/http"
	"slices"
	"sync"
	"time"

	"insideetcd/ch01-intro/ids"
)

const (
	headLimit   = 64 << 10        // the maximum size of the first request's header, in bytes
	headTimeout = 5 * time.Second // how long to wait for that header
	fromHeader  = "X-Server-From"
)

// A proxy forwards connections to one member's peer port.
type proxy struct {
	to     string // the name of the member
	target string // the host:port on which the member listens
	l      net.Listener
	links  *links
	nameOf func(ids.ID) string // returns the name of a member, or "" for an unknown ID

	closing chan struct{} // closed when the proxy shuts down
	wg      sync.WaitGroup

	mu    sync.Mutex
	conns map[net.Conn]bool // the open connections on both sides
	done  bool              // whether close has been called
}

// newProxy returns a proxy that accepts connections from l.
func newProxy(l net.Listener, to, target string, links *links, nameOf func(ids.ID) string) *proxy {
	p := &proxy{
		to:      to,
		target:  target,
		l:       l,
		links:   links,
		nameOf:  nameOf,
		closing: make(chan struct{}),
		conns:   map[net.Conn]bool{},
	}
	p.wg.Go(p.accept)
	return p
}

func (p *proxy) accept() {
	for {
		c, err := p.l.Accept()
		if err != nil {
			return
		}
		if p.keep(c) {
			p.wg.Go(func() { p.serve(c) })
		}
	}
}

// keep records a connection, so that [proxy.reset] can close it later. If the proxy has shut down, keep
// closes the connection instead and returns false.
func (p *proxy) keep(c net.Conn) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.done {
		c.Close()
		return false
	}
	p.conns[c] = true
	return true
}

// drop closes a connection and forgets it.
func (p *proxy) drop(c net.Conn) {
	c.Close()
	p.mu.Lock()
	delete(p.conns, c)
	p.mu.Unlock()
}

// serve connects to the member, and copies data in both directions until one side closes its connection.
func (p *proxy) serve(near net.Conn) {
	defer p.drop(near)
	head, from, err := p.readHead(near)
	if err != nil {
		return
	}

	time.Sleep(p.links.roundTrip) // simulate the TCP handshake
	far, err := net.Dial("tcp", p.target)
	if err != nil || !p.keep(far) {
		return
	}
	defer p.drop(far)

	gone := make(chan struct{}) // closed when the connection ends, to unblock a copy that is held up by a cut link
	end := sync.OnceFunc(func() {
		close(gone)
		near.Close()
		far.Close()
	})
	go func() {
		select {
		case <-p.closing:
			end()
		case <-gone:
		}
	}()

	var both sync.WaitGroup
	both.Go(func() {
		defer end()
		p.carry(far, io.MultiReader(bytes.NewReader(head), near), pair{from, p.to}, gone)
	})
	both.Go(func() {
		defer end()
		p.carry(near, far, pair{p.to, from}, gone)
	})
	both.Wait()
}

// carry copies data in one direction, and pauses whenever that direction of the link is cut.
func (p *proxy) carry(to io.Writer, from io.Reader, direction pair, gone <-chan struct{}) {
	late := p.links.delay(from)
	defer late.Close()
	buf := make([]byte, 64<<10)
	for {
		n, err := late.Read(buf)
		if n > 0 {
			if !p.links.pass(direction, gone) {
				return
			}
			if _, err := to.Write(buf[:n]); err != nil {
				return
			}
		}
		if err != nil {
			return
		}
	}
}

// readHead reads the header of the first request, and returns all the bytes that it has read along with
// the name of the sending member. The name is "" if the request is a health probe, or if it comes from a
// new member whose ID is not known yet. Connections without a known sender are never cut.
func (p *proxy) readHead(c net.Conn) (head []byte, from string, err error) {
	_ = c.SetReadDeadline(time.Now().Add(headTimeout))
	defer func() { _ = c.SetReadDeadline(time.Time{}) }()
	buf := make([]byte, 4<<10)
	for !bytes.Contains(head, []byte("\r\n\r\n")) {
		if len(head) > headLimit {
			return nil, "", errors.New("the request header is too long")
		}
		n, err := c.Read(buf)
		head = append(head, buf[:n]...)
		if err != nil {
			return nil, "", err
		}
	}

	from = p.nameOf(senderOf(head))
	if from == "" && !bytes.HasPrefix(head, []byte("POST /leases")) {
		// Allow only this one request. Otherwise the sender could reuse the connection for Raft
		// messages, which would then get through even when the link is cut. Forwarded lease requests
		// are exempt, because they never share a connection with Raft, and a new connection for each
		// of them would cost a round trip that it does not cost on a real network.
		head = bytes.Replace(head, []byte("\r\n"), []byte("\r\nConnection: close\r\n"), 1)
	}
	return head, from, nil
}

// senderOf returns the member ID in a request header, or 0 if there is none.
func senderOf(head []byte) ids.ID {
	request, err := http.ReadRequest(bufio.NewReader(bytes.NewReader(head)))
	if err != nil {
		return 0
	}
	id, _ := ids.Parse(request.Header.Get(fromHeader)) // the ID is 0 if the header is missing or malformed
	return id
}

// reset closes all connections, as the operating system does when a process exits.
func (p *proxy) reset() {
	p.mu.Lock()
	defer p.mu.Unlock()
	for c := range p.conns {
		c.Close()
	}
}

// close shuts the proxy down, and waits for its goroutines to exit.
func (p *proxy) close() {
	p.mu.Lock()
	p.done = true
	p.mu.Unlock()
	close(p.closing)
	p.l.Close()
	p.reset()
	p.wg.Wait()
}

// links records which links between members are cut or slow. All proxies of a cluster share this record.
type links struct {
	roundTrip time.Duration // the delay on every link; must be set before the first connection

	mu      sync.Mutex
	cut     map[pair]int             // the number of cuts that currently block each direction
	slow    map[string]time.Duration // the extra delay for each chunk of data from or to a member
	changed chan struct{}            // closed and replaced whenever cut or slow changes
}

// A pair identifies one direction of the link between two members, by their names.
type pair struct{ from, to string }

func newLinks() *links {
	return &links{cut: map[pair]int{}, slow: map[string]time.Duration{}, changed: make(chan struct{})}
}

// block cuts the given directions until heal is called, which must happen at most once.
func (l *links) block(directions ...pair) (heal func()) {
	add := func(n int) {
		l.change(func() {
			for _, d := range directions {
				l.cut[d] += n
			}
		})
	}
	add(1)
	return func() { add(-1) }
}

// change calls f with the lock held, and then wakes up the goroutines that are waiting in [links.pass].
func (l *links) change(f func()) {
	l.mu.Lock()
	defer l.mu.Unlock()
	f()
	close(l.changed)
	l.changed = make(chan struct{})
}

// pass waits until data may flow in the given direction, and returns true. It returns false if gone is
// closed first.
func (l *links) pass(direction pair, gone <-chan struct{}) bool {
	for {
		l.mu.Lock()
		cut := l.cut[direction] > 0
		lag := l.slow[direction.from] + l.slow[direction.to]
		changed := l.changed
		l.mu.Unlock()

		if !cut {
			time.Sleep(lag)
			return true
		}
		select {
		case <-changed:
		case <-gone:
			return false
		}
	}
}

// delay wraps a reader so that each byte arrives half a round trip late. The wrapper keeps reading while
// earlier bytes are being delayed, so it adds latency without limiting throughput. Its goroutines exit
// when the underlying reader returns an error.
func (l *links) delay(from io.Reader) io.ReadCloser {
	if l.roundTrip == 0 {
		return io.NopCloser(from)
	}

	late, w := io.Pipe()
	inFlight := make(chan func(), 1024)
	go func() {
		defer close(inFlight)
		buf := make([]byte, 64<<10)
		for {
			n, err := from.Read(buf)
			data := slices.Clone(buf[:n])
			due := time.Now().Add(l.roundTrip / 2)
			inFlight <- func() {
				time.Sleep(time.Until(due))
				_, _ = w.Write(data) // fails only if the returned reader has been closed
			}
			if err != nil {
				return
			}
		}
	}()
	go func() {
		defer w.Close()
		for deliver := range inFlight {
			deliver()
		}
	}()
	return late
}
