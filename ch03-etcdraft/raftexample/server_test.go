package raftexample

import (
	"context"
	"fmt"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"insideetcd/ch01-intro/support/memnet"
	"insideetcd/ch02-raft/sim"
	"insideetcd/ch03-etcdraft/raft"
	pb "insideetcd/ch03-etcdraft/raftpb"
)

// memoryNetwork connects the Transports of several Servers in one process.
type memoryNetwork struct {
	mu    sync.Mutex
	rafts map[uint64]Raft
	cut   map[uint64]bool
	tasks sync.WaitGroup
}

// memoryLink is the Transport of one Server: each message is delivered by a goroutine of its own,
// 1 ms later.
type memoryLink struct {
	*memoryNetwork
	id uint64
}

func (l memoryLink) SetPeers(map[uint64]string) {}
func (l memoryLink) Start(r Raft) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.rafts[l.id] = r
}

func (l memoryLink) Stop() {
	l.mu.Lock()
	defer l.mu.Unlock()
	delete(l.rafts, l.id)
}

func (l memoryLink) Send(messages []pb.Message) {
	for _, m := range messages {
		l.tasks.Go(func() { l.deliver(m) })
	}
}

func (l memoryLink) deliver(m pb.Message) {
	time.Sleep(time.Millisecond)
	l.mu.Lock()
	to, from := l.rafts[m.To], l.rafts[l.id]
	if l.cut[m.To] || l.cut[l.id] {
		to = nil
	}
	l.mu.Unlock()
	arrived := to != nil && to.Process(context.Background(), m) == nil
	if from == nil {
		return
	}
	if !arrived {
		from.ReportUnreachable(m.To)
	}
	if m.Type == pb.MsgSnap {
		status := raft.SnapshotFinish
		if !arrived {
			status = raft.SnapshotFailure
		}
		from.ReportSnapshot(m.To, status)
	}
}

func (h *memoryNetwork) setCut(id uint64, cut bool) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.cut[id] = cut
}

// servers is a cluster of three members that runs in virtual time.
type servers struct {
	t       *testing.T
	network *memoryNetwork
	config  Config
	servers map[uint64]*Server
}

func inVirtualTime(t *testing.T, test func(*servers)) {
	synctest.Test(t, func(t *testing.T) {
		s := &servers{
			t:       t,
			servers: map[uint64]*Server{},
			network: &memoryNetwork{rafts: map[uint64]Raft{}, cut: map[uint64]bool{}},
		}
		s.config = Config{
			Peers:     map[uint64]string{1: "http://one", 2: "http://two", 3: "http://three"},
			SnapCount: 20, CatchUpEntries: 5,
			Logger: slog.New(slog.DiscardHandler), raftLog: raft.DiscardLogger(),
		}
		for id := range s.config.Peers {
			s.start(id, NewMemoryLog())
		}
		defer func() {
			for _, server := range s.servers {
				server.Stop()
			}
			s.network.tasks.Wait()
		}()
		s.waitForLeader()
		test(s)
	})
}

func (s *servers) start(id uint64, log Log) {
	c := s.config
	c.ID, c.Log, c.Transport = id, log, memoryLink{s.network, id}
	server, err := Start(c)
	require.NoError(s.t, err)
	s.servers[id] = server
}

func (s *servers) waitForLeader() uint64 { return s.waitForLeaderOf(1, 2, 3) }

// waitForLeaderOf waits until the given members all follow one of them, and returns that member's ID.
// How long this takes varies, because votes may split.
func (s *servers) waitForLeaderOf(members ...uint64) uint64 {
	s.t.Helper()
	for range 600 { // one minute of virtual time
		var leads []uint64
		for _, id := range members {
			status, err := s.servers[id].Status(s.t.Context())
			require.NoError(s.t, err)
			leads = append(leads, status.Lead)
		}
		if slices.Contains(members, leads[0]) && len(slices.Compact(leads)) == 1 {
			return leads[0]
		}
		time.Sleep(100 * time.Millisecond)
	}
	require.Fail(s.t, "no leader in a minute", "members %v", members)
	return 0
}

// http sends an HTTP request to a member.
func (s *servers) http(id uint64, method, path, body string) (int, string) {
	w := httptest.NewRecorder()
	NewHTTPHandler(s.servers[id]).ServeHTTP(w, httptest.NewRequest(method, path, strings.NewReader(body)))
	return w.Code, w.Body.String()
}

// requireHTTP sends a request to member id, and checks that the response has the given status code and that
// its body contains text.
func (s *servers) requireHTTP(code int, text string, id uint64, method, path, body string) {
	s.t.Helper()
	gotCode, gotText := s.http(id, method, path, body)
	require.Equal(s.t, code, gotCode, "%s %s: %s", method, path, gotText)
	require.Contains(s.t, gotText, text)
}

// The HTTP API reads and writes keys through any member, lists and adds members, and refuses invalid requests.
// The arguments of requireHTTP are the expected status and a part of the expected body, followed by the member
// to ask, the method, the path and the request's body.
func TestHTTP(t *testing.T) {
	inVirtualTime(t, func(s *servers) {
		s.requireHTTP(404, "no such key", 1, "GET", "/kv/a", "")
		s.requireHTTP(200, "", 1, "PUT", "/kv/a", "1")
		s.requireHTTP(200, "1", 2, "GET", "/kv/a", "")

		// With ?prev=, a PUT succeeds only if the key has that value.
		s.requireHTTP(412, "1", 3, "PUT", "/kv/a?prev=0", "2")
		s.requireHTTP(200, "1", 3, "PUT", "/kv/a?prev=1", "2")
		s.requireHTTP(200, "2", 1, "GET", "/kv/a", "")

		// Keys and values may contain any bytes, but the size of a value is limited.
		s.requireHTTP(200, "", 1, "PUT", "/kv/dir/with%2Fslash%ff", "\xff")
		s.requireHTTP(200, "\xff", 2, "GET", "/kv/dir/with%2Fslash%ff", "")
		s.requireHTTP(413, "", 1, "PUT", "/kv/a", strings.Repeat("x", maxValueBytes+1))

		// A new member needs a nonzero ID and a valid URL, and an unknown member cannot be removed.
		s.requireHTTP(200, `{"1":"http://one","2":"http://two","3":"http://three"}`, 1, "GET", "/members", "")
		s.requireHTTP(400, "from 1 to", 1, "POST", "/members/0", "http://four")
		s.requireHTTP(400, "listens", 1, "POST", "/members/4", "four")
		s.requireHTTP(204, "", 1, "POST", "/members/4?learner=true", "http://four")
		s.requireHTTP(200, `"learners":[4]`, s.waitForLeader(), "GET", "/status", "")
		s.requireHTTP(409, "no member", 1, "DELETE", "/members/9", "")
	})
}

// The leader removes itself, and from then on responds with 410 Gone. The other two members keep serving
// requests, and refuse to add the removed ID again.
func TestHTTPARemovedMemberRespondsWithGone(t *testing.T) {
	inVirtualTime(t, func(s *servers) {
		out := s.waitForLeader()
		other, third := out%3+1, (out+1)%3+1
		s.requireHTTP(204, "", out, "DELETE", fmt.Sprint("/members/", out), "")
		s.waitForLeaderOf(other, third)
		s.requireHTTP(410, "ask another", out, "GET", "/kv/a", "")
		s.requireHTTP(200, "", other, "PUT", "/kv/a", "1")
		s.requireHTTP(409, "never used", other, "POST", fmt.Sprint("/members/", out), "http://again")
	})
}

// The status 504 means that the outcome is unknown, as when an isolated leader has accepted a write but
// cannot commit it. The status 503 means that the request was refused and had no effect.
func TestHTTPStatusSaysWhetherAWriteMayHaveHappened(t *testing.T) {
	inVirtualTime(t, func(s *servers) {
		lead := s.waitForLeader()
		s.network.setCut(lead, true)
		s.requireHTTP(504, "may", lead, "PUT", "/kv/a", "1")
		s.requireHTTP(503, "nothing was done", lead, "PUT", "/kv/a", "1") // it has stepped down in the meantime

		// A stopped member also responds with 504, which is the status for any error without a more specific
		// one.
		s.servers[lead].Stop()
		s.requireHTTP(504, "stopped", lead, "GET", "/kv/a", "")
	})
}

// history records the requests of all clients and their responses.
type history struct {
	mu    sync.Mutex
	ops   []sim.Op
	event int64
}

func (h *history) begin(op sim.Op) int {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.event++
	op.ID, op.Call = uint64(len(h.ops)+1), h.event
	h.ops = append(h.ops, op)
	return len(h.ops) - 1
}

// end records an answer and its status.
func (h *history) end(i, code int, seen string) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.event++
	op := &h.ops[i]
	switch code {
	case http.StatusOK, http.StatusPreconditionFailed:
		op.Seen, op.Outcome, op.Return = seen, sim.Answered, h.event
	case http.StatusNotFound:
		op.Outcome, op.Return = sim.Answered, h.event
	case http.StatusServiceUnavailable:
		op.Outcome = sim.Refused
	default:
		op.Outcome = sim.Unknown
	}
}

// client sends requests to the members in turn; each value is written once.
func (s *servers) client(name int, h *history) {
	seen := ""
	for round := range 60 {
		id := uint64(1 + (name+round)%3)
		kind := []string{"put", "get", "cas"}[round%3]
		op := sim.Op{Node: id, Key: "a", Kind: kind, New: fmt.Sprint(name, "/", round), Old: seen}
		method, path := "PUT", "/kv/a"
		switch op.Kind {
		case "get":
			method = "GET"
		case "cas":
			path += "?prev=" + op.Old
		}
		i := h.begin(op)
		code, text := s.http(id, method, path, op.New)
		h.end(i, code, text)
		if code == http.StatusOK {
			seen = text
		}
		time.Sleep(time.Duration(20+name) * time.Millisecond)
	}
}

// Six clients use three Servers while the members are cut off one after another. The resulting history
// must be linearizable.
func TestClientsOfServersAreLinearizable(t *testing.T) {
	inVirtualTime(t, func(s *servers) {
		var h history
		var clients sync.WaitGroup
		for name := range 6 {
			clients.Go(func() { s.client(name, &h) })
		}
		for n := range 8 {
			s.network.setCut(uint64(n%3+1), true)
			time.Sleep(2 * time.Second)
			s.network.setCut(uint64(n%3+1), false)
			time.Sleep(time.Second)
		}
		clients.Wait()
		answered := 0
		for _, op := range h.ops {
			require.NotEqual(t, sim.Waiting, op.Outcome)
			if op.Outcome == sim.Answered {
				answered++
			}
		}
		require.Greater(t, answered, 100)
		require.NoError(t, sim.Linearizable(h.ops), "linearizable reads")
	})
}

// Start explains what is wrong with a configuration that has no ID, that has no log and transport, or whose
// peers omit the member itself. It also refuses a log that ends before its commit index.
func TestConfigErrorsSayWhatToDo(t *testing.T) {
	_, err := Start(Config{})
	require.ErrorContains(t, err, "from 1 to 65535")
	_, err = Start(Config{ID: 1})
	require.ErrorContains(t, err, "needs a Log and a Transport")
	_, err = Start(Config{ID: 1, Log: NewMemoryLog(), Transport: memoryLink{}, Peers: map[uint64]string{2: ""}})
	require.ErrorContains(t, err, "do not include")
	lost := NewMemoryLog()
	require.NoError(t, lost.Save(pb.HardState{Term: 1, Commit: 9}, nil))
	_, err = Start(Config{ID: 1, Log: lost, Transport: memoryLink{}, Peers: map[uint64]string{1: ""}})
	require.ErrorIs(t, err, ErrLost)
	require.ErrorContains(t, err, "Commit is 9, the log ends at 0")
}

// Three members communicate over HTTP. One of them is stopped, misses some entries, and must get a snapshot
// when it comes back.
func TestHTTPTransport(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		lg, network := slog.New(slog.DiscardHandler), memnet.New()
		peers := map[uint64]string{1: "http://m1:80", 2: "http://m2:80", 3: "http://m3:80"}
		logs := map[uint64]*MemoryLog{1: NewMemoryLog(), 2: NewMemoryLog(), 3: NewMemoryLog()}
		start := func(id uint64) (server *Server, stop func()) {
			name := fmt.Sprint("m", id)
			transport := NewHTTPTransport(lg, &http.Transport{DialContext: network.Host(name).DialContext})
			server, err := Start(Config{
				ID: id, Peers: peers, Log: logs[id], Transport: transport,
				SnapCount: 20, CatchUpEntries: 5, Logger: lg, raftLog: raft.DiscardLogger(),
			})
			require.NoError(t, err)

			l, err := network.Host(name).Listen(name + ":80")
			require.NoError(t, err)
			port := &http.Server{Handler: transport.Handler()}
			go port.Serve(l)
			return server, func() {
				server.Stop()
				port.Close()
			}
		}

		const electionTime = 20 * time.Second // long enough for several split votes
		one, stopOne := start(1)
		defer stopOne()
		_, stopTwo := start(2)
		defer stopTwo()
		_, stopThree := start(3)
		time.Sleep(electionTime)

		stopThree()
		time.Sleep(electionTime)
		for i := range 60 {
			_, err := one.Put(t.Context(), "a", fmt.Sprint(i))
			require.NoError(t, err)
		}

		three, stopThree := start(3)
		defer stopThree()
		time.Sleep(time.Second)
		r, err := three.Get(t.Context(), "a")
		require.NoError(t, err)
		require.Equal(t, "59", r.Value)
		status, err := three.Status(t.Context())
		require.NoError(t, err)
		require.Greater(t, status.Snapshot, uint64(20))
	})
}

func TestHTTPTransportRefusesGarbage(t *testing.T) {
	request := httptest.NewRequest(http.MethodPost, raftPath, strings.NewReader("garbage"))
	response := httptest.NewRecorder()
	NewHTTPTransport(nil, nil).Handler().ServeHTTP(response, request)
	require.Equal(t, http.StatusBadRequest, response.Code)
	require.Contains(t, response.Body.String(), "not a raft message")
}
