// Command reference is a node that passes all stages of "Build your own etcd". It shows that the stages
// can be solved, and tests plant bugs in this node to show that the judge finds those bugs. The node is
// short because it uses chapter 2's package paper for Raft, and chapter 1's model for its store.
//
// main.go passes events to Raft, and turns Raft's output into effects. log.go keeps Raft's state on disk.
// state.go has the replicated state machine, which consists of the store, the sessions and the leases.
package main

import (
	"encoding/json"
	"flag"
	"maps"
	"math/rand/v2"
	"reflect"
	"slices"

	"insideetcd/ch02-raft/paper"
	"insideetcd/labs/own/node"
)

// server implements [node.Node].
type server struct {
	node.Start
	raft      *paper.Server
	log       paper.Stored    // what the log file will hold once all writes have completed
	afterSync []paper.Message // messages that must wait for the current sync
	state     *state
	applied   uint64 // the index of the last entry that was applied to state
	clock     int64  // the number of ticks since the process started

	// These maps hold the requests that are in progress, by ID.
	writes  map[int]node.Request
	reads   map[int]*read
	watches map[int]node.Request // Revision is the next revision that the watch needs
}

// A read is a pending range request. It can be answered once Raft has confirmed the read index (which a
// serializable read skips) and the entry at that index has been applied.
type read struct {
	node.Request
	index     uint64
	confirmed bool
}

// early turns off PreVote and CheckQuorum, which a student adds only in stage 6. PreVote would hide some
// of the bugs that the earlier stages are meant to catch.
var early = flag.Bool("early", false, "disable PreVote and CheckQuorum")

func main() {
	flag.Parse()
	node.Run(start)
}

// start creates the server from the files that survived its last run.
func start(cfg node.Start) node.Node {
	s := &server{
		Start:   cfg,
		log:     load(cfg.Files[logFile]),
		state:   newState(),
		writes:  map[int]node.Request{},
		reads:   map[int]*read{},
		watches: map[int]node.Request{},
	}
	if s.log.Snapshot.Index > 0 {
		s.install(s.log.Snapshot)
	}

	servers := []uint64{uint64(cfg.ID)}
	for _, peer := range cfg.Peers {
		servers = append(servers, uint64(peer))
	}
	slices.Sort(servers)

	stored := s.log
	stored.Entries = slices.Clone(stored.Entries)
	stored.Applied = s.applied

	var err error
	s.raft, err = paper.New(paper.Config{
		ID:             uint64(cfg.ID),
		Servers:        servers,
		ElectionTicks:  cfg.ElectionTicks,
		HeartbeatTicks: cfg.HeartbeatTicks,
		Rand:           rand.New(rand.NewPCG(uint64(cfg.Seed), 0)),
		PreVote:        !*early,
		CheckQuorum:    !*early,
	}, stored)
	must(err)
	return s
}

// must panics if err is not nil. The resulting stack trace appears in the judge's failure report.
func must(err error) {
	if err != nil {
		panic(err)
	}
}

func encode(value any) []byte {
	text, err := json.Marshal(value)
	must(err)
	return text
}

func decode(text []byte, value any) { must(json.Unmarshal(text, value)) }

// Tick advances Raft's clock, and proposes an "expire" entry for each lease whose deadline has passed.
func (s *server) Tick() {
	s.clock++
	s.raft.Tick()
	for _, expiry := range s.state.expiries(s.clock) {
		_ = s.raft.Propose(encode(expiry)) // fails unless this node is the leader
	}
	s.advance()
}

// An envelope is the JSON form of a Raft message.
type envelope[B any] struct {
	Type string `json:"type"`
	Term uint64 `json:"term"`
	Body B      `json:"body"`
}

// bodies holds an example of each type of message.
var bodies = []paper.Body{
	&paper.RequestVote{}, &paper.RequestVoteReply{},
	&paper.AppendEntries{}, &paper.AppendEntriesReply{},
	&paper.InstallSnapshot{}, &paper.InstallSnapshotReply{},
	&paper.PreVote{}, &paper.PreVoteReply{},
}

// newBody returns an empty message of the named type.
func newBody(kind string) paper.Body {
	i := slices.IndexFunc(bodies, func(b paper.Body) bool { return b.Kind().String() == kind })
	return reflect.New(reflect.TypeOf(bodies[i]).Elem()).Interface().(paper.Body)
}

// Message decodes a message and passes it to Raft.
func (s *server) Message(from int, text json.RawMessage) {
	var e envelope[json.RawMessage]
	decode(text, &e)
	body := newBody(e.Type)
	decode(e.Body, body)

	s.raft.Step(paper.Message{From: uint64(from), To: uint64(s.ID), Term: e.Term, Body: body})
	s.advance()
}

// send sends messages to the other nodes. It splits any message that has more than MaxEntries entries.
func (s *server) send(messages []paper.Message) {
	for _, m := range messages {
		a, ok := m.Body.(*paper.AppendEntries)
		if !ok || len(a.Entries) <= s.MaxEntries {
			node.Send(int(m.To), envelope[paper.Body]{Type: m.Body.Kind().String(), Term: m.Term, Body: m.Body})
			continue
		}

		first, rest := *a, *a
		first.Entries, rest.Entries = a.Entries[:s.MaxEntries], a.Entries[s.MaxEntries:]
		last := a.Entries[s.MaxEntries-1]
		rest.PrevLogIndex, rest.PrevLogTerm = last.Index, last.Term
		s.send([]paper.Message{{To: m.To, Term: m.Term, Body: &first}, {To: m.To, Term: m.Term, Body: &rest}})
	}
}

// Request starts handling a client's request. Any node can serve watches and serializable reads, but only
// the leader serves other requests.
func (s *server) Request(r node.Request) {
	switch {
	case r.Op == "watch":
		node.Respond(node.Response{ID: r.ID, Revision: s.state.store.Rev()})
		if r.Revision == 0 {
			r.Revision = s.state.store.Rev() + 1
		}
		s.watches[r.ID] = r
		s.notify()
	case r.Serializable:
		s.reads[r.ID] = &read{Request: r, confirmed: true}
	case s.raft.Status().Role != paper.Leader:
		node.Respond(node.Response{ID: r.ID, Error: node.NotLeader})
	case r.Op == "range":
		s.reads[r.ID] = &read{Request: r}
		_ = s.raft.Read(uint64(r.ID)) // if Raft has too many reads pending, the client will retry
	default:
		s.writes[r.ID] = r
		must(s.raft.Propose(encode(r)))
	}
	s.advance()
}

// Cancel discards the pending request with the given ID.
func (s *server) Cancel(id int) {
	delete(s.writes, id)
	delete(s.reads, id)
	delete(s.watches, id)
}

// Synced tells Raft that its state is durable, and sends the messages that were waiting for that.
func (s *server) Synced(id int) {
	if id == saved {
		s.raft.Saved()
		s.send(s.afterSync)
		s.advance()
	}
}

// advance handles all of Raft's pending output, and then answers the reads that are ready.
func (s *server) advance() {
	for {
		out, ok := s.raft.Take()
		if !ok {
			break
		}
		s.handle(out)
	}

	for _, id := range slices.Sorted(maps.Keys(s.reads)) {
		if r := s.reads[id]; r.confirmed && r.index <= s.applied {
			s.respond(id, node.Execute(s.state.store, r.Request))
		}
	}
}

// handle sends, saves and applies one batch of Raft's output.
func (s *server) handle(out paper.Output) {
	s.send(out.Send)
	if save(&s.log, out.Save) {
		s.afterSync = out.SendAfterSave
	} else {
		s.send(out.SendAfterSave)
	}

	if out.Snapshot != nil {
		s.install(*out.Snapshot)
	}
	for _, e := range out.Committed {
		s.apply(e)
	}
	for _, confirmed := range out.Reads {
		if r := s.reads[int(confirmed.ID)]; r != nil {
			r.index = confirmed.Index
			r.confirmed = true
		}
	}
	if out.Snapshot != nil || len(out.Committed) > 0 {
		s.raft.Applied(s.applied)
		s.notify()
	}

	lastSnapshot := s.raft.Status().FirstIndex - 1
	if s.applied >= lastSnapshot+uint64(s.SnapshotEntries) {
		must(s.raft.Compact(s.applied, s.state.encode()))
	}
}

// install replaces the state with a snapshot.
func (s *server) install(snapshot paper.Snapshot) {
	s.state = decodeState(snapshot.State, s.clock, s.TicksPerSecond)
	s.applied = snapshot.Index
}

// apply applies a committed entry, and responds to the client if the client is waiting at this node.
func (s *server) apply(e paper.Entry) {
	s.applied = e.Index
	if e.Command == nil {
		return
	}
	var r node.Request
	decode(e.Command, &r)
	response := s.state.apply(r, e.Index, s.clock, s.TicksPerSecond)

	// The ID alone is not enough, because another process may have used the same ID for a different request.
	if w, ok := s.writes[r.ID]; ok && w.Client == r.Client && w.Serial == r.Serial {
		s.respond(r.ID, response)
	}
}

// respond sends the final response to a request, and forgets the request.
func (s *server) respond(id int, r node.Response) {
	r.ID = id
	node.Respond(r)
	s.Cancel(id)
}

// notify sends each watch the events that it has not received yet. If those events have been compacted,
// notify ends the watch with an error.
func (s *server) notify() {
	store := s.state.store
	for _, id := range slices.Sorted(maps.Keys(s.watches)) {
		w := s.watches[id]
		events, ok := node.Changes(store, w)
		if !ok {
			s.respond(id, node.Response{Error: node.Compacted, Revision: store.Compacted()})
			continue
		}

		if len(events) > 0 {
			node.Respond(node.Response{ID: id, Events: events})
		}
		w.Revision = max(w.Revision, store.Rev()+1)
		s.watches[id] = w
	}
}

// Status returns the node's Raft state, for the program that hosts the node.
func (s *server) Status() node.Status {
	r := s.raft.Status()
	status := node.Status{
		Role:         node.Roles[r.Role],
		Term:         int(r.Term),
		Leader:       int(r.Leader),
		Commit:       int(r.CommitIndex),
		Snapshot:     int(r.FirstIndex - 1),
		SnapshotTerm: int(r.SnapshotTerm),
	}
	for i := r.FirstIndex; i <= r.LastIndex; i++ {
		e, _ := s.raft.EntryAt(i)
		status.Terms = append(status.Terms, int(e.Term))
	}
	return status
}
