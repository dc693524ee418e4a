// Package serve makes a member of a cluster out of a student's node: it gives the node real time, files and sockets, and puts
// etcd's gRPC API in front of it.
//
//	etcdctl ─ gRPC ─ api.go, watch.go ─┐                      ┌─ a directory
//	                                   ├─ serve.go ═ the node ┤
//	other members ─ HTTP ─ peers.go ───┘                      └─ a timer
//
// All that needs agreement is the node's. What can be derived from its responses is done here, so that a student need not:
// the Lock service, previous values and filters of events, keys without values, hashes, and sending a request to the leader.
package serve

import (
	"context"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"net"
	"net/http"
	"os/exec"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"insideetcd/ch01-intro/ids"
	"insideetcd/ch05-wal-snap/fileutil"
	clientport "insideetcd/ch07-server/api/serve"
	"insideetcd/ch08-client/clientv3"
	"insideetcd/ch08-client/v3rpc/rpctypes"
	"insideetcd/final/node"
)

// Config describes one member.
type Config struct {
	Command              *exec.Cmd // of the node
	Name, Dir            string
	ClientAddr, PeerAddr string   // at which it listens
	Members              []Member // all; the node calls them 1, 2, …
	Tick                 time.Duration
	ElectionTicks        int

	InsidePath string // at which Inside responds on the client port
	Inside     func(*Server, http.ResponseWriter, *http.Request)
}

// Member is one of the cluster.
type Member struct {
	Name, PeerURL string
	ID            ids.ID
}

// Server is a running member. Only its loop uses the process and the files.
type Server struct {
	Config
	id      int // for the node
	process *node.Process
	files   *node.Files
	inbox   chan input
	waiting map[int]input // by the ID of the request
	outbox  map[int]chan []byte

	status   atomic.Pointer[node.Status]
	requests atomic.Int64
	mu       sync.Mutex
	idle     []*session
}

// input is an event. A request also has a place for its responses, which is closed if a watch's client is too slow.
type input struct {
	node.Event
	responses chan node.Response
}

// session is what the node knows as a client. etcd's clients have no IDs, so each write borrows one.
type session struct{ client, serial int64 }

const queued = 4096 // events, messages to a peer, responses to a watch

// Run serves until ctx ends, or the node makes a mistake.
func Run(ctx context.Context, cfg Config) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	s := &Server{Config: cfg, files: &node.Files{FS: fileutil.OS, Dir: cfg.Dir}, inbox: make(chan input, queued), waiting: map[int]input{}, outbox: map[int]chan []byte{}}
	s.id = 1 + slices.IndexFunc(cfg.Members, func(m Member) bool { return m.Name == cfg.Name })
	s.status.Store(&node.Status{})
	s.requests.Store(rand.Int64N(1 << 30)) // a node may confuse them with those of its last life
	clients, err := net.Listen("tcp", cfg.ClientAddr)
	if err != nil {
		return err
	}
	defer clients.Close()
	peers, err := net.Listen("tcp", cfg.PeerAddr)
	if err != nil {
		return err
	}
	defer peers.Close()
	self, err := clientv3.New(clientv3.Config{Endpoints: []string{cfg.ClientAddr}})
	if err != nil {
		return err
	}
	defer self.Close()
	files, err := s.files.Load()
	if err != nil {
		return err
	}
	if s.process, err = node.Launch(cfg.Command, node.Limits{Time: time.Minute, Bytes: 1 << 30, Effects: 1 << 20}); err != nil {
		return err
	}
	defer s.process.Close()
	start := &node.Start{
		Protocol: node.Version, ID: s.id, Peers: []int{}, Seed: int64(rand.Int32()), Files: files, MaxEntries: 64, SnapshotEntries: 1000,
		ElectionTicks: cfg.ElectionTicks, HeartbeatTicks: 1, TicksPerSecond: int(time.Second/cfg.Tick) + 1, // a node may count one tick less
	}
	for i, m := range cfg.Members {
		if i+1 != s.id {
			start.Peers, s.outbox[i+1] = append(start.Peers, i+1), make(chan []byte, queued)
			go s.stream(ctx, m, s.outbox[i+1])
		}
	}
	peerPort, clientPort := &http.Server{Handler: s.peerHandler()}, clientport.New(slog.Default(), newAPI(s, self), s.clientHandler())
	go func() { _ = peerPort.Serve(peers) }()
	defer peerPort.Close()
	clientPort.ServeClients(clients)
	defer clientPort.Stop()
	context.AfterFunc(ctx, s.process.Kill) // it may hang
	if err := s.loop(ctx, start); ctx.Err() == nil {
		return err
	}
	return nil
}

// loop passes one event after the other to the node. Before a sync it passes those that wait, so that they can share the next.
func (s *Server) loop(ctx context.Context, start *node.Start) error {
	timer := time.NewTimer(s.Tick) // a Ticker could tick twice in a row, and a lease would end early
	err := s.turn(input{Event: node.Event{Start: start}})
	for err == nil && ctx.Err() == nil {
		idle := ctx.Done()
		if s.files.Syncing() {
			idle = closed
		}
		select {
		case <-timer.C:
			timer.Reset(s.Tick)
			err = s.turn(input{Event: node.Event{Tick: true}})
		case in := <-s.inbox:
			err = s.turn(in)
		case <-idle:
			err = s.sync()
		}
	}
	return err
}

var closed = func() chan struct{} { c := make(chan struct{}); close(c); return c }()

func (s *Server) sync() (err error) {
	for n := len(s.inbox); n > 0 && err == nil; n-- {
		err = s.turn(<-s.inbox)
	}
	if err != nil || !s.files.Syncing() {
		return err
	}
	id, err := s.files.EndSync()
	if err != nil {
		return err
	}
	return s.turn(input{Event: node.Event{Synced: &id}})
}

func (s *Server) turn(in input) error {
	if in.Request != nil {
		s.waiting[in.Request.ID] = in
	} else if in.Cancel != nil {
		if _, waits := s.waiting[*in.Cancel]; !waits {
			return nil
		}
		delete(s.waiting, *in.Cancel)
	}
	effects, mistake := s.process.Turn(in.Event)
	if mistake != nil {
		return fmt.Errorf("the node: %w", mistake)
	}
	for _, e := range effects {
		switch {
		case e.Send != nil:
			select {
			case s.outbox[e.Send.To] <- e.Send.Body:
			default: // Raft tolerates its loss
			}
		case e.Respond != nil:
			s.respond(*e.Respond)
		case e.Status != nil:
			s.status.Store(e.Status)
		default:
			if err := s.files.Add(*e.Disk); err != nil {
				return err
			}
		}
	}
	return nil
}

func (s *Server) respond(r node.Response) {
	in, waits := s.waiting[r.ID]
	if !waits || in.responses == nil {
		return
	}
	select {
	case in.responses <- r:
		if in.Request.Op != "watch" || r.Error != "" {
			delete(s.waiting, r.ID)
		}
	default:
		close(in.responses)
		s.waiting[r.ID] = input{} // until it is canceled
	}
}

// NodeStatus returns the last that the node has reported.
func (s *Server) NodeStatus() node.Status { return *s.status.Load() }

// open passes a request to the node. When ctx ends it is canceled.
func (s *Server) open(ctx context.Context, r node.Request, responses int) <-chan node.Response {
	r.ID = int(s.requests.Add(1))
	in := input{node.Event{Request: &r}, make(chan node.Response, responses)}
	select {
	case s.inbox <- in:
		context.AfterFunc(ctx, func() { s.inbox <- input{Event: node.Event{Cancel: &r.ID}} })
	case <-ctx.Done():
	}
	return in.responses
}

func (s *Server) electionTimeout() time.Duration { return time.Duration(s.ElectionTicks) * s.Tick }

// Ask returns the response of this member's node, and waits at most two election timeouts.
func (s *Server) Ask(ctx context.Context, r node.Request) (node.Response, error) {
	ctx, cancel := context.WithTimeout(ctx, 2*s.electionTimeout())
	defer cancel()
	select {
	case response := <-s.open(ctx, r, 1):
		return response, nil
	case <-ctx.Done():
		return node.Response{}, ctx.Err()
	}
}

// do asks this node, and the leader that it names, until one has executed the request. The errors are those of etcd's API.
func (s *Server) do(ctx context.Context, r node.Request) (node.Response, error) {
	ctx, cancel := context.WithTimeout(ctx, 5*time.Second+2*s.electionTimeout())
	defer cancel()
	if r.Op != "range" {
		session := s.borrow()
		defer func() { s.mu.Lock(); s.idle = append(s.idle, session); s.mu.Unlock() }()
		r.Client, r.Serial = session.client, session.serial
	}
	for ; ctx.Err() == nil; time.Sleep(s.Tick / 2) {
		response, err := s.Ask(ctx, r)
		if leader := s.NodeStatus().Leader; response.Error == node.NotLeader && leader != 0 && leader != s.id {
			response, err = s.forward(ctx, s.Members[leader-1], r)
		}
		if err == nil && response.Error != node.NotLeader {
			return response, statusOf(response.Error)
		}
	}
	return node.Response{}, rpctypes.ErrGRPCTimeout
}

func (s *Server) borrow() *session {
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(s.idle) == 0 {
		return &session{newID(), 1}
	}
	last := s.idle[len(s.idle)-1]
	s.idle, last.serial = s.idle[:len(s.idle)-1], last.serial+1
	return last
}

// newID returns a number that every language can hold.
func newID() int64 { return 1 + rand.Int64N(1<<53-1) }
