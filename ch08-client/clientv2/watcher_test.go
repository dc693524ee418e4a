package clientv2

import (
	"context"
	"fmt"
	"io"
	"math/rand/v2"
	"net/http"
	"strconv"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
)

// The connection breaks before the first event arrives. The watch has to resume at the index at which it began,
// because otherwise it would miss the changes that are made before it reconnects. The first request has waitIndex
// 0, which means "from now on". The member responds that its index is 7, so the second request must ask for 8.
func TestAWatchResumesWhereItBegan(t *testing.T) {
	asked := make(chan string, 10)
	first := true
	m := newMember(t, func(w http.ResponseWriter, r *http.Request) {
		asked <- r.URL.Query().Get("waitIndex")
		if first {
			first = false
			answers(http.StatusOK, "")(w, r) // X-Etcd-Index: 7
			_ = http.NewResponseController(w).Flush()
			panic(http.ErrAbortHandler)
		}
		healthy(w, r)
	})
	_, err := NewKeysAPI(open(t, Config{}, m.URL)).Watcher("k", nil).Next(soon(t))
	require.NoError(t, err)
	require.Equal(t, "0", <-asked)
	require.Equal(t, "8", <-asked, "the watch resumes after the index at which the member started it")
}

// history is the event history of a fake server. It stores only the index of the last event, because an
// event's content is derived from its index.
type history struct {
	mu      sync.Mutex
	last    int
	changed chan struct{} // closed at the next event
}

func (h *history) add() {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.last++
	close(h.changed)
	h.changed = make(chan struct{})
}

func (h *history) now() (int, <-chan struct{}) {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.last, h.changed
}

// watch returns a handler that serves a watch as etcd does, but fails at random points.
func (h *history) watch(rnd func(int) int) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		if rnd(5) == 0 {
			panic(http.ErrAbortHandler)
		}
		if rnd(10) == 0 {
			http.Error(w, "<html>504 Gateway Timeout</html>", http.StatusGatewayTimeout)
			return
		}
		last, changed := h.now()
		w.Header().Set("X-Etcd-Index", strconv.Itoa(last))
		_ = http.NewResponseController(w).Flush()
		next, _ := strconv.Atoi(r.URL.Query().Get("waitIndex"))
		if next == 0 {
			next = last + 1
		}
		if rnd(5) == 0 {
			return // A server that shuts down sends an empty body.
		}
		for ; last < next; last, changed = h.now() {
			select {
			case <-changed:
			case <-r.Context().Done():
				return
			}
		}
		event := fmt.Sprintf(`{"action":"set","node":{"key":"/k","value":"%d","modifiedIndex":%[1]d,"createdIndex":%[1]d}}`, next)
		if rnd(5) == 0 {
			_, _ = io.WriteString(w, event[:rnd(len(event))])
			_ = http.NewResponseController(w).Flush()
			panic(http.ErrAbortHandler)
		}
		_, _ = io.WriteString(w, event+"\n")
	}
}

// Two members serve the same history, and fail at random points while events are being added. The watcher starts
// after index 5, and must return every later event exactly once and in order.
func TestAWatchDeliversEachEventOnce(t *testing.T) {
	seed := rand.Uint64()
	t.Logf("seed %d", seed)
	var mu sync.Mutex
	source := rand.New(rand.NewPCG(seed, 0))
	rnd := func(n int) int {
		mu.Lock()
		defer mu.Unlock()
		return source.IntN(n)
	}
	h := &history{last: 5, changed: make(chan struct{})}
	one, two := newMember(t, h.watch(rnd)), newMember(t, h.watch(rnd))
	watcher := NewKeysAPI(open(t, Config{}, one.URL, two.URL)).Watcher("k", &WatcherOptions{AfterIndex: 5})
	const events = 150
	go func() {
		for range events {
			h.add()
			time.Sleep(time.Duration(rnd(200)) * time.Microsecond)
		}
	}()
	failures := 0
	for want := uint64(6); want <= 5+events; {
		// The caller's timeout is so short that it often expires during the call.
		ctx, cancel := context.WithTimeout(soon(t), time.Duration(1+rnd(30))*time.Millisecond)
		r, err := watcher.Next(ctx)
		cancel()
		if err != nil {
			failures++
			continue // After any error, the next call resumes the watch.
		}
		require.Equal(t, want, r.Node.ModifiedIndex, "seed %d", seed)
		want++
	}
	t.Logf("%d events, %d failed calls of Next, %d requests", events, failures, len(one.requests())+len(two.requests()))
}

// scriptedClient returns prepared responses in order, without a network.
type scriptedClient struct {
	answers []func(act httpAction) (*http.Response, []byte, error)
	asked   []*http.Request
}

func (s *scriptedClient) Do(_ context.Context, act httpAction) (*http.Response, []byte, error) {
	s.asked = append(s.asked, act.HTTPRequest(pinned[0]))
	next := s.answers[0]
	s.answers = s.answers[1:]
	return next(act)
}

var pinned, _ = parseEndpoints([]string{"h:1"})

func respond(status int, index, body string) func(httpAction) (*http.Response, []byte, error) {
	return func(act httpAction) (*http.Response, []byte, error) {
		resp := &http.Response{
			StatusCode: status,
			Header:     http.Header{"X-Etcd-Index": {index}},
			Request:    act.HTTPRequest(pinned[0]),
		}
		if wait, ok := act.(*waitAction); ok {
			wait.learnStart(resp)
		}
		return resp, []byte(body), nil
	}
}

// The server ends the watch ten times without an event. The pause before the next attempt starts at 25
// ms and doubles until it reaches 1 s.
func TestAWatchThatAlwaysEndsIsRetriedWithPauses(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := &scriptedClient{}
		for range 10 {
			s.answers = append(s.answers, respond(200, "7", ""))
		}
		s.answers = append(s.answers, respond(200, "7", setAnswer))
		begin := time.Now()
		_, err := (&httpKeysAPI{client: s}).Watcher("k", nil).Next(t.Context())
		require.NoError(t, err)
		// The first six pauses add up to 25 ms × (1 + 2 + … + 32), and the other four last 1 s each.
		require.Equal(t, 25*63*time.Millisecond+4*time.Second, time.Since(begin))
	})
}

// After a call to Follow, Next first returns the state of a directory, and then each change to it. If the server no
// longer has the events that the watch needs (error 401), Next returns the current state again, and watches from
// there.
func TestFollowReadsTheStateAgainAfterLostEvents(t *testing.T) {
	const state = `{"action":"get","node":{"key":"/d","dir":true,"nodes":[{"key":"/d/a","value":"1"}]}}`
	s := &scriptedClient{answers: []func(httpAction) (*http.Response, []byte, error){
		respond(404, "10", `{"errorCode":100,"message":"Key not found","cause":"/d","index":10}`),
		respond(200, "10", `{"action":"create","node":{"key":"/d/a","value":"1","modifiedIndex":12}}`),
		respond(400, "2000", `{"errorCode":401,"message":"The event in requested index is outdated and cleared","cause":"the requested history has been cleared [1001/13]","index":2000}`),
		respond(200, "2000", state),
		respond(200, "2000", `{"action":"delete","node":{"key":"/d/a","modifiedIndex":2001}}`),
	}}
	f := Follow(&httpKeysAPI{client: s, prefix: "/v2/keys"}, "/d", true)
	next := func() *Response {
		r, err := f.Next(t.Context())
		require.NoError(t, err)
		return r
	}
	require.Equal(t, &Response{Action: "get", Index: 10}, next(), "the key does not exist yet")
	require.Equal(t, "create", next().Action)
	again := next()
	require.Equal(t, "get", again.Action)
	require.Len(t, again.Node.Nodes, 1)
	require.Equal(t, "delete", next().Action)
	var asked []string
	for _, r := range s.asked {
		asked = append(asked, r.URL.RawQuery)
	}
	require.Equal(t, []string{
		"quorum=true&recursive=true&sorted=true",
		"recursive=true&wait=true&waitIndex=11",
		"recursive=true&wait=true&waitIndex=13",
		"quorum=true&recursive=true&sorted=true",
		"recursive=true&wait=true&waitIndex=2001",
	}, asked)
}
