// Package paperengine adapts package paper to the simulator. It only converts between the types of
// the two packages, and contains no Raft logic of its own.
package paperengine

import (
	"fmt"
	"reflect"
	"strings"

	"insideetcd/ch02-raft/paper"
	"insideetcd/ch02-raft/sim"
)

// Engine implements [sim.Engine] using the Raft implementation in package paper.
type Engine struct{}

// Name returns "paper".
func (Engine) Name() string { return "paper" }

// Start starts a server from the contents of its disk. It returns an error if no correct server could
// have stored those contents.
func (Engine) Start(cfg sim.Config, disk sim.Stored) (sim.Node, error) {
	server, err := paper.New(paper.Config{
		ID:             cfg.ID,
		Servers:        cfg.Voters,
		ElectionTicks:  cfg.ElectionTicks,
		HeartbeatTicks: cfg.HeartbeatTicks,
		Rand:           cfg.Rand,
		PreVote:        cfg.PreVote,
		CheckQuorum:    cfg.CheckQuorum,
		LeaseRead:      cfg.LeaseRead,
		DriftPercent:   cfg.DriftPercent,
		Explain:        cfg.Explain,
	}, paper.Stored{
		CurrentTerm: disk.State.Term,
		VotedFor:    disk.State.Vote,
		Snapshot:    paper.Snapshot{Index: disk.Snapshot.Index, Term: disk.Snapshot.Term, State: disk.Snapshot.State},
		Entries:     toPaper(disk.Entries),
		Applied:     disk.Applied,
	})
	if err != nil {
		return nil, err
	}
	return &node{server: server, explain: cfg.Explain}, nil
}

// Describe implements [sim.Describer].
func (Engine) Describe(m sim.Message) (c sim.Contents) {
	switch body := m.Body.(type) {
	case *paper.AppendEntries:
		if n := len(body.Entries); n > 0 {
			c.First, c.Last, c.LastTerm = body.Entries[0].Index, body.Entries[n-1].Index, body.Entries[n-1].Term
		}
	case *paper.InstallSnapshot:
		c.Snapshot = body.Snapshot.Index
	case *paper.AppendEntriesReply:
		c.Refusal = !body.Success
	case *paper.RequestVoteReply:
		c.Refusal = !body.VoteGranted
	case *paper.PreVoteReply:
		c.Refusal = !body.VoteGranted
	}
	c.Reply = strings.HasSuffix(m.Kind, "Reply")
	return c
}

type node struct {
	server  *paper.Server
	explain bool
	handled sim.Message // the latest message, kept until all resulting output has been taken
}

func (n *node) Tick()                     { n.server.Tick() }
func (n *node) Propose(data []byte) error { return n.server.Propose(data) }
func (n *node) Read(id uint64) error      { return n.server.Read(id) }
func (n *node) Transfer(to uint64)        { n.server.Transfer(to) }

// Step passes a message to the server. The simulator delivers only messages that this engine sent.
func (n *node) Step(m sim.Message) {
	body, _ := m.Body.(paper.Body)
	n.handled = m
	n.server.Step(paper.Message{From: m.From, To: m.To, Term: m.Term, Body: body})
}

// Compact passes a snapshot to the server. It panics if the server returns an error, because the
// simulator must never compact entries that have not been applied.
func (n *node) Compact(index uint64, state []byte) {
	if err := n.server.Compact(index, state); err != nil {
		panic(err)
	}
}

func (n *node) Ready() (sim.Ready, bool) {
	out, ok := n.server.Take()
	if !ok {
		n.handled = sim.Message{}
		return sim.Ready{}, false
	}

	r := sim.Ready{
		Save:          sim.Save{Entries: toSim(out.Save.Entries), Snapshot: snapshot(out.Save.Snapshot)},
		Send:          messages(out.Send),
		SendAfterSave: messages(out.SendAfterSave),
		Snapshot:      snapshot(out.Snapshot),
		Committed:     toSim(out.Committed),
	}
	if s := out.Save.State; s != nil {
		r.Save.State = &sim.HardState{Term: s.CurrentTerm, Vote: s.VotedFor}
	}
	for _, read := range out.Reads {
		r.Reads = append(r.Reads, sim.ReadState(read))
	}
	for i, rule := range out.Rules {
		r.Rules = append(r.Rules, sim.Rule{Name: rule.String(), Values: withFields(out.Values[i], n.handled)})
	}
	return r, true
}

// withFields adds the term and the numeric fields of m to values, and returns values. The map holds the
// notes that are displayed next to the source code of a Raft rule (see trace.Event.Values).
func withFields(values map[string]string, m sim.Message) map[string]string {
	if m.Body == nil {
		return values
	}

	values["m.Term"] = fmt.Sprint("m.Term = ", m.Term)
	for field, value := range reflect.ValueOf(m.Body).Elem().Fields() {
		// Skip ID, because its note would also appear on lines that mention the server's s.ID.
		if value.CanUint() && field.Name != "ID" {
			values["."+field.Name] = fmt.Sprint(field.Name, " = ", value.Uint())
		}
	}
	return values
}

func (n *node) Saved(r sim.Ready) {
	if !r.Save.IsEmpty() {
		n.server.Saved()
	}
}

func (n *node) Applied(r sim.Ready) {
	if r.Snapshot != nil {
		n.server.Applied(r.Snapshot.Index)
	}
	if committed := r.Committed; len(committed) > 0 {
		n.server.Applied(committed[len(committed)-1].Index)
	}
}

func (n *node) Status() sim.Status {
	s := n.server.Status()
	status := sim.Status{
		ID:       s.ID,
		Term:     s.Term,
		Vote:     s.VotedFor,
		Leader:   s.Leader,
		Role:     simRoles[s.Role],
		Commit:   s.CommitIndex,
		Applied:  s.LastApplied,
		First:    s.FirstIndex,
		Last:     s.LastIndex,
		LastTerm: s.LastTerm,
	}

	if n.explain {
		status.Timer = float64(n.server.TicksLeft()) / float64(2*n.server.ElectionTicks)
	}
	if n.explain && n.server.LeaseRead {
		now, from, until := n.server.Lease()
		status.Lease = &sim.Lease{Now: now, From: from, Until: until}
	}
	if n.explain && s.Role == paper.Leader {
		status.Match, status.Next = map[uint64]uint64{}, map[uint64]uint64{}
		n.server.EachPeer(func(id, next, match uint64) { status.Next[id], status.Match[id] = next, match })
	}
	return status
}

func (n *node) EntryAt(index uint64) (sim.Entry, bool) {
	e, ok := n.server.EntryAt(index)
	return sim.Entry{Index: e.Index, Term: e.Term, Data: e.Command}, ok
}

var simRoles = [...]sim.Role{
	paper.Follower:     sim.Follower,
	paper.PreCandidate: sim.PreCandidate,
	paper.Candidate:    sim.Candidate,
	paper.Leader:       sim.Leader,
}

func toPaper(entries []sim.Entry) []paper.Entry {
	if len(entries) == 0 {
		return nil
	}
	out := make([]paper.Entry, len(entries))
	for i, e := range entries {
		out[i] = paper.Entry{Index: e.Index, Term: e.Term, Command: e.Data}
	}
	return out
}

func toSim(entries []paper.Entry) []sim.Entry {
	if len(entries) == 0 {
		return nil
	}
	out := make([]sim.Entry, len(entries))
	for i, e := range entries {
		out[i] = sim.Entry{Index: e.Index, Term: e.Term, Data: e.Command}
	}
	return out
}

func snapshot(s *paper.Snapshot) *sim.Snapshot {
	if s == nil {
		return nil
	}
	return &sim.Snapshot{Index: s.Index, Term: s.Term, State: s.State}
}

func messages(in []paper.Message) []sim.Message {
	if len(in) == 0 {
		return nil
	}
	out := make([]sim.Message, len(in))
	for i, m := range in {
		out[i] = sim.Message{From: m.From, To: m.To, Term: m.Term, Kind: m.Body.Kind().String(), Body: m.Body}
	}
	return out
}
