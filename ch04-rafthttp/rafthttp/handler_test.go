package rafthttp

import (
	"bytes"
	"context"
	"errors"
	"io"
	"math"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"insideetcd/ch01-intro/support/memnet"
	pb "insideetcd/ch03-etcdraft/raftpb"
)

// asPeer returns a request from member 0xb to member 0xa.
func asPeer(method, path, body string) *http.Request {
	r := httptest.NewRequest(method, path, strings.NewReader(body))
	for name, value := range map[string]string{
		fromHeader: "b", versionHeader: "3.4.23", minVersionHeader: "3.0.0",
		clusterIDHeader: testCluster.String(), peerURLsHeader: "http://mb:2380", toHeader: "a",
	} {
		r.Header.Set(name, value)
	}
	return r
}

func with(r *http.Request, name, value string) *http.Request {
	r.Header.Set(name, value)
	return r
}

func wire(m pb.Message) string { b, _ := m.Marshal(); return string(b) }

func withLength(m pb.Message) string {
	var b bytes.Buffer
	enc := newMessageEncoder(&b)
	_ = enc.encode(&m)
	_ = enc.flush()
	return b.String()
}

// The handler responds to valid and invalid requests as etcd 3.4.23 does (see TestResponsesMatchDebiansEtcd),
// unless the name of the row says otherwise. A refused request must neither reach raft nor save a database.
//
// Each row is a request from member 0xb to member 0xa. Both claim version 3.4.23, and 0xa accepts peers up to
// version 3.5.
func TestHandlerResponses(t *testing.T) {
	vote := pb.Message{Type: pb.MsgVote, From: 0xb, To: 0xa, Term: 1}
	snap := pb.Message{
		Type:     pb.MsgSnap,
		From:     0xb,
		To:       0xa,
		Term:     1,
		Snapshot: pb.Snapshot{Metadata: pb.SnapshotMetadata{Index: 5, Term: 1}},
	}
	hup := pb.Message{Type: pb.MsgHup, From: math.MaxUint64, To: 0xa} // as if raft's own log thread had sent it
	removed, other := vote, vote
	removed.From, other.To = 0xdead, 0xc
	removedSnap, otherSnap := snap, snap
	removedSnap.From, otherSnap.To = 0xdead, 0xc
	const stream = "/raft/stream/msgapp/b"
	for _, c := range []struct {
		name string
		r    *http.Request
		code int
		body string
	}{
		{"a message", asPeer("POST", "/raft", wire(vote)), 204, ""},
		{"wrong method", asPeer("GET", "/raft", ""), 405, "Method Not Allowed\n"},
		{"wrong method, stream", asPeer("POST", stream, ""), 405, "Method Not Allowed\n"},
		{"wrong method, snapshot", asPeer("PUT", "/raft/snapshot", ""), 405, "Method Not Allowed\n"},
		{"no version", with(asPeer("POST", "/raft", wire(vote)), versionHeader, ""), 412, "incompatible version\n"},
		{"an old version", with(asPeer("POST", "/raft", wire(vote)), versionHeader, "2.3.0"), 412,
			"incompatible version\n"},
		{"a peer that requires a later version", with(asPeer("POST", "/raft", wire(vote)), minVersionHeader, "3.5.0"),
			412, "incompatible version\n"},
		{"a later version", with(asPeer("POST", "/raft", wire(vote)), versionHeader, "3.5.33"), 204, ""},
		{"a version that is too new (etcd accepts it)",
			with(asPeer("POST", "/raft", wire(vote)), versionHeader, "3.6.0-rc.1"), 412, "incompatible version\n"},
		{"too new, stream", with(asPeer("GET", stream, ""), versionHeader, "3.7.5"), 412, "incompatible version\n"},
		{"too new, snapshot", with(asPeer("POST", "/raft/snapshot", ""), versionHeader, "3.7.5"), 412,
			"incompatible version\n"},
		{"a malformed version (etcd panics)", with(asPeer("POST", "/raft", wire(vote)), versionHeader, "x"), 412,
			"incompatible version\n"},
		{"wrong cluster", with(asPeer("POST", "/raft", wire(vote)), clusterIDHeader, "77"), 412,
			"cluster ID mismatch\n"},
		{"wrong cluster, stream", with(asPeer("GET", stream, ""), clusterIDHeader, ""), 412, "cluster ID mismatch\n"},
		{"wrong cluster, snapshot", with(asPeer("POST", "/raft/snapshot", ""), clusterIDHeader, "77"), 412,
			"cluster ID mismatch\n"},
		{"invalid protobuf", asPeer("POST", "/raft", "\xff\xff"), 400, "error unmarshalling raft message\n"},
		{"the body breaks off", brokenBody(asPeer("POST", "/raft", "")), 400, "error reading raft message\n"},
		{"removed sender", asPeer("POST", "/raft", wire(removed)), 403,
			`{"message":"cannot process message from removed member"}`},
		{"for another member (etcd accepts it)", asPeer("POST", "/raft", wire(other)), 412, "to field mismatch\n"},
		{"a local message type (etcd accepts it)", asPeer("POST", "/raft", wire(hup)), 400,
			"wrong raft message type\n"},
		{"no such stream", asPeer("GET", "/raft/stream/x/b", ""), 404, "invalid path\n"},
		{"no hexadecimal ID", asPeer("GET", "/raft/stream/message/xyz", ""), 404, "invalid from\n"},
		{"a removed member's stream", asPeer("GET", "/raft/stream/message/dead", ""), 410, "removed member\n"},
		{"an unknown member's stream", asPeer("GET", "/raft/stream/message/c", ""), 404, "error sender not found\n"},
		{"a stream of another member", with(asPeer("GET", stream, ""), toHeader, "c"), 412, "to field mismatch\n"},
		{"a snapshot", asPeer("POST", "/raft/snapshot", withLength(snap)+"database"), 204, ""},
		{"half a message", asPeer("POST", "/raft/snapshot", withLength(snap)[:20]), 400,
			"failed to decode raft message (unexpected EOF)\n"},
		{"nothing", asPeer("POST", "/raft/snapshot", ""), 400, "failed to decode raft message (unexpected EOF)\n"},
		{
			"a removed sender's snapshot (etcd stores the database first)",
			asPeer("POST", "/raft/snapshot", withLength(removedSnap)+"database"),
			403,
			`{"message":"cannot process message from removed member"}`,
		},
		{"a snapshot for another member", asPeer("POST", "/raft/snapshot", withLength(otherSnap)+"database"), 412,
			"to field mismatch\n"},
		{"no snapshot", asPeer("POST", "/raft/snapshot", withLength(vote)), 400, "wrong raft message type\n"},
		{"another path", asPeer("GET", "/raft/other", ""), 404, "404 page not found\n"},
	} {
		a := start(t, memnet.New(), 0xa)
		a.removed[0xdead] = true
		a.tr.AddPeer(0xb, []string{"http://mb:2380"})
		w := httptest.NewRecorder()
		a.tr.Handler().ServeHTTP(w, c.r)
		require.Equal(t, c.code, w.Code, c.name)
		require.Equal(t, c.body, w.Body.String(), c.name)
		checkHeaders(t, c.name, c.r, w)
		if c.code != 204 {
			require.Empty(t, a.received(), c.name)
			require.Empty(t, a.saved, c.name)
		}
		a.stop()
	}
}

// checkHeaders checks the headers of an answer.
func checkHeaders(t *testing.T, name string, r *http.Request, w *httptest.ResponseRecorder) {
	switch {
	case w.Code == 405:
		require.NotEmpty(t, w.Header().Get("Allow"), name)
	case w.Code == 403:
		require.Equal(t, "application/json", w.Header().Get("Content-Type"), name)
		fallthrough
	case w.Body.String() != "404 page not found\n":
		require.Equal(t, testCluster.String(), w.Header().Get(clusterIDHeader), name)
	}
	if strings.HasPrefix(r.URL.Path, "/raft/stream/") && w.Code != 405 {
		require.Equal(t, "3.4.45", w.Header().Get(versionHeader), "%s: a dialer gives up without it", name)
	}
}

func brokenBody(r *http.Request) *http.Request {
	r.Body = io.NopCloser(errReader{io.ErrUnexpectedEOF})
	return r
}

// The handler responds with status 500, and then panics with http.ErrAbortHandler, which is how a handler
// tells net/http to close the connection.
func TestAMessageThatRaftRefusesClosesTheConnection(t *testing.T) {
	a := start(t, memnet.New(), 0xa)
	defer a.stop()
	a.process = func(context.Context, pb.Message) error { return errors.New("stopped") }
	w := httptest.NewRecorder()
	require.PanicsWithValue(t, http.ErrAbortHandler, func() {
		a.tr.Handler().ServeHTTP(w, asPeer("POST", "/raft", wire(pb.Message{Type: pb.MsgVote, To: 0xa})))
	})
	require.Equal(t, 500, w.Code)
	require.Equal(t, "error processing raft message\n", w.Body.String())
}

func TestProbesAreAnsweredWithTheTime(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := httptest.NewRecorder()
		probingHandler{}.ServeHTTP(w, httptest.NewRequest("GET", ProbingPrefix, nil))
		require.JSONEq(t, `{"OK":true,"Now":"`+time.Now().Format(time.RFC3339Nano)+`"}`, w.Body.String())
		require.True(t, strings.HasSuffix(w.Body.String(), "\n"))
	})
}

// An endless body is read only up to the size limit of a message. The same limit applies to the total
// size of all bodies that are being read.
func TestAnEndlessBodyIsRefused(t *testing.T) {
	a := start(t, memnet.New(), 0xa)
	defer a.stop()
	const most = 1 << 20
	h := &pipelineHandler{tr: a.tr, held: new(atomic.Int64), maxBytes: most}
	post := func(body io.Reader) *httptest.ResponseRecorder {
		r := asPeer("POST", "/raft", "")
		r.Body = io.NopCloser(body)
		w := httptest.NewRecorder()
		h.ServeHTTP(w, r)
		return w
	}
	body := &counting{r: endless{}}
	w := post(body)
	require.Equal(t, 400, w.Code)
	require.Equal(t, "error reading raft message\n", w.Body.String())
	require.LessOrEqual(t, body.n, int64(most+bodyChunk), "unlimited body: no more is read than the size limit")
	require.Zero(t, h.held.Load(), "the bytes of a finished request no longer count")

	// Pretend that other requests hold all but 5 bytes of the limit.
	h.held.Store(most - 5)
	w = post(strings.NewReader("6 byte"))
	require.Equal(t, "error reading raft message\n", w.Body.String(), "bodies together are bounded")
	require.Equal(t, int64(most-5), h.held.Load())
}

// A header is read into memory before any check, so its size is limited.
func TestALongHeaderIsRefused(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := memnet.New()
		a := start(t, n, 0xa)
		defer a.stop()
		conn, err := n.Host("client").DialContext(t.Context(), "tcp", a.addr())
		require.NoError(t, err)
		defer conn.Close()
		go func() {
			_, _ = io.WriteString(conn, "GET /raft/probing HTTP/1.1\r\nX: "+strings.Repeat("x", 2*headerBytes))
		}()
		answer, _ := io.ReadAll(conn) // to the end, which may be a reset
		require.True(t, strings.HasPrefix(string(answer), "HTTP/1.1 431"), "a header is bounded: got %.40q", answer)
	})
}

// counting counts the bytes that are read, and fails before a test can use too much memory.
type counting struct {
	r io.Reader
	n int64
}

func (c *counting) Read(b []byte) (int, error) {
	if c.n > 64<<20 {
		return 0, errors.New("far too much was read")
	}
	n, err := c.r.Read(b)
	c.n += int64(n)
	return n, err
}

// Both the header and the body of a request have a time limit. In each case, a client sends the beginning of a
// request and then trickles in single bytes. The two durations are the pause between those bytes, and the time
// within which the server must close the connection.
func TestASlowSenderIsDisconnected(t *testing.T) {
	for _, c := range []struct {
		name, head string
		every      time.Duration
		within     time.Duration
	}{
		{"a header that never ends", "GET /raft/probing HTTP/1.1\r\nX: ", time.Second, headerTimeout + time.Second},
		{"silence", "", time.Hour, headerTimeout + time.Second},
		{"a body that does not come", "POST /raft HTTP/1.1\r\nHost: a\r\nX-Etcd-Cluster-ID: c1\r\nX-Server-Version: 3.4.23\r\nX-Min-Cluster-Version: 3.0.0\r\nContent-Length: 1000000\r\n\r\n",
			time.Hour, ConnReadTimeout + time.Second},
		{"a body that drips", "POST /raft HTTP/1.1\r\nHost: a\r\nX-Etcd-Cluster-ID: c1\r\nX-Server-Version: 3.4.23\r\nX-Min-Cluster-Version: 3.0.0\r\nContent-Length: 1000000\r\n\r\n",
			4 * time.Second, requestTimeout + time.Second},
		{"a snapshot that drips", "POST /raft/snapshot HTTP/1.1\r\nHost: a\r\nX-Etcd-Cluster-ID: c1\r\nX-Server-Version: 3.4.23\r\nX-Min-Cluster-Version: 3.0.0\r\nContent-Length: 1000000\r\n\r\n",
			4 * time.Second, minRatePeriod + 10*time.Second},
		{"a database that drips", "POST /raft/snapshot HTTP/1.1\r\nHost: a\r\nX-Etcd-Cluster-ID: c1\r\nX-Server-Version: 3.4.23\r\nX-Min-Cluster-Version: 3.0.0\r\nContent-Length: 1000000\r\n\r\n" +
			withLength(pb.Message{
				Type:     pb.MsgSnap,
				From:     0xb,
				To:       0xa,
				Snapshot: pb.Snapshot{Metadata: pb.SnapshotMetadata{Index: 5, Term: 1}},
			}),
			4 * time.Second, minRatePeriod + 10*time.Second},
	} {
		t.Run(c.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				n := memnet.New()
				a := start(t, n, 0xa)
				defer a.stop()
				conn, err := n.Host("loris").DialContext(t.Context(), "tcp", a.addr())
				require.NoError(t, err)
				began := time.Now()
				_, err = io.WriteString(conn, c.head)
				require.NoError(t, err)
				var dripping sync.WaitGroup
				dripping.Go(func() {
					for err := error(nil); err == nil; time.Sleep(c.every) {
						_, err = io.WriteString(conn, "x")
					}
				})
				_, err = io.Copy(io.Discard, conn) // ends when the server closes the connection
				if err != nil {
					require.ErrorContains(t, err, "reset")
				}
				took := time.Since(began)
				require.NoError(t, conn.Close())
				dripping.Wait()
				require.LessOrEqual(t, took, c.within, "a slow sender is disconnected in time")
			})
		})
	}
}

// A request outlasts the read timeout, which cancels the context of its connection. The peer's next request may
// fail because of that, but its retry has to get a new connection.
func TestASlowRequestDoesNotSpoilItsConnectionPermanently(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := memnet.New()
		l, err := n.Host("a").Listen("a:2380")
		require.NoError(t, err)
		server := Server(nil, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if r.URL.Path == "/slow" {
				time.Sleep(ConnReadTimeout + time.Second)
			}
			if r.Context().Err() != nil {
				w.WriteHeader(http.StatusRequestTimeout)
			}
		}))
		go func() { _ = server.Serve(Listener(l)) }()
		defer server.Close()

		client := &http.Client{Transport: &http.Transport{DialContext: n.Host("b").DialContext}}
		status := func(path string) int {
			resp, err := client.Post("http://a:2380"+path, "", nil)
			require.NoError(t, err)
			require.NoError(t, resp.Body.Close())
			synctest.Wait()
			return resp.StatusCode
		}
		status("/slow")
		status("/")
		require.Equal(t, http.StatusOK, status("/"))
	})
}
