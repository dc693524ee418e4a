package main

import (
	"context"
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
	"insideetcd/labs/own/node"
)

// Config describes the member to run.
type Config struct {
	Command *exec.Cmd // starts the node
	Name    string    // the name of this member in Members
	Dir     string    // the directory for the node's files

	// SharedDir is the directory in which all members record their client URLs and the leases.
	SharedDir string

	// ClientAddr and PeerAddr are the addresses to listen on, in the form host:port.
	ClientAddr, PeerAddr string

	// Members lists all members, including this one. A node's ID is its position in this list, starting at 1.
	Members []Member

	Tick          time.Duration // the time between two ticks
	ElectionTicks int           // the election timeout, in ticks
}

// A Member describes one of the members of the cluster.
type Member struct {
	Name, PeerURL string
	ID            ids.ID
}

// A Server is a running member. Its exported methods are safe for concurrent use.
type Server struct {
	Config
	id     int                 // the number by which the nodes know this member
	inbox  chan input          // events for the node
	outbox map[int]chan []byte // messages from the node, by recipient

	// These fields are used only by the goroutine that runs loop.
	process *node.Process
	files   *node.Files
	waiting map[int]input // the requests that are waiting for a response, by ID

	status        atomic.Pointer[node.Status]
	lastRequestID atomic.Int64

	mu   sync.Mutex
	idle []*session // sessions that no write is using; guarded by mu
}

// An input is an event for the node. If the event is a request, the node's responses are sent on the
// responses channel. The channel is closed if it overflows, which can happen only for a watch whose client
// is too slow.
type input struct {
	node.Event
	responses chan node.Response
}

// A session is what the node sees as a client. The node needs a client ID and a serial number to
// recognize a repeated write. Requests in etcd's API carry neither, so each write borrows a session from
// the Server.
type session struct{ client, serial int64 }

// queueLength is the capacity of the channels that hold the node's events, the messages to each peer, and
// the responses to each watch.
const queueLength = 4096

// limits restricts what the node may do for one event. The limits are far more generous than those in the
// simulator of labs/internal/judge, because a real cluster can hold a lot of data.
var limits = node.Limits{Time: time.Minute, Bytes: 1 << 30, Effects: 1 << 20}

// Run runs a member until ctx is canceled, in which case it returns nil. It returns an error if the
// member cannot start, if its disk fails, or if the node violates the protocol.
func Run(ctx context.Context, cfg Config) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	s := newServer(cfg)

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

	if err := s.publishURL(); err != nil {
		return err
	}
	files, err := s.files.Load()
	if err != nil {
		return err
	}
	s.process, err = node.Launch(cfg.Command, limits)
	if err != nil {
		return err
	}
	defer s.process.Close()
	context.AfterFunc(ctx, s.process.Kill) // in case the loop is waiting for a node that hangs

	start := s.startEvent(files)
	for _, peer := range start.Peers {
		s.outbox[peer] = make(chan []byte, queueLength)
		go s.stream(ctx, s.member(peer), s.outbox[peer])
	}

	peerPort := &http.Server{Handler: http.HandlerFunc(s.servePeer)}
	go func() { _ = peerPort.Serve(peers) }()
	defer peerPort.Close()

	clientPort := clientport.New(slog.Default(), newAPI(s, self), s.clientHandler())
	clientPort.ServeClients(clients)
	defer clientPort.Stop()

	err = s.loop(ctx, start)
	if ctx.Err() != nil {
		return nil // any error comes from killing the node
	}
	return err
}

func newServer(cfg Config) *Server {
	s := &Server{
		Config:  cfg,
		id:      1 + slices.IndexFunc(cfg.Members, func(m Member) bool { return m.Name == cfg.Name }),
		inbox:   make(chan input, queueLength),
		outbox:  map[int]chan []byte{},
		files:   &node.Files{FS: fileutil.OS, Dir: cfg.Dir},
		waiting: map[int]input{},
	}
	s.status.Store(&node.Status{})

	// Start the request IDs at a random number. A node may keep request IDs in its log, and could
	// otherwise mistake an entry from before a restart for a new request.
	s.lastRequestID.Store(rand.Int64N(1 << 30))
	return s
}

// member returns the member whose node has the given ID. Node IDs start at 1.
func (s *Server) member(id int) Member { return s.Members[id-1] }

// startEvent returns the event that starts the node. The event carries the node's settings and the given
// files.
func (s *Server) startEvent(files map[string][]byte) *node.Start {
	start := &node.Start{
		Protocol:        node.Version,
		ID:              s.id,
		Peers:           []int{},
		Seed:            int64(rand.Int32()),
		ElectionTicks:   s.ElectionTicks,
		HeartbeatTicks:  1,
		TicksPerSecond:  int(time.Second/s.Tick) + 1, // one extra, because a lease could otherwise end a tick early
		MaxEntries:      64,
		SnapshotEntries: 1000,
		Files:           files,
	}
	for id := 1; id <= len(s.Members); id++ {
		if id != s.id {
			start.Peers = append(start.Peers, id)
		}
	}
	return start
}

// loop passes events to the node, one at a time, until ctx is canceled or there is an error.
func (s *Server) loop(ctx context.Context, start *node.Start) error {
	// A time.Ticker could deliver two ticks in quick succession, which would make a lease end early.
	timer := time.NewTimer(s.Tick)
	alwaysReady := make(chan struct{})
	close(alwaysReady)

	err := s.turn(input{Start: start})
	for err == nil && ctx.Err() == nil {
		var syncPending chan struct{} // a nil channel is never ready
		if s.files.Syncing() {
			syncPending = alwaysReady
		}

		select {
		case <-timer.C:
			timer.Reset(s.Tick)
			err = s.turn(input{Tick: true})
		case in := <-s.inbox:
			err = s.turn(in)
		case <-syncPending:
			err = s.sync()
		case <-ctx.Done():
		}
	}
	return err
}

// sync completes the oldest pending disk sync, and notifies the node. Before that, sync delivers the events
// that are already queued, so that the node's next disk sync can cover the writes for all of them.
func (s *Server) sync() error {
	for range len(s.inbox) {
		if err := s.turn(<-s.inbox); err != nil {
			return err
		}
	}

	id, err := s.files.EndSync()
	if err != nil {
		return err
	}
	return s.turn(input{Synced: &id})
}

// turn sends one event to the node, and carries out the effects that the node asks for in return, such as
// sending messages and writing files.
func (s *Server) turn(in input) error {
	switch {
	case in.Request != nil:
		s.waiting[in.Request.ID] = in
	case in.Cancel != nil:
		if _, ok := s.waiting[*in.Cancel]; !ok {
			return nil // the node has already responded
		}
		delete(s.waiting, *in.Cancel)
	}

	effects, mistake := s.process.Turn(in.Event)
	if mistake != nil {
		return mistake
	}

	for _, e := range effects {
		switch {
		case e.Send != nil:
			select {
			case s.outbox[e.Send.To] <- e.Send.Body:
			default: // the outbox is full, and Raft tolerates lost messages
			}
		case e.Respond != nil:
			s.respond(*e.Respond)
		case e.Status != nil:
			s.status.Store(e.Status)
		case e.Disk != nil:
			if err := s.files.Add(*e.Disk); err != nil {
				return err
			}
		}
	}
	return nil
}

// respond passes a response to the goroutine that is waiting for it, if there is such a goroutine. respond
// never blocks.
func (s *Server) respond(r node.Response) {
	in := s.waiting[r.ID]
	if in.responses == nil {
		return
	}

	select {
	case in.responses <- r:
		if in.Request.Op != "watch" || r.Error != "" {
			delete(s.waiting, r.ID)
		}
	default:
		// Discard all further responses, but keep the ID so that Server.turn still tells the node when
		// the request is canceled.
		close(in.responses)
		s.waiting[r.ID] = input{}
	}
}

// NodeStatus returns the last status that the node has reported.
func (s *Server) NodeStatus() node.Status { return *s.status.Load() }

// submit queues a request for the node, and returns a channel of the given capacity for the responses.
// The caller must cancel ctx when it no longer wants responses.
func (s *Server) submit(ctx context.Context, r node.Request, capacity int) <-chan node.Response {
	r.ID = int(s.lastRequestID.Add(1))
	in := input{Request: &r, responses: make(chan node.Response, capacity)}
	select {
	case s.inbox <- in:
		context.AfterFunc(ctx, func() { s.inbox <- input{Cancel: &r.ID} })
	case <-ctx.Done():
	}
	return in.responses
}

func (s *Server) electionTimeout() time.Duration { return time.Duration(s.ElectionTicks) * s.Tick }

// Ask sends a request to this member's own node, and returns the response. It gives up with an error
// after two election timeouts, or when ctx is canceled.
func (s *Server) Ask(ctx context.Context, r node.Request) (node.Response, error) {
	ctx, cancel := context.WithTimeout(ctx, 2*s.electionTimeout())
	defer cancel()
	select {
	case response := <-s.submit(ctx, r, 1):
		return response, nil
	case <-ctx.Done():
		return node.Response{}, ctx.Err()
	}
}

// do has the cluster execute a request. It sends the request to this member's node. If the node answers that
// it is not the leader, do forwards the request to the leader. do retries until it gets a result or runs
// out of time. Any error that do returns is a gRPC error, ready to be sent to the client.
func (s *Server) do(ctx context.Context, r node.Request) (node.Response, error) {
	ctx, cancel := context.WithTimeout(ctx, 5*time.Second+2*s.electionTimeout())
	defer cancel()
	if r.Op != "range" {
		session := s.borrowSession()
		defer s.returnSession(session)
		r.Client, r.Serial = session.client, session.serial
	}

	sent := time.Now()
	for ctx.Err() == nil {
		response, err := s.Ask(ctx, r)
		leader := s.NodeStatus().Leader
		if response.Error == node.NotLeader && leader != 0 && leader != s.id {
			response, err = s.forward(ctx, s.member(leader), r)
		}
		if err == nil && response.Error != node.NotLeader {
			s.recordLease(r, response, sent)
			return response, errorOf(response)
		}
		time.Sleep(s.Tick / 2)
	}
	return node.Response{}, rpctypes.ErrGRPCTimeout
}

// borrowSession returns a session that no other write is using, with a fresh serial number.
func (s *Server) borrowSession() *session {
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(s.idle) == 0 {
		return &session{client: newID(), serial: 1}
	}

	last := s.idle[len(s.idle)-1]
	s.idle = s.idle[:len(s.idle)-1]
	last.serial++
	return last
}

func (s *Server) returnSession(session *session) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.idle = append(s.idle, session)
}

// newID returns a random ID for a session or a lease. The ID is below 2^53, so that it can be represented
// exactly in languages that store all numbers as floating point.
func newID() int64 { return 1 + rand.Int64N(1<<53-1) }
