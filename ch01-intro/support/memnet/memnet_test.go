package memnet

import (
	"bytes"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
	"golang.org/x/net/nettest"
)

// connected returns the two ends of a connection from b to a, and their network.
func connected(t *testing.T, bufferBytes int) (n *Network, dialed, accepted net.Conn) {
	t.Helper()
	n = NewSize(bufferBytes)
	l, err := n.Host("a").Listen("a:1")
	require.NoError(t, err)
	dialed, err = n.Host("b").DialContext(t.Context(), "tcp", "a:1")
	require.NoError(t, err)
	accepted, err = l.Accept()
	require.NoError(t, err)
	require.NoError(t, l.Close())
	return n, dialed, accepted
}

// This test runs the Go project's conformance test for net.Conn.
func TestAConnectionPassesGosConformanceTest(t *testing.T) {
	nettest.TestConn(t, func() (c1, c2 net.Conn, stop func(), err error) {
		_, c1, c2 = connected(t, DefaultBufferBytes)
		return c1, c2, func() { _ = errors.Join(c1.Close(), c2.Close()) }, nil
	})
}

func TestBytesArriveInOrderThroughASmallBuffer(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		_, b, a := connected(t, 7) // The buffer holds 7 bytes.
		sent := make([]byte, 10_000)
		_, _ = rand.Read(sent)
		go func() {
			_, err := b.Write(sent)
			require.NoError(t, err)
			require.NoError(t, b.Close())
		}()
		got, err := io.ReadAll(a)
		require.NoError(t, err)
		require.True(t, bytes.Equal(sent, got), "the sent bytes arrive, then io.EOF")
		require.NoError(t, a.Close())
	})
}

func TestAWriteFailsOnceTheOtherEndIsClosed(t *testing.T) {
	_, b, a := connected(t, 100)
	require.NoError(t, a.Close())
	_, err := b.Write([]byte("x"))
	require.ErrorIs(t, err, errReset)
}

func TestAWriterWaitsForItsReader(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		_, b, _ := connected(t, 100) // The buffer holds 100 bytes.
		require.NoError(t, b.SetWriteDeadline(time.Now().Add(5*time.Second)))
		start := time.Now()
		n, err := b.Write(make([]byte, 101))
		require.Equal(t, 100, n, "not more than the size of the buffer")
		require.ErrorIs(t, err, os.ErrDeadlineExceeded)
		require.Equal(t, 5*time.Second, time.Since(start))
	})
}

func TestADeadlineCanBeMovedDuringARead(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		_, b, _ := connected(t, 100)
		done := make(chan error)
		go func() { _, err := b.Read(make([]byte, 1)); done <- err }()
		synctest.Wait()
		require.NoError(t, b.SetReadDeadline(time.Now().Add(-time.Second)))
		require.ErrorIs(t, <-done, os.ErrDeadlineExceeded)
	})
}

// While a link is cut, a write succeeds but its bytes do not arrive, and a dial waits. After the link is
// healed, a waiting dial succeeds and the bytes that were written earlier arrive.
func TestACutLinkLosesNothingAndReturnsNoError(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n, b, a := connected(t, 100)
		n.Cut("b", "a")
		_, err := b.Write([]byte("hello"))
		require.NoError(t, err, "the writer gets no error")

		require.NoError(t, a.SetReadDeadline(time.Now().Add(time.Second)))
		_, err = a.Read(make([]byte, 5))
		require.ErrorIs(t, err, os.ErrDeadlineExceeded)

		l, err := n.Host("a").Listen("a:2")
		require.NoError(t, err)
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		_, err = n.Host("b").DialContext(ctx, "tcp", "a:2")
		require.ErrorIs(t, err, context.DeadlineExceeded, "there are no new connections")
		cancel()

		time.AfterFunc(time.Hour, func() { n.Heal("a", "b") })
		c, err := n.Host("b").DialContext(t.Context(), "tcp", "a:2")
		require.NoError(t, err)
		require.NoError(t, c.Close())
		require.NoError(t, l.Close())
		require.NoError(t, a.SetReadDeadline(time.Time{}))
		got := make([]byte, 5)
		_, err = io.ReadFull(a, got)
		require.NoError(t, err)
		require.Equal(t, "hello", string(got))
	})
}

func TestAResetIsNoticedOnBothSides(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n, b, a := connected(t, 100)
		done := make(chan error)
		go func() { _, err := a.Read(make([]byte, 1)); done <- err }()
		synctest.Wait()
		n.Reset("a", "b")
		require.ErrorIs(t, <-done, errReset)
		_, err := b.Write([]byte("x"))
		require.ErrorIs(t, err, errReset)
		require.Zero(t, n.Open())
	})
}

// A dial is refused if nothing listens at the address, or if the listener's backlog is full. The test also
// checks that a listener holds its address until it is closed, and that a dial over a cut link waits instead
// of being refused.
func TestADialWithoutAListenerIsRefused(t *testing.T) {
	n := New()
	_, err := n.Host("b").DialContext(t.Context(), "tcp", "a:1")
	require.ErrorIs(t, err, ErrRefused)
	l, err := n.Host("a").Listen("a:1")
	require.NoError(t, err)
	_, err = n.Host("c").Listen("a:1")
	require.ErrorContains(t, err, "already in use")
	for range backlog {
		_, err = n.Host("b").DialContext(t.Context(), "tcp", "a:1")
		require.NoError(t, err)
	}
	_, err = n.Host("b").DialContext(t.Context(), "tcp", "a:1")
	require.ErrorIs(t, err, ErrRefused, "connections that wait for Accept are bounded")
	require.NoError(t, l.Close())
	require.Zero(t, n.Open(), "Close closes connections that were not accepted")
	_, err = l.Accept()
	require.ErrorIs(t, err, net.ErrClosed)

	n.Cut("a", "b")
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	_, err = n.Host("b").DialContext(ctx, "tcp", "a:1")
	require.ErrorIs(t, err, context.Canceled, "a refusal cannot cross a link that is cut")

	_, err = n.Host("c").Listen("a:1")
	require.NoError(t, err, "the address is free again")
}

// An HTTP request that takes an hour finishes immediately in virtual time, which is why this package
// exists.
func TestHTTPRunsInVirtualTime(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := New()
		l, err := n.Host("server").Listen("server:80")
		require.NoError(t, err)
		server := &http.Server{Handler: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			time.Sleep(time.Hour) // virtual
			fmt.Fprintf(w, "hello %s", r.RemoteAddr)
		})}
		go func() { _ = server.Serve(l) }()
		transport := &http.Transport{DialContext: n.Host("client").DialContext}
		start := time.Now()
		resp, err := (&http.Client{Transport: transport}).Get("http://server:80/")
		require.NoError(t, err)
		body, err := io.ReadAll(resp.Body)
		require.NoError(t, err)
		require.NoError(t, resp.Body.Close())
		require.Equal(t, "hello client", string(body))
		require.Equal(t, time.Hour, time.Since(start))
		transport.CloseIdleConnections()
		require.NoError(t, server.Close())
	})
}

func TestDialsAndWritesAreDelayedByTheRoundTrip(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n, began := New(), time.Now()
		n.RoundTrip = 600 * time.Millisecond
		l, err := n.Host("a").Listen("a:1")
		require.NoError(t, err)
		near, err := n.Host("b").DialContext(t.Context(), "tcp", "a:1")
		require.NoError(t, err)
		require.Equal(t, 600*time.Millisecond, time.Since(began))
		far, err := l.Accept()
		require.NoError(t, err)
		_, err = near.Write([]byte("last words"))
		require.NoError(t, err)
		require.NoError(t, near.Close())
		got, err := io.ReadAll(far)
		require.NoError(t, err)
		require.Equal(t, "last words", string(got))
		// The dial took a whole round trip, and the bytes took half of one.
		require.Equal(t, 900*time.Millisecond, time.Since(began))
	})
}

// Both directions are delayed by a second, but only the direction from a to b is cut, for a minute. Bytes
// from b therefore arrive after a second, and bytes from a after a minute, even though a has closed its end
// by then.
func TestEachDirectionOfALinkCanBeCutAndDelayed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := New()
		l, err := n.Host("a").Listen("a:1")
		require.NoError(t, err)
		b, err := n.Host("b").DialContext(t.Context(), "tcp", "a:1")
		require.NoError(t, err)
		a, err := l.Accept()
		require.NoError(t, err)

		n.SetDelay("a", "b", time.Second)
		n.SetCut("a", "b", true)
		time.AfterFunc(time.Minute, func() { n.SetCut("a", "b", false) })
		began := time.Now()

		fmt.Fprint(b, "?")
		_, err = a.Read(make([]byte, 1))
		require.NoError(t, err)
		require.Equal(t, time.Second, time.Since(began), "the other direction is only delayed")

		fmt.Fprint(a, "last words")
		require.NoError(t, a.Close())
		got, err := io.ReadAll(b)
		require.NoError(t, err)
		require.Equal(t, "last words", string(got))
		require.Equal(t, time.Minute, time.Since(began), "a connection that one end has closed is healed too")
	})
}
