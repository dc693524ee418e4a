package limit

import (
	"context"
	"crypto/tls"
	"io"
	"log/slog"
	"net"
	"net/http"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	dto "github.com/prometheus/client_model/go"
	"github.com/stretchr/testify/require"

	"insideetcd/ch01-intro/support/memnet"
	"insideetcd/ch01-intro/support/testenv/testcert"
	"insideetcd/ch04-rafthttp/transport"
)

// testPort is a listener whose Limiter allows only a few connections, along with a network to reach it.
type testPort struct {
	t       *testing.T
	net     *memnet.Network
	limiter *Limiter
	l       net.Listener
}

func newTestPort(t *testing.T, maxConns int) *testPort {
	n := memnet.New()
	below, err := n.Host("server").Listen("server:1")
	require.NoError(t, err)
	c := &testPort{t: t, net: n, limiter: NewLimiter(slog.New(slog.DiscardHandler), maxConns)}
	c.l = c.limiter.Listener(below)
	t.Cleanup(func() { _ = c.l.Close() })
	return c
}

func (c *testPort) dial() net.Conn {
	conn, err := c.net.Host("client").DialContext(c.t.Context(), "mem", "server:1")
	require.NoError(c.t, err)
	return conn
}

// connect returns both ends of a new connection.
func (c *testPort) connect() (client net.Conn, server *Conn) {
	client = c.dial()
	accepted, err := c.l.Accept()
	require.NoError(c.t, err, "a silent connection, or one with an unread response, is closed for a new one")
	return client, accepted.(*Conn)
}

func count(t *testing.T, r Refusal) float64 {
	var m dto.Metric
	require.NoError(t, refusals.WithLabelValues(string(r)).Write(&m))
	return m.GetCounter().GetValue()
}

// callOn returns the context of a request on a connection.
func callOn(server *Conn) context.Context {
	return context.WithValue(context.Background(), http.LocalAddrContextKey, server.LocalAddr())
}

// begin tells the limiter that the header of a request has arrived.
func begin(server *Conn) *Request {
	return NewRequest(callOn(server))
}

// request tells the limiter that a request has arrived, been served and ended.
func (c *testPort) request(server *Conn) {
	r := begin(server)
	r.Serve()
	r.End()
}

func requireClosed(t *testing.T, c net.Conn, msg string) {
	t.Helper()
	require.NoError(t, c.SetReadDeadline(time.Now().Add(time.Nanosecond)))
	_, err := c.Read(make([]byte, 1))
	require.Error(t, err)
	require.NotErrorIs(t, err, context.DeadlineExceeded, msg)
	require.NotContains(t, err.Error(), "timeout", msg)
}

func requireOpen(t *testing.T, c net.Conn, msg string) {
	t.Helper()
	require.NoError(t, c.SetReadDeadline(time.Now().Add(time.Nanosecond)))
	_, err := c.Read(make([]byte, 1))
	var late net.Error
	require.ErrorAs(t, err, &late, msg)
	require.True(t, late.Timeout(), msg)
	require.NoError(t, c.SetReadDeadline(time.Time{}))
}

// The port allows three connections. To make room for a fourth, it closes the oldest one that has never sent a
// request, but only after that connection has been silent for silentTimeout.
func TestTheLongestSilentConnectionIsClosedFirst(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newTestPort(t, 3)
		var logged strings.Builder
		c.limiter.lg = slog.New(slog.NewTextHandler(&logged, nil))
		refused := count(t, RefusedConnection) // This metric counts the connections closed to make room.
		used, server := c.connect()
		c.request(server)
		silent, _ := c.connect()
		later, _ := c.connect()
		start := time.Now()
		newest, _ := c.connect()
		require.Equal(t, silentTimeout, time.Since(start), "a new connection has time to send something")
		requireClosed(t, silent, "to make room, the connection that has been silent longest must be closed")
		for _, other := range []net.Conn{used, later, newest} {
			requireOpen(t, other, "closing one connection makes enough room, so the others must stay open")
		}
		require.EqualValues(t, 1, count(t, RefusedConnection)-refused)
		require.Contains(t, logged.String(), "Limits for clients", "only some limits depend on the number of open files")
	})
}

// The port allows one connection, which a watch is using. A second client must wait until the watch has ended
// and the watch's connection has been idle for idleTimeout.
func TestARequestInProgressKeepsItsConnection(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newTestPort(t, 1)
		watching, server := c.connect()
		watch := begin(server)
		watch.Serve()
		accepted := make(chan *Conn, 1)
		go func() {
			_, server := c.connect()
			accepted <- server
		}()
		time.Sleep(time.Minute)
		requireOpen(t, watching, "watch: the connection must stay open for as long as the watch lasts")
		watch.End()
		time.Sleep(idleTimeout - retryInterval)
		requireOpen(t, watching, "a connection without a request stays for a while")
		require.NotNil(t, <-accepted)
		requireClosed(t, watching, "an idle connection is closed for a new one")
	})
}

// A client may read its response as slowly as it likes. A client that stops reading altogether is
// disconnected, but only when another client needs the room.
func TestAClientThatDoesNotReadItsResponseIsClosed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newTestPort(t, 2)
		var clients []net.Conn
		var writers sync.WaitGroup
		defer writers.Wait()
		for range 2 {
			client, server := c.connect()
			defer server.Close()
			c.request(server)
			writers.Go(func() { _, _ = server.Write(make([]byte, 8<<20)) })
			clients = append(clients, client)
		}
		slow, stalled := clients[0], clients[1]
		time.Sleep(time.Hour)
		require.Equal(t, 2, c.limiter.conns.Len(), "a client may pause")

		// From now on, the slow client reads 64 KiB every second, and the stalled client still reads nothing.
		writers.Go(func() {
			for piece := make([]byte, 64<<10); ; time.Sleep(time.Second) {
				if _, err := io.ReadFull(slow, piece); err != nil {
					return
				}
			}
		})

		// If the port never makes room, closing the listener makes connect fail instead of hanging.
		time.AfterFunc(time.Minute, func() { _ = c.l.Close() })

		// A third client needs room, so the stalled client is cut off before it has received its 8 MiB.
		time.Sleep(5 * idleTimeout)
		c.connect()
		n, _ := io.Copy(io.Discard, stalled)
		require.Less(t, n, int64(1<<20), "a client that leaves its response unread must be disconnected")
	})
}

// A client that sends a long request slowly is making progress, so it must not be disconnected like a
// client that never completes a request.
func TestASlowFirstRequestIsNotDisconnected(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newTestPort(t, 1)
		sending, server := c.connect()
		request := begin(server)
		c.dial() // A second client waits for the only connection that the port allows.
		arrived := make(chan *Conn, 1)
		go func() {
			accepted, err := c.l.Accept()
			if err == nil {
				arrived <- accepted.(*Conn)
			}
		}()
		go func() { _, _ = io.Copy(io.Discard, server) }()
		for range 100 {
			_, err := sending.Write(make([]byte, minProgress))
			require.NoError(t, err, "a request may arrive slowly")
			time.Sleep(silentTimeout / 2)
		}
		request.Serve()
		request.End()
		require.NotNil(t, <-arrived) // The second client gets in once the request has ended.
	})
}

// A client that sends its handshake or header one byte at a time must not keep other clients out.
func TestBytesWithoutARequestDoNotKeepAConnection(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newTestPort(t, 1)
		talking, server := c.connect()
		var talk sync.WaitGroup
		defer talk.Wait()
		talk.Go(func() {
			for {
				if _, err := talking.Write([]byte("x")); err != nil {
					return
				}
				time.Sleep(silentTimeout / 2)
			}
		})
		go func() { _, _ = io.Copy(io.Discard, server) }()
		arrived := make(chan struct{})
		go func() {
			c.connect()
			close(arrived)
		}()
		select {
		case <-arrived:
		case <-time.After(time.Minute):
			t.Error("talk: a connection without a request is closed for a new one")
			_ = server.Close()
		}
	})
}

// Closing the listener must interrupt an Accept that is waiting for a connection to become free.
func TestCloseInterruptsAnAcceptThatIsWaitingForRoom(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newTestPort(t, 1)
		_, server := c.connect()
		request := begin(server)
		request.Serve()
		c.dial()
		accepted := make(chan error)
		go func() {
			_, err := c.l.Accept()
			accepted <- err
		}()
		synctest.Wait()
		require.NoError(t, c.l.Close())
		require.ErrorIs(t, <-accepted, net.ErrClosed)
	})
}

// A normal TLS handshake must succeed even while many other clients keep connecting, and then either stay
// silent or never complete their handshakes.
func TestSilentClientsDoNotPreventAHandshake(t *testing.T) {
	t.Run("silent", func(t *testing.T) { handshakeWhile(t, func(net.Conn) {}) })
	t.Run("talking", func(t *testing.T) {
		handshakeWhile(t, func(c net.Conn) {
			// Begin a TLS record of 256 bytes, and then send the rest one byte at a time.
			for text := []byte("\x16\x03\x01\x01\x00\x01\x00\x00\xfc"); ; text = []byte("x") {
				if _, err := c.Write(text); err != nil {
					return
				}
				time.Sleep(silentTimeout / 2)
			}
		})
	})
}

// handshakeWhile performs a TLS handshake while 100 attackers connect every second. The connection limit is
// as low as that of the peer port.
func handshakeWhile(t *testing.T, attack func(net.Conn)) {
	ca := testcert.NewCA(t, "ca")
	cert, key := ca.Issue(t, testcert.Name{CN: "server", Hosts: []string{"server"}})
	clientConfig, err := transport.TLSInfo{TrustedCAFile: ca.File, ServerName: "server"}.ClientConfig()
	require.NoError(t, err)
	issued := time.Now() // the clock in a synctest bubble starts in the year 2000
	clientConfig.Time = func() time.Time { return issued }
	synctest.Test(t, func(t *testing.T) {
		c := newTestPort(t, 64)
		var attackers sync.WaitGroup
		defer attackers.Wait()
		secured, err := transport.TLSListener(slog.New(slog.DiscardHandler), c.l,
			transport.TLSInfo{CertFile: cert, KeyFile: key})
		require.NoError(t, err)
		defer secured.Close()
		start := time.Now()
		for range 1000 { // 100 a second
			conn := c.dial()
			attackers.Go(func() { attack(conn) })
			time.Sleep(10 * time.Millisecond)
		}
		client := tls.Client(c.dial(), clientConfig)
		go func() { _ = client.HandshakeContext(context.Background()) }()
		accepted, err := secured.Accept()
		require.NoError(t, err)
		require.LessOrEqual(t, time.Since(start), 10*time.Second+2*silentTimeout, "a normal handshake succeeds")
		_ = accepted.Close()
	})
}

// Only one hash can run at a time, and one connection has queued 400 password checks. A check on another
// connection must take only as long as two hashes: the one that is already running, and its own.
func TestAClientWithManyPasswordsDelaysOthersByOneHash(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newTestPort(t, 2)
		c.limiter.bcrypt = make(chan struct{}, 1)
		const hashTime = 50 * time.Millisecond
		hash := func() { time.Sleep(hashTime) }

		_, guesser := c.connect()
		guessing, leave := context.WithCancel(callOn(guesser))
		results := make(chan error, 400)
		for range cap(results) {
			go func() { results <- RunBcrypt(guessing, hash) }()
		}
		synctest.Wait()

		_, honest := c.connect()
		start := time.Now()
		require.NoError(t, RunBcrypt(callOn(honest), hash))
		require.Equal(t, 2*hashTime, time.Since(start), "another connection waits for one hash")

		// Only two of the 400 checks can have started: one before the honest client's hash, and one after it.
		leave()
		hashed := 0
		for range cap(results) {
			if <-results == nil {
				hashed++
			}
		}
		require.LessOrEqual(t, hashed, 2, "waiting checks must be abandoned when their caller leaves")
	})
}
