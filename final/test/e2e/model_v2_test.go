package e2e

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"io"
	"math"
	"math/rand/v2"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	modelv2 "insideetcd/ch01-intro/model/v2"
	"insideetcd/ch01-intro/support/oracle/draw"
)

var modelV2Steps = flag.Int("model.v2steps", 400, "steps of a history of the v2 API")

// v2Call is one request of the v2 keys API.
type v2Call struct {
	method, path string
	params       url.Values
}

func (c v2Call) String() string { return c.method + " " + c.path + "?" + c.params.Encode() }

// overHTTP returns the HTTP request for r.
func overHTTP(r pb.Request) v2Call {
	c := v2Call{strings.TrimPrefix(r.Method, "Q"), r.Path, url.Values{}}
	for name, isSet := range map[string]bool{
		"quorum": r.Method == "QGET", "recursive": r.Recursive, "sorted": r.Sorted,
		"dir": r.Dir, "refresh": r.Refresh != nil && *r.Refresh,
	} {
		if isSet {
			c.params.Set(name, "true")
		}
	}
	for name, value := range map[string]string{"value": r.Val, "prevValue": r.PrevValue} {
		if value != "" {
			c.params.Set(name, value)
		}
	}
	if r.PrevExist != nil {
		c.params.Set("prevExist", strconv.FormatBool(*r.PrevExist))
	}
	if r.PrevIndex != 0 {
		c.params.Set("prevIndex", fmt.Sprint(r.PrevIndex))
	}
	if r.Expiration != 0 {
		c.params.Set("ttl", fmt.Sprint(math.Round(time.Until(time.Unix(0, r.Expiration)).Seconds())))
	}
	return c
}

// v2Answer is a response from the model or the server. It holds either an event or an error, and the index.
type v2Answer struct {
	Event *modelv2.Event
	Error *modelv2.Error
	Index uint64
}

func (a v2Answer) String() string {
	text, _ := json.Marshal(a)
	return string(text)
}

// The v2 model is a simple implementation of the v2 API. It must give the same responses to random requests as
// Debian's etcd.
func TestV2ModelAgreesWithDebian(t *testing.T) { compareWithV2Model(t, reference(t)) }

// Our server must give the same responses to random v2 requests as the model, a simple implementation of that API.
func TestV2ServerAgreesWithModel(t *testing.T) { compareWithV2Model(t, ours(t)) }

// compareWithV2Model runs random histories of the v2 API on the model and on a server.
func compareWithV2Model(t *testing.T, binary string) {
	t.Parallel()
	for seed := *modelSeed; seed < *modelSeed+uint64(*modelHistories); seed++ {
		s, err := NewServer(binary, t.TempDir(), Options{Flags: []string{"--enable-v2"}})
		require.NoError(t, err)
		h := &v2History{t: t, s: s, seed: seed, Rand: rand.New(rand.NewPCG(seed, 3))}
		func() {
			defer s.Close()
			require.NoError(t, s.Start())
			h.begin()
			for range *modelV2Steps {
				h.step()
			}
			h.endWaits()
		}()
		t.Logf("seed %d: %d requests, %d waits, %d expiries, index %d", seed, h.requests, h.waited, h.expiries, h.tree.Index())
		require.Greater(t, h.requests, *modelV2Steps/2, "too little was compared")
	}
}

// v2History sends the same random requests to one server and one model.
type v2History struct {
	t *testing.T
	*rand.Rand
	s     *Server
	seed  uint64
	tree  *modelv2.Tree
	calls []string
	waits []*v2Wait

	requests, waited, expiries int
}

// v2Wait is a request that waits for an event.
type v2Wait struct {
	watch  modelv2.Watch
	answer chan v2Answer
	cancel context.CancelFunc
}

func (h *v2History) begin() {
	_, index := h.send(context.Background(), v2Call{"GET", "/", nil})
	h.tree = modelv2.New(index, time.Now())
}

func (h *v2History) fail(call v2Call, want, got v2Answer) {
	h.t.Fatalf("the model and %s differ:\n%s\n%s\n  model:  %s\n  target: %s\nreplay: go test ./final/test/e2e -run '^%s$' --model.seed=%d --model.histories=1 --model.v2steps=%d",
		h.s.Binary, strings.Join(h.calls, "\n"), call, want, got, h.t.Name(), h.seed, *modelV2Steps)
}

// one returns true with a probability of one in n.
func (h *v2History) one(n int) bool { return h.IntN(n) == 0 }

// path returns a random path to watch or to expire. It avoids /da, which etcd 3.4 treats as a part of
// /d. DIFFERS.md lists that difference.
func (h *v2History) path() string {
	for {
		if p := draw.PathsV2[h.IntN(len(draw.PathsV2))]; p != "/da" {
			return p
		}
	}
}

func (h *v2History) step() {
	switch n := h.IntN(100); {
	case n < 4:
		h.wait()
	case n == 4:
		h.expire()
	default:
		h.compareRequest(h.request())
	}
}

// request returns a random request. Keys with a TTL expire long after the test has ended.
func (h *v2History) request() pb.Request {
	return draw.V2(h.Rand, h.tree, time.Now().Add(10_000*time.Second))
}

// compareRequest sends a request to both and compares the answers.
func (h *v2History) compareRequest(r pb.Request) {
	h.requests++
	want, c := h.model(r), overHTTP(r)
	got, index := h.send(context.Background(), c)
	got.Index = index
	if !sameV2(want, got) {
		h.fail(c, want, got)
	}
	h.calls = append(h.calls, c.String())
}

// model applies the request to the model.
func (h *v2History) model(r pb.Request) v2Answer {
	e, err := h.tree.Do(r)
	a := v2Answer{Event: e, Index: h.tree.Index()}
	if errors.As(err, &a.Error) {
		a.Event = nil
	}
	return a
}

// send sends a request to the server, and returns the answer and the index from its header.
func (h *v2History) send(ctx context.Context, c v2Call) (v2Answer, uint64) {
	a, index, err := sendV2(ctx, h.s.ClientAddr, c, nil)
	require.NoError(h.t, err, "%v", c)
	return a, index
}

func sendV2(
	ctx context.Context, addr string, c v2Call, begun func(index uint64),
) (a v2Answer, index uint64, err error) {
	target := "http://" + addr + "/v2/keys" + c.path + "?" + c.params.Encode()
	r, err := http.NewRequestWithContext(ctx, c.method, target, nil)
	if err != nil {
		return a, 0, err
	}
	resp, err := http.DefaultClient.Do(r)
	if err != nil {
		return a, 0, err
	}
	defer resp.Body.Close()
	index, err = strconv.ParseUint(resp.Header.Get("X-Etcd-Index"), 10, 64)
	if err != nil {
		return a, 0, fmt.Errorf("status %s: %w", resp.Status, err)
	}
	if begun != nil {
		begun(index)
	}
	body, err := io.ReadAll(resp.Body)
	if err != nil {
		return a, 0, err
	}
	if bytes.Contains(body, []byte(`"errorCode"`)) {
		err = json.Unmarshal(body, &a.Error)
	} else {
		err = json.Unmarshal(body, &a.Event)
	}
	return a, index, err
}

// wait starts a watch, whose response may arrive immediately or later.
func (h *v2History) wait() {
	w := modelv2.Watch{Path: h.path(), Recursive: h.one(2), CreatedAt: h.tree.Index()}
	c := v2Call{"GET", w.Path, url.Values{"wait": {"true"}, "recursive": {strconv.FormatBool(w.Recursive)}}}
	if h.one(2) {
		w.Since = max(1, h.tree.Index()+3-h.Uint64N(min(20, h.tree.Index()+2)))
		c.params.Set("waitIndex", fmt.Sprint(w.Since))
	}
	if len(h.waits) > 8 && w.Since == 0 {
		return
	}
	h.calls = append(h.calls, c.String())
	h.waited++
	ctx, cancel := context.WithCancel(context.Background())
	begun, answer := make(chan uint64, 1), make(chan v2Answer, 1)
	go func() {
		a, _, err := sendV2(ctx, h.s.ClientAddr, c, func(index uint64) { begun <- index })
		if err == nil {
			answer <- a
		}
	}()
	select {
	case index := <-begun:
		require.Equal(h.t, w.CreatedAt, index, "%v", c)
	case <-time.After(10 * time.Second):
		h.t.Fatalf("%v is not answered", c)
	}
	h.waits = append(h.waits, &v2Wait{w, answer, cancel})
}

// endWaits changes every watched path, and compares the answers of all watches.
func (h *v2History) endWaits() {
	for range 25 { // Repeat until the index has passed every index that a watch waits for.
		for _, p := range []string{"/a", "/b", "/d"} {
			h.compareRequest(pb.Request{Method: "DELETE", Path: p, Recursive: true})
			h.compareRequest(pb.Request{Method: "PUT", Path: p + "/x", Val: "end"})
		}
	}
	for _, w := range h.waits {
		e, err := h.tree.First(w.watch)
		want := v2Answer{Event: e}
		errors.As(err, &want.Error)
		var got v2Answer
		if e != nil || err != nil {
			select {
			case got = <-w.answer:
			case <-time.After(5 * time.Second):
			}
		} else {
			select {
			case got = <-w.answer:
			default:
			}
		}
		w.cancel()
		if !sameV2(want, got) {
			h.fail(v2Call{"GET", fmt.Sprintf("waits: %+v", w.watch), nil}, want, got)
		}
	}
}

// expire occasionally writes a key with a short TTL, waits until it has expired, and compares the trees.
func (h *v2History) expire() {
	if !h.one(4) {
		return
	}
	h.expiries++
	r := pb.Request{Method: "PUT", Path: h.path(), Val: "short", Expiration: time.Now().Add(time.Second).UnixNano()}
	h.compareRequest(r)
	index := h.tree.Index()
	h.tree.Advance(time.Now().Add(2 * time.Second))
	if h.tree.Index() == index {
		return // the request was refused
	}
	tick := time.NewTicker(pollInterval)
	defer tick.Stop()
	for begin := time.Now(); ; <-tick.C {
		if _, now := h.send(context.Background(), v2Call{"GET", "/", nil}); now > index {
			break
		}
		if time.Since(begin) > 20*time.Second {
			h.t.Fatalf("%v has not expired", overHTTP(r))
		}
	}
	h.compareRequest(pb.Request{Method: "GET", Path: "/", Recursive: true})
}

// sameV2 compares two answers, except for the order of unsorted listings and the exact expiry
// times.
func sameV2(a, b v2Answer) bool { return comparableV2(a) == comparableV2(b) }

func comparableV2(a v2Answer) string {
	if a.Event != nil {
		e := *a.Event
		e.Node, e.PrevNode = comparableNode(e.Node), comparableNode(e.PrevNode)
		a.Event = &e
	}
	return a.String()
}

// comparableNode returns a copy of n with sorted children. Of an expiry time, it keeps only the fact
// that there is one, and a coarsely rounded TTL.
func comparableNode(n *modelv2.Node) *modelv2.Node {
	if n == nil {
		return nil
	}
	c := *n
	if c.Expiration != nil {
		c.Expiration = &time.Time{}
		c.TTL = (c.TTL + 5000) / 10000
	}
	c.Nodes = nil
	for _, child := range n.Nodes {
		c.Nodes = append(c.Nodes, comparableNode(child))
	}
	slices.SortFunc(c.Nodes, func(x, y *modelv2.Node) int { return strings.Compare(x.Key, y.Key) })
	return &c
}
