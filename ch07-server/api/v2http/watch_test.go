package v2http

import (
	"bufio"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// watching is a request with wait=true whose response headers have arrived.
type watching struct {
	t        testing.TB
	cancel   context.CancelFunc
	response *http.Response
	lines    *bufio.Reader
}

func watch(t testing.TB, at *url.URL, path, form string) *watching {
	t.Helper()
	ctx, cancel := context.WithCancel(context.Background())
	r, err := http.NewRequestWithContext(ctx, "GET", at.String()+"/v2/keys"+path+"?wait=true&"+form, nil)
	require.NoError(t, err)
	response, err := http.DefaultClient.Do(r)
	require.NoError(t, err)
	w := &watching{t: t, cancel: cancel, response: response, lines: bufio.NewReader(response.Body)}
	t.Cleanup(w.leave)
	return w
}

func (w *watching) leave() {
	w.cancel()
	_ = w.response.Body.Close()
	http.DefaultClient.CloseIdleConnections()
}

// next returns the next event in the form "action key", or "end" at the end of the response.
func (w *watching) next() string {
	w.t.Helper()
	line, err := w.lines.ReadString('\n')
	if err == io.EOF {
		return "end"
	}
	require.NoError(w.t, err)
	var e struct {
		Action string
		Node   struct{ Key string }
	}
	require.NoError(w.t, json.Unmarshal([]byte(line), &e))
	return e.Action + " " + e.Node.Key
}

func (m *testMember) watchers() (n int) {
	var stats struct{ Watchers int }
	require.NoError(m.t, json.Unmarshal(m.tree.JsonStats(), &stats))
	return stats.Watchers
}

func (m *testMember) put(key string) {
	m.t.Helper()
	require.Less(m.t, m.ask("PUT", "/v2/keys"+key, "value=v").status, 300)
}

// An ordinary watch ends after one event, whereas a watch with stream=true continues until its client disconnects.
// With waitIndex, a watch can also return an event from the past. A call to next() returns the next event, or
// "end" if the response has ended.
func TestWatch(t *testing.T) {
	m := newTestMember(t)
	at, _ := m.serve()

	// A new member is at index 2, so the three puts get the indexes 3, 4 and 5.
	once := watch(t, at, "/a", "")
	require.Equal(t, "2", once.response.Header.Get("X-Etcd-Index"),
		"the headers must arrive immediately, with the current index")
	all := watch(t, at, "/", "recursive=true&stream=true")
	m.put("/b")
	m.put("/a")
	m.put("/a")
	require.Equal(t, "set /a", once.next())
	require.Equal(t, "end", once.next(), "a long poll gets one event")
	require.Equal(t, "set /b", all.next())
	require.Equal(t, "set /a", all.next())
	require.Equal(t, "set /a", all.next())

	past := watch(t, at, "/a", "waitIndex=4")
	require.Equal(t, "set /a", past.next(), "past events must be sent immediately")
	require.Equal(t, "end", past.next())

	m.ask("DELETE", "/v2/keys/a", "")
	require.Equal(t, "delete /a", all.next())
	all.leave()
	eventually(t, func() bool { return m.watchers() == 0 }, "a watcher must be removed when its client disconnects")
}

// The store remembers the last 1,000 events. These puts have the indexes 3 to 1003, so event 3 has been dropped.
// In the error, [4/3] gives the oldest index that is left and the requested one.
func TestAWatchOfRemovedHistoryIsRefused(t *testing.T) {
	m := newTestMember(t)
	for range 1001 {
		m.put("/a")
	}
	got := m.ask("GET", "/v2/keys/a", "wait=true&waitIndex=3")
	require.Equal(t, 400, got.status)
	require.Equal(t, `{"errorCode":401,"message":"The event in requested index is outdated and cleared","cause":"the requested history has been cleared [4/3]","index":1003}`+"\n", got.body)
	require.Equal(t, "1003", got.header.Get("X-Etcd-Index"))
}

// The server must notice that a client has disconnected even if the client sent a body, which a watch does
// not need. The body is large because net/http would drain a small one by itself.
func TestWatchersAreRemoved(t *testing.T) {
	m := newTestMember(t)
	at, _ := m.serve()
	for i := range 20 {
		ctx, cancel := context.WithCancel(context.Background())
		target := fmt.Sprintf("%s/v2/keys/a?wait=true&stream=%t", at, i%2 == 0)
		r, err := http.NewRequestWithContext(ctx, "GET", target, strings.NewReader(strings.Repeat("x", 300<<10)))
		require.NoError(t, err)
		response, err := http.DefaultClient.Do(r)
		require.NoError(t, err)
		eventually(t, func() bool { return m.watchers() == 1 }, "the watcher must be registered")
		cancel()
		_ = response.Body.Close()
		eventually(t, func() bool { return m.watchers() == 0 }, "a watcher must be removed when its client disconnects")
	}
	http.DefaultClient.CloseIdleConnections()
}

// Stopping the server must remove the watcher, and must break its response off. A client would take a complete
// response without an event for invalid JSON, instead of trying another member.
func TestWatchesEndWithTheServer(t *testing.T) {
	for _, form := range []string{"", "stream=true"} {
		m := newTestMember(t)
		at, stop := m.serve()
		w := watch(t, at, "/a", form)
		stop()
		_, err := io.ReadAll(w.lines)
		require.ErrorIs(t, err, io.ErrUnexpectedEOF)
		require.Zero(t, m.watchers())
	}
}

// Watchers that receive the same event must share one JSON encoding of it, which encodedEvents caches.
func TestAnEventIsEncodedOnce(t *testing.T) {
	m := newTestMember(t)
	var known encodedEvents
	for i := range 100 {
		w, err := m.WatchV2("/1/a", false, false, 0)
		require.NoError(t, err)
		require.Less(t, m.ask("PUT", "/v2/keys/a", fmt.Sprint("value=", i)).status, 300)
		e := <-w.EventChan()
		first := known.of(e)
		require.Contains(t, string(first), fmt.Sprintf(`"value":"%d","modifiedIndex"`, i),
			"each event has its own JSON")

		// A watcher that starts at a past index gets a copy of the event, which must find the same cached bytes.
		again := *e
		require.Same(t, &first[0], &known.of(&again)[0], "a copy of the event, as for a past index, must share it")
	}
}
