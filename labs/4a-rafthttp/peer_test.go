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

const (
	me    ids.ID = 0xa
	other ids.ID = 0xb
)

// scripted is member b as the test plays it: what it sends on its streams is what the test
// says, byte by byte.
type scripted struct {
	t      testing.TB
	server *http.Server
	client *http.Client
	msgapp chan []byte // goes out on the msgapp stream
	hold   chan struct{}
	end    context.CancelFunc
	ctx    context.Context
}

// startPair puts member a beside the scripted peer, with all streams that a dials.
func startPair(t testing.TB) (a *member, b *scripted) {
	n := memnet.New()
	a = start(t, n, me)
	b = &scripted{t: t, msgapp: make(chan []byte), hold: make(chan struct{})}
	b.ctx, b.end = context.WithCancel(context.Background())
	b.client = &http.Client{Transport: &http.Transport{DialContext: n.Host(hostOf(other)).DialContext}}
	b.server = serve(t, n, other, b)
	a.Tr.AddPeer(other, []string{urlOf(other)})
	synctest.Wait()
	return a, b
}

// stopPair ends a scene: first a, then what it talked to.
func stopPair(a *member, b *scripted) {
	b.end()
	a.Stop()
	b.client.CloseIdleConnections()
	_ = b.server.Close()
}

// ServeHTTP is the peer's side of what a asks: streams with the script, and POSTs that are taken
// when hold is closed.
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

// dial opens the stream that a writes, and returns its bytes.
func (b *scripted) dial(stream string) io.ReadCloser {
	req, err := http.NewRequest(http.MethodGet, urlOf(me)+"/raft/stream/"+stream+"/"+other.String(), nil)
	require.NoError(b.t, err)
	answer, err := b.client.Do(setHeader(req, other, me))
	require.NoError(b.t, err)
	require.Equal(b.t, http.StatusOK, answer.StatusCode)
	synctest.Wait()
	return answer.Body
}

// appends is a MsgApp of the leader from, in term, behind the entry prev of prevTerm.
func appends(from, to ids.ID, term, prev, prevTerm, commit uint64, ents ...pb.Entry) pb.Message {
	return pb.Message{Type: pb.MsgApp, From: uint64(from), To: uint64(to), Term: term, LogTerm: prevTerm, Index: prev, Commit: commit, Entries: ents}
}

// expect ends the test with an explanation unless got is want.
var expect = explain.Expect

// read takes n bytes, or none if they do not come within a second, before the first heartbeat.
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

const pipelineHolds = 4 + 64 // under way, and waiting
