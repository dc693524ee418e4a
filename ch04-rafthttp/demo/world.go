package demo

import (
	"bytes"
	"fmt"
	"io"
	"net/http"
	"strings"
	"sync"
	"testing/synctest"
	"time"

	"insideetcd/ch01-intro/ids"
	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch01-intro/support/memnet"
	"insideetcd/ch01-intro/version"
	pb "insideetcd/ch03-etcdraft/raftpb"
)

// A world is the environment of one demo: its network, its members, and the events waiting to be printed.
type world struct {
	lang.Story
	net     *memnet.Network
	members []*stubMember

	mu     sync.Mutex
	events []string
	recorder

	// These fields describe the latest request from ask, and the message that a demo has put into it.
	asked    *http.Request
	askedFor string
	posted   pb.Message
}

// inWorld returns a demo function that calls play with a new world, and stops all members afterward.
func inWorld(play func(*world)) func(lang.Story) error {
	return func(story lang.Story) error {
		w := &world{Story: story, net: memnet.New()}
		play(w)
		for _, m := range w.members {
			m.stop()
		}
		return nil
	}
}

// note records an event, to be printed by the next call to w.settle. It may be called from any goroutine.
func (w *world) note(format string, args ...any) {
	w.mu.Lock()
	defer w.mu.Unlock()
	event := fmt.Sprintf(format, args...)
	w.events = append(w.events, event)
	w.noted = append(w.noted, event)
}

// settle waits until all goroutines are blocked, without advancing the clock, and then prints the recorded events.
func (w *world) settle() {
	synctest.Wait()
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, e := range w.events {
		w.Show("%s", e)
	}
	w.events = nil
}

// pass advances the virtual clock by d, and then prints the recorded events.
func (w *world) pass(d time.Duration) {
	time.Sleep(d)
	w.settle()
}

// connect makes two members peers of each other, and waits for their streams to open.
func (w *world) connect(a, b *stubMember) {
	a.addPeer(b)
	b.addPeer(a)
	w.pass(150 * time.Millisecond) // the first dial from a to b was rejected, and is retried after 100ms
}

// term is the leader's term in all demos.
const term = 3

var (
	vote      = pb.Message{Type: pb.MsgVote, Term: term}
	heartbeat = pb.Message{Type: pb.MsgHeartbeat, Term: term}
)

// appendOf returns a MsgApp with one entry at the given index. Both that entry and the preceding one belong to the
// leader's term.
func appendOf(index uint64) pb.Message { return appendAfter(index-1, term, term) }

// appendAfter returns a MsgApp with one entry, which follows the entry at prevIndex.
func appendAfter(prevIndex, prevTerm, entryTerm uint64) pb.Message {
	return pb.Message{
		Type:    pb.MsgApp,
		Term:    term,
		Index:   prevIndex,
		LogTerm: prevTerm,
		Entries: []pb.Entry{{Index: prevIndex + 1, Term: entryTerm}},
	}
}

func snapshotAt(index uint64) pb.Message {
	m := pb.Message{Type: pb.MsgSnap, Term: term}
	m.Snapshot.Metadata.Index = index
	return m
}

func addressed(from, to ids.ID, m pb.Message) pb.Message {
	m.From, m.To = uint64(from), uint64(to)
	return m
}

// describe returns a short description of m. As in chapter 2, "11/t3" means the entry at index 11, term 3.
func describe(m pb.Message) string {
	switch m.Type {
	case pb.MsgApp:
		e := m.Entries[0]
		return fmt.Sprintf("MsgApp prev %d/t%d entry %d/t%d", m.Index, m.LogTerm, e.Index, e.Term)
	case pb.MsgSnap:
		return fmt.Sprintf("MsgSnap index %d", m.Snapshot.Metadata.Index)
	}
	return m.Type.String()
}

// A filter lets a demo observe or delay the requests whose path begins with prefix. Any of its functions may be
// nil.
type filter struct {
	prefix string
	before func(*http.Request)             // called before the handler runs
	status func(r *http.Request, code int) // called before the status is written
	write  func([]byte)                    // called before each write to the body
}

// filtered wraps h so that each request passes through the filters that match it.
func filtered(h http.Handler, filters []filter) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		for _, f := range filters {
			if !strings.HasPrefix(r.URL.Path, f.prefix) {
				continue
			}
			if f.before != nil {
				f.before(r)
			}
			w = filteredResponse{ResponseWriter: w, r: r, filter: f}
		}
		h.ServeHTTP(w, r)
	}
}

type filteredResponse struct {
	http.ResponseWriter
	r *http.Request
	filter
}

func (a filteredResponse) WriteHeader(code int) {
	if a.status != nil {
		a.status(a.r, code)
	}
	a.ResponseWriter.WriteHeader(code)
}

func (a filteredResponse) Write(b []byte) (int, error) {
	if a.write != nil {
		a.write(b)
	}
	return a.ResponseWriter.Write(b)
}

// Unwrap gives http.ResponseController access to the underlying writer's Flush and deadline methods.
func (a filteredResponse) Unwrap() http.ResponseWriter { return a.ResponseWriter }

// request returns a request with the headers that a Transport would set, which a demo can then tamper with.
func request(from, to ids.ID, method, path string, body []byte) *http.Request {
	r, err := http.NewRequest(method, url(to)+path, bytes.NewReader(body))
	must(err)
	r.Header.Set("X-Server-From", from.String())
	r.Header.Set("X-Server-Version", version.Compatible)
	r.Header.Set("X-Min-Cluster-Version", version.MinCluster)
	r.Header.Set("X-Etcd-Cluster-ID", clusterID.String())
	r.Header.Set("X-PeerURLs", url(from))
	return r
}

func withHeader(r *http.Request, name, value string) *http.Request {
	r.Header.Set(name, value)
	return r
}

// ask sends r, and adds the response to the demo's output. The what argument describes the request in that output.
// If the response is a stream, ask returns its body. Otherwise it returns http.NoBody.
func (w *world) ask(what string, r *http.Request) (stream io.ReadCloser) {
	w.mu.Lock()
	w.asked, w.askedFor = r, what
	w.mu.Unlock()

	rt := &http.Transport{DialContext: w.net.Host("client").DialContext, DisableKeepAlives: true}
	resp, err := rt.RoundTrip(r)
	must(err)
	if resp.StatusCode == http.StatusOK {
		w.note("%s → %d", what, resp.StatusCode)
		return resp.Body
	}

	defer resp.Body.Close()
	text, err := io.ReadAll(resp.Body)
	must(err)
	w.note("%s", strings.TrimSpace(fmt.Sprintf("%s → %d %s", what, resp.StatusCode, text)))
	return http.NoBody
}
