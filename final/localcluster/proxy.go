package localcluster

import (
	"bytes"
	"errors"
	"io"
	"net"
	"net/textproto"
	"slices"
	"sync"
	"time"

	"insideetcd/ch01-intro/ids"
)

const (
	headLimit   = 64 << 10        // bytes of the first request's head
	headTimeout = 5 * time.Second // to send it
	fromHeader  = "X-Server-From"
)

// proxy forwards connections to one member's peer port.
type proxy struct {
	to     string // the member
	target string // host:port at which it listens
	l      net.Listener
	links  *links
	nameOf func(ids.ID) string // "" for an ID that is no member's

	closing chan struct{} // closed when the proxy shuts down
	wg      sync.WaitGroup
	mu      sync.Mutex
	conns   map[net.Conn]bool // the open connections on both sides
	done    bool              // whether close has been called
}

// newProxy returns a proxy that serves l.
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

// keep records a connection, so that close can close it.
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

func (p *proxy) drop(c net.Conn) {
	c.Close()
	p.mu.Lock()
	delete(p.conns, c)
	p.mu.Unlock()
}

// serve copies bytes in both directions until one side closes the connection.
func (p *proxy) serve(near net.Conn) {
	defer p.drop(near)
	head, from, err := p.readHead(near)
	if err != nil {
		return
	}
	time.Sleep(p.links.roundTrip) // TCP's handshake
	far, err := net.Dial("tcp", p.target)
	if err != nil || !p.keep(far) {
		return
	}
	defer p.drop(far)
	gone := make(chan struct{}) // unblocks a copy that is waiting for a cut link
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

// carry copies from one side to the other, and waits while the link is cut.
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

// readHead reads the head of the first request and returns its sender. Requests without a sender,
// such as probes and those of a new member, have the sender "": their connections are never cut.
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
	if from == "" {
		// Allow only this one request. Otherwise the sender could reuse the connection for Raft
		// messages, which would then get past every cut.
		head = bytes.Replace(head, []byte("\r\n"), []byte("\r\nConnection: close\r\n"), 1)
	}
	return head, from, nil
}

// senderOf returns the sender in a request's head, or 0.
func senderOf(head []byte) ids.ID {
	for line := range bytes.Lines(head) {
		name, value, ok := bytes.Cut(line, []byte(":"))
		if !ok || textproto.CanonicalMIMEHeaderKey(string(name)) != textproto.CanonicalMIMEHeaderKey(fromHeader) {
			continue
		}
		id, err := ids.Parse(string(bytes.TrimSpace(value)))
		if err != nil {
			return 0
		}
		return id
	}
	return 0
}

// reset closes all connections, as the end of the member's process does.
func (p *proxy) reset() {
	p.mu.Lock()
	defer p.mu.Unlock()
	for c := range p.conns {
		c.Close()
	}
}

func (p *proxy) close() {
	p.mu.Lock()
	p.done = true
	p.mu.Unlock()
	close(p.closing)
	p.l.Close()
	p.reset()
	p.wg.Wait()
}

// links records which links between members are cut.
type links struct {
	roundTrip time.Duration // of all links; set BEFORE the first connection

	mu      sync.Mutex
	cut     map[pair]bool
	slow    map[string]time.Duration // that each piece of data from or to a member takes
	changed chan struct{}            // closed and replaced at every change
}

// pair is one direction of a link.
type pair struct{ from, to string }

func newLinks() *links {
	return &links{cut: map[pair]bool{}, slow: map[string]time.Duration{}, changed: make(chan struct{})}
}

func (l *links) set(a, b string, cut bool) {
	l.change(func() { l.cut[pair{a, b}], l.cut[pair{b, a}] = cut, cut })
}

func (l *links) change(f func()) {
	l.mu.Lock()
	defer l.mu.Unlock()
	f()
	close(l.changed)
	l.changed = make(chan struct{})
}

// pass waits until data may go one way. It returns false if gone is closed before.
func (l *links) pass(direction pair, gone <-chan struct{}) bool {
	for {
		l.mu.Lock()
		cut := l.cut[direction]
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

// delay returns a reader that has the bytes of from half a round trip later. It reads on in the
// meantime, until from fails or the result is closed.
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
				_, _ = w.Write(data) // it fails only after late was closed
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
