package localcluster

import (
	"bufio"
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"insideetcd/ch01-intro/ids"
)

// echo starts a server that returns what it receives, and returns its address.
func echo(t *testing.T) string {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	t.Cleanup(func() { l.Close() })
	go func() {
		for {
			c, err := l.Accept()
			if err != nil {
				return
			}
			go func() {
				defer c.Close()
				_, _ = io.Copy(c, c)
			}()
		}
	}()
	return l.Addr().String()
}

// behindProxy returns a proxy in front of member m2, which is an echo server.
func behindProxy(t *testing.T) (*proxy, *links) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	links := newLinks()
	p := newProxy(l, "m2", echo(t), links, func(id ids.ID) string {
		return map[ids.ID]string{0xa1: "m1", 0xa3: "m3"}[id]
	})
	t.Cleanup(p.close)
	return p, links
}

// connectAs opens a connection and sends a peer's request with the given header. It returns the
// connection, and a reader that has already consumed the echo of that request.
func connectAs(t *testing.T, p *proxy, header string) (net.Conn, *bufio.Reader) {
	c, err := net.Dial("tcp", p.l.Addr().String())
	require.NoError(t, err)
	t.Cleanup(func() { c.Close() })
	fmt.Fprintf(c, "GET /raft/stream/message/a1 HTTP/1.1\r\n%s\r\n\r\n", header)
	r := bufio.NewReader(c)
	for {
		line, err := r.ReadString('\n')
		require.NoError(t, err)
		if strings.TrimSpace(line) == "" {
			return c, r
		}
	}
}

// While the link from m1 to m2 is cut, the data of m1 is held back, but that of m3 still arrives. The held data
// arrives when the link is healed. The proxy is in front of m2, which echoes what it receives. The IDs a1 and a3
// belong to m1 and m3.
func TestACutLinkHoldsDataUntilItIsHealed(t *testing.T) {
	p, links := behindProxy(t)
	m1, from1 := connectAs(t, p, "X-Server-From: a1")
	m3, from3 := connectAs(t, p, "x-server-from: a3")
	heal := links.block(pair{"m1", "m2"})
	fmt.Fprintln(m1, "one")
	fmt.Fprintln(m3, "three")
	line, err := from3.ReadString('\n')
	require.NoError(t, err)
	require.Equal(t, "three\n", line, "only one link is cut")

	require.NoError(t, m1.SetReadDeadline(time.Now().Add(100*time.Millisecond)))
	_, err = from1.ReadString('\n')
	require.ErrorContains(t, err, "timeout")
	require.NoError(t, m1.SetReadDeadline(time.Time{}))

	heal()
	line, err = from1.ReadString('\n')
	require.NoError(t, err)
	require.Equal(t, "one\n", line)
}

// Closing a proxy must not wait for data that a cut link is holding back.
func TestACutLinkDoesNotDelayClose(t *testing.T) {
	p, links := behindProxy(t)
	m1, _ := connectAs(t, p, "X-Server-From: a1")
	links.block(pair{"m1", "m2"})
	fmt.Fprintln(m1, "one") // This is held back until the test's cleanup closes the proxy.
}

// A request that names no sender is not affected by cut links, so its connection must not be reused for
// other requests.
func TestAConnectionWithoutASenderClosesAfterOneResponse(t *testing.T) {
	p, _ := behindProxy(t)
	c, err := net.Dial("tcp", p.l.Addr().String())
	require.NoError(t, err)
	defer c.Close()
	fmt.Fprint(c, "GET /raft/probing HTTP/1.1\r\nHost: m2\r\n\r\n")
	passedOn, err := http.ReadRequest(bufio.NewReader(c)) // m2 echoes the request
	require.NoError(t, err)
	require.True(t, passedOn.Close, "the request asks m2 to close the connection")
	require.Equal(t, "/raft/probing", passedOn.URL.Path)
}

// Lease requests between members name no sender. Unlike other requests without a sender, they must be forwarded
// without asking the member to close the connection.
func TestAConnectionForLeaseRequestsStaysOpen(t *testing.T) {
	p, _ := behindProxy(t)
	for _, path := range []string{"/leases", "/leases/internal"} {
		c, err := net.Dial("tcp", p.l.Addr().String())
		require.NoError(t, err)
		defer c.Close()

		fmt.Fprintf(c, "POST %s HTTP/1.1\r\nHost: m2\r\n\r\n", path)
		forwarded, err := http.ReadRequest(bufio.NewReader(c)) // m2 echoes the request
		require.NoError(t, err)
		require.False(t, forwarded.Close, path)
	}
}

// The sender writes a chunk every millisecond, so many chunks are in flight at the same time. If the
// link made them wait for each other, the later ones would arrive more than half a round trip late.
func TestTheDelayDoesNotLimitThroughput(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const chunks = 100
		link := &links{roundTrip: 50 * time.Millisecond}
		near, sender := io.Pipe()
		far := link.delay(near)
		defer far.Close()

		start := time.Now()
		go func() {
			defer sender.Close()
			for i := range chunks {
				fmt.Fprintln(sender, i)
				time.Sleep(time.Millisecond)
			}
		}()

		var got, want []string
		for lines := bufio.NewScanner(far); lines.Scan(); {
			got = append(got, fmt.Sprintf("chunk %s at %s", lines.Text(), time.Since(start)))
		}
		for i := range chunks {
			sent := time.Duration(i) * time.Millisecond
			want = append(want, fmt.Sprintf("chunk %d at %s", i, sent+link.roundTrip/2))
		}
		require.Equal(t, want, got)
	})
}

// The sender is the hexadecimal member ID in the header X-Server-From. It is 0 if that header is missing or
// invalid.
func TestSenderOfARequest(t *testing.T) {
	for head, want := range map[string]ids.ID{
		"GET / HTTP/1.1\r\nX-Server-From: a1\r\n\r\n":           0xa1,
		"GET / HTTP/1.1\r\nHost: h\r\nx-server-from:a1\r\n\r\n": 0xa1,
		"GET / HTTP/1.1\r\nX-Server-From: zz\r\n\r\n":           0,
		"GET /x-server-from: HTTP/1.1\r\n\r\n":                  0,
		"\r\n\r\n":                                              0,
	} {
		require.Equal(t, want, senderOf([]byte(head)), head)
	}
}

// When a member's process exits, its proxy is reset. A peer that reads from an open connection must then get an
// error.
func TestAMemberThatDiesBreaksItsConnections(t *testing.T) {
	p, _ := behindProxy(t)
	_, from1 := connectAs(t, p, "X-Server-From: a1")
	p.reset()
	_, err := from1.ReadByte()
	require.Error(t, err)
}
