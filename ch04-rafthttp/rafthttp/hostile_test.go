package rafthttp

import (
	"fmt"
	"io"
	"math/rand/v2"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	pb "insideetcd/ch03-etcdraft/raftpb"
)

// Many hostile clients connect, send garbage and stay connected. Two members must keep exchanging messages in
// the meantime, and the clients must leave no connections or goroutines behind. Incomplete messages must not
// reach raft, and refusals must be logged.
func TestHostileClientsLeaveNothingBehind(t *testing.T) {
	requests := hostileRequests()
	synctest.Test(t, func(t *testing.T) {
		n, a, b := pair(t)
		defer stopAll(a, b)
		time.Sleep(10 * time.Second)
		goroutines, open := countGoroutines(t), n.Open()
		var clients sync.WaitGroup
		for i := range 400 {
			rnd := rand.New(rand.NewPCG(1, uint64(i)))
			clients.Go(func() {
				c, err := n.Host("hostile").DialContext(t.Context(), "tcp", a.addr())
				if err != nil {
					return // refused because too many clients are connecting
				}
				defer c.Close()
				_, _ = io.WriteString(c, requests[i%len(requests)](rnd))
				_, _ = io.Copy(io.Discard, c) // until the server closes the connection
			})
			if i%50 == 0 {
				synctest.Wait()
				a.send(b, pb.Message{Type: pb.MsgHeartbeat, Term: uint64(i)})
				synctest.Wait()
				require.Len(t, b.received(), 1, "members continue to exchange messages")
			}
		}
		clients.Wait()
		synctest.Sleep(10 * time.Second)
		require.True(t, a.streaming(b) && b.streaming(a), "the streams of members are untouched")
		require.Equal(t, open, n.Open(), "no connection of the clients is left")
		// The transport keeps a "remote" for each of the last maxLearned unknown senders, so that it can
		// respond to them. Only the goroutines of these remotes may remain.
		require.LessOrEqual(t, countGoroutines(t), goroutines+maxLearned*connPerPipeline,
			"no goroutine of the clients is left")
		require.LessOrEqual(t, len(a.tr.remotes), maxLearned)
		require.Empty(t, a.saved)
		for _, m := range a.received() {
			require.Equal(t, pb.MsgVote, m.Type, "only complete messages are accepted")
		}
		require.Contains(t, a.log.String(), `msg="refused a peer"`)
		require.Contains(t, a.log.String(), "remote=hostile")
		require.Contains(t, a.log.String(), "error=")
	})
}

// hostileRequests returns functions that make different kinds of bad requests.
func hostileRequests() []func(rnd *rand.Rand) string {
	head := "Host: a\r\nX-Server-From: %x\r\nX-PeerURLs: http://hostile:1\r\nX-Raft-To: a\r\n" +
		"X-Etcd-Cluster-ID: c1\r\nX-Server-Version: 3.4.23\r\nX-Min-Cluster-Version: 3.0.0\r\n"
	vote := wire(pb.Message{Type: pb.MsgVote, From: 0x99, To: 0xa, Term: 1})
	return []func(rnd *rand.Rand) string{
		func(rnd *rand.Rand) string { return string(randomBytes(rnd, 300)) },
		func(rnd *rand.Rand) string { return "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n" },
		func(rnd *rand.Rand) string { return "GET /raft/stream/msgapp/99 HTTP/1.1\r\n" },
		func(rnd *rand.Rand) string {
			return fmt.Sprintf("GET /raft/stream/message/%x HTTP/1.1\r\n"+head+"\r\n", rnd.Uint32(), rnd.Uint32())
		},
		func(rnd *rand.Rand) string {
			return fmt.Sprintf("POST /raft HTTP/1.1\r\n"+head+"Content-Length: %d\r\n\r\n%s", rnd.Uint32(),
				len(vote)+rnd.IntN(3), vote)
		},
		func(rnd *rand.Rand) string {
			return fmt.Sprintf("POST /raft HTTP/1.1\r\n"+head+"Transfer-Encoding: chunked\r\n\r\nfffffff\r\n%s",
				rnd.Uint32(), randomBytes(rnd, 1000))
		},
		func(rnd *rand.Rand) string {
			return fmt.Sprintf("POST /raft/snapshot HTTP/1.1\r\n"+head+"Transfer-Encoding: chunked\r\n\r\n400\r\n%s",
				rnd.Uint32(), randomBytes(rnd, 1000))
		},
		func(rnd *rand.Rand) string {
			return "GET /raft/probing HTTP/1.1\r\nHost: a\r\nX: " + strings.Repeat("x", 2*headerBytes)
		},
	}
}

func randomBytes(rnd *rand.Rand, n int) []byte {
	b := make([]byte, n)
	for i := range b {
		b[i] = byte(rnd.Uint32())
	}
	return b
}
