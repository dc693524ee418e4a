package rafthttp

import (
	"bytes"
	"errors"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"insideetcd/ch01-intro/support/memnet"
	pb "insideetcd/ch03-etcdraft/raftpb"
)

// testStream is a message stream that behaves as if a peer had opened it. Writes block while the stream
// is stuck, and fail if it is broken.
type testStream struct {
	*closeNotifier
	bytes.Buffer
	stuck  chan struct{} // each Write waits for a token, unless it is nil
	broken error
}

func (d *testStream) Write(b []byte) (int, error) {
	if d.stuck != nil {
		<-d.stuck
	}
	if d.broken != nil {
		return 0, d.broken
	}
	return d.Buffer.Write(b)
}

func (d *testStream) Flush() error { return nil }

// dial attaches a stream of peer 0xb.
func (m *member) dial(d *testStream) *testStream {
	d.closeNotifier = newCloser()
	m.tr.peer(0xb).attachOutgoingConn(&outgoingConn{
		t: streamTypeMessage, Writer: d, flusher: d, Closer: d.closeNotifier,
	})
	synctest.Wait()
	return d
}

func (m *member) sendHeartbeat(commit uint64) {
	m.tr.Send([]pb.Message{{Type: pb.MsgHeartbeat, From: uint64(m.id), To: 0xb, Commit: commit}})
	synctest.Wait()
}

// startWithUnreachablePeer starts a member with the peer 0xb, which cannot be reached.
func startWithUnreachablePeer(t *testing.T) *member {
	a := start(t, memnet.New(), 0xa)
	a.tr.AddPeer(0xb, []string{"http://nowhere:1"})
	return a
}

// When a stream breaks, the waiting messages are dropped and reported to raft, so the next stream carries only
// later messages (invariant 2 of streamWriter). Each call of a.dial simulates the peer opening a new stream.
// The heartbeats are told apart by their commit index, which is the argument of sendHeartbeat.
func TestAfterAReconnectNoOldMessagesAreSent(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a := startWithUnreachablePeer(t)
		defer a.stop()
		reported := func() int { u, _ := a.reports(0xb); return u }

		a.dial(&testStream{broken: errors.New("broken")})
		a.sendHeartbeat(1)
		require.Equal(t, 1, reported(), "ReportUnreachable must be called if a write fails")

		stuck := a.dial(&testStream{stuck: make(chan struct{}), broken: errors.New("broken")})
		for commit := range uint64(3) {
			a.sendHeartbeat(2 + commit) // the first is being written, the others wait
		}
		close(stuck.stuck)
		synctest.Wait()
		// There are two more reports: one for the failed write, and one for both waiting messages together.
		require.Equal(t, 3, reported(), "ReportUnreachable must be called for the written and the waiting messages")

		next := a.dial(&testStream{})
		a.sendHeartbeat(9)
		m, err := newMessageDecoder(&next.Buffer).decode()
		require.NoError(t, err)
		require.EqualValues(t, 9, m.Commit, "a new connection gets no old messages: invariant 2")
		require.Zero(t, next.Len())
	})
}

// A peer that replaces its stream with a new one must count as active the whole time.
func TestAReplacedStreamIsNotAFailure(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a := startWithUnreachablePeer(t)
		defer a.stop()
		first := a.dial(&testStream{})
		// Member a cannot dial the peer, and each failed dial would mark the peer as inactive. Stop the
		// readers that dial, and mark the peer as active, so that only the replacement can change its status.
		time.Sleep(heartbeatInterval / 2)
		a.tr.peer(0xb).msgAppReader.stop()
		a.tr.peer(0xb).msgAppV2Reader.stop()
		a.tr.peer(0xb).status.activate()
		since := a.tr.ActiveSince(0xb)
		time.Sleep(heartbeatInterval)
		a.dial(&testStream{})
		<-first.c // the first one was closed
		a.sendHeartbeat(1)
		require.Equal(t, since, a.tr.ActiveSince(0xb), "the peer was there all the time")
	})
}

// Removing a peer that never reads its stream must not wait for the blocked write to time out.
func TestRemovePeerInterruptsABlockedWrite(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := memnet.New()
		a := start(t, n, 0xa)
		defer a.stop()
		a.tr.AddPeer(0xdead, []string{"http://unreachable:1"})
		c, err := n.Host("mute").DialContext(t.Context(), "tcp", a.addr())
		require.NoError(t, err)
		defer c.Close()
		_, err = fmt.Fprintf(c, "GET /raft/stream/message/dead HTTP/1.1\r\nHost: a\r\nX-Raft-To: a\r\n"+
			"X-Etcd-Cluster-ID: c1\r\nX-Server-Version: 3.4.23\r\nX-Min-Cluster-Version: 3.0.0\r\n\r\n")
		require.NoError(t, err)
		synctest.Wait()
		a.tr.Send([]pb.Message{{Type: pb.MsgProp, To: 0xdead, From: 0xa, Entries: entries(1, 1, 1, 1<<20)}})
		synctest.Wait() // the message exceeds the connection's buffer, so the write blocks
		began := time.Now()
		a.tr.RemovePeer(0xdead)
		require.Less(t, time.Since(began), ConnWriteTimeout/2, "a write that waits is interrupted")
	})
}

// When member a removes b, it must end its idle streams as complete HTTP responses, so that b reads a plain
// EOF. If a response were cut off instead, a peer that uses TLS would log "bad record MAC" whenever a member
// stops.
func TestAnIdleStreamEndsCleanly(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		_, a, b := pair(t)
		defer stopAll(a, b)
		a.tr.RemovePeer(b.id)
		synctest.Wait()
		require.Contains(t, b.log.String(), "action=read error=EOF")
	})
}
