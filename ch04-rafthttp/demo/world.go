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

// world is the network of a scene with its members, and the events that were not printed yet.
type world struct {
	lang.Story
	net     *memnet.Network
	members []*stubMember

	mu     sync.Mutex
	events []string
	film
}

// inWorld gives a scene a world of its own.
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

// note records an event. It may be called from any goroutine.
func (w *world) note(format string, args ...any) {
	w.mu.Lock()
	defer w.mu.Unlock()
	event := fmt.Sprintf(format, args...)
	w.events = append(w.events, event)
	w.noted = append(w.noted, event)
}

// settle lets all goroutines run until they wait, and prints the events. No time passes.
func (w *world) settle() {
	synctest.Wait()
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, e := range w.events {
		w.Show("%s", e)
	}
	w.events = nil
}

// pass lets time pass, and prints the events.
func (w *world) pass(d time.Duration) {
	time.Sleep(d)
	w.settle()
}

// connect makes two members peers of each other, and waits for their streams.
func (w *world) connect(a, b *stubMember) {
	a.addPeer(b)
	b.addPeer(a)
	w.pass(150 * time.Millisecond) // b has refused the first attempt of a; the second comes after 100 ms
}

// term is the term of the leader in all scenes.
const term = 3

var (
	vote      = pb.Message{Type: pb.MsgVote, Term: term}
	heartbeat = pb.Message{Type: pb.MsgHeartbeat, Term: term}
)

// appendOf returns an append of one entry. This entry and the one before it are of the leader's term.
func appendOf(index uint64) pb.Message { return appendAfter(index-1, term, term) }

// appendAfter returns an append of the entry that follows the one at prevIndex.
func appendAfter(prevIndex, prevTerm, entryTerm uint64) pb.Message {
	return pb.Message{
		Type: pb.MsgApp, Term: term, Index: prevIndex, LogTerm: prevTerm,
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

// describe writes an entry as chapter 2 does: 11/t3 has index 11 and term 3.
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

// filter watches or delays the requests whose path begins with a prefix. Each function may be nil.
type filter struct {
	prefix string
	before func(*http.Request)             // is called before the handler
	status func(r *http.Request, code int) // before the status is written
	write  func([]byte)                    // before bytes of the body are written
}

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

// Unwrap lets http.ResponseController find Flush and the deadlines.
func (a filteredResponse) Unwrap() http.ResponseWriter { return a.ResponseWriter }

// request returns a request as a Transport would make it, so that a scene can change it.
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

// ask makes a request and notes the response. If the response is a stream, it returns its body.
func (w *world) ask(what string, r *http.Request) (stream io.ReadCloser) {
	w.mu.Lock()
	w.asked = what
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
