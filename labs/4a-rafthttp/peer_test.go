package traffic

import (
	"context"
	"io"
	"net/http"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"insideetcd/ch01-intro/ids"
	"insideetcd/ch01-intro/support/memnet"
	pb "insideetcd/ch03-etcdraft/raftpb"
	"insideetcd/labs/internal/explain"

	"github.com/stretchr/testify/require"
)

// These are the IDs of member a, which is under test, and of its peer, member b.
const (
	me    ids.ID = 0xa
	other ids.ID = 0xb
)

// scripted is a fake member b. The test decides exactly which bytes it sends on its streams.
type scripted struct {
	t      testing.TB
	server *http.Server
	client *http.Client
	msgapp chan []byte   // bytes to write to the msgapp stream
	hold   chan struct{} // POST requests block until this is closed
	end    context.CancelFunc
	ctx    context.Context
}

// network returns a network in which member a cannot reach the host named cutoff.
func network(t testing.TB) *memnet.Network {
	n := memnet.New()
	l, err := n.Host("cutoff").Listen("cutoff:1")
	require.NoError(t, err)
	t.Cleanup(func() { _ = l.Close() })
	n.Cut("cutoff", hostOf(me))
	return n
}

// startPair starts member a and the scripted member b, and waits until a has opened its streams from b.
// Both members stop when the test ends, even if a failed assertion skips the call to stopPair.
func startPair(t testing.TB) (a *member, b *scripted) {
	n := network(t)
	a = start(t, n, me)

	b = &scripted{t: t, msgapp: make(chan []byte), hold: make(chan struct{})}
	b.ctx, b.end = context.WithCancel(context.Background())
	b.client = &http.Client{Transport: &http.Transport{DialContext: n.Host(hostOf(other)).DialContext}}
	b.server = serve(t, n, other, b)
	t.Cleanup(func() { stopPair(a, b) })

	a.Tr.AddPeer(other, []string{urlOf(other)})
	synctest.Wait()
	return a, b
}

// stopPair stops both members. It stops a before it closes b's connections and server. It may be called
// more than once.
func stopPair(a *member, b *scripted) {
	b.end()
	a.Stop()
	b.client.CloseIdleConnections()
	_ = b.server.Close()
}

// ServeHTTP handles member a's requests. The msgapp stream carries the bytes from b.msgapp, and other streams
// stay silent. A POST to /raft gets no response until b.hold is closed.
func (b *scripted) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	switch {
	case strings.HasPrefix(r.URL.Path, "/raft/stream/"):
		w.Header().Set("X-Server-Version", "3.4.23")
		script := b.msgapp
		if !strings.Contains(r.URL.Path, "/msgapp/") {
			script = nil
		}
		b.play(w, r, script)
	case r.URL.Path == "/raft":
		select {
		case <-b.hold:
		case <-b.ctx.Done():
		}
		w.WriteHeader(http.StatusNoContent)
	default:
		_, _ = io.WriteString(w, `{"OK":true,"Now":"2000-01-01T00:00:00Z"}`)
	}
}

// play copies the bytes from script to a stream until the request is canceled or b stops.
func (b *scripted) play(w http.ResponseWriter, r *http.Request, script chan []byte) {
	control := http.NewResponseController(w)
	_ = control.Flush()
	for {
		select {
		case bytes := <-script:
			_, _ = w.Write(bytes)
			_ = control.Flush()
		case <-r.Context().Done():
			return
		case <-b.ctx.Done():
			return
		}
	}
}

// dial opens the named stream from member a, and returns a reader for the bytes that a writes to it.
// The stream is closed when the test ends.
func (b *scripted) dial(stream string) io.ReadCloser {
	req, err := http.NewRequest(http.MethodGet, urlOf(me)+"/raft/stream/"+stream+"/"+other.String(), nil)
	require.NoError(b.t, err)
	response, err := b.client.Do(setHeader(req, other, me))
	require.NoError(b.t, err)
	b.t.Cleanup(func() { _ = response.Body.Close() })
	require.Equal(b.t, http.StatusOK, response.StatusCode)
	synctest.Wait()
	return response.Body
}

// appends returns a MsgApp from a leader in the given term. The entry that precedes ents has index prev and
// term prevTerm.
func appends(from, to ids.ID, term, prev, prevTerm, commit uint64, ents ...pb.Entry) pb.Message {
	return pb.Message{
		Type: pb.MsgApp, From: uint64(from), To: uint64(to), Term: term,
		LogTerm: prevTerm, Index: prev, Commit: commit, Entries: ents,
	}
}

// expect fails the test with an explanation unless want and got print the same.
var expect = explain.Expect

// read reads n bytes from r. It returns nil if they do not arrive within a second, which is before the first
// link heartbeat is due.
func read(t *testing.T, r io.Reader, n int) []byte {
	got := make([]byte, n)
	done := make(chan int, 1)
	go func() {
		k, _ := io.ReadFull(r, got)
		done <- k
	}()
	select {
	case k := <-done:
		return got[:k]
	case <-time.After(time.Second):
		return nil
	}
}

// pipelineHolds is the number of messages that fill a pipeline: 4 in flight and 64 in the queue.
const pipelineHolds = 4 + 64
