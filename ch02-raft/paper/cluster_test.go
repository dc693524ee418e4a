package paper

import (
	"fmt"
	"math/rand/v2"
	"testing"

	"github.com/stretchr/testify/require"
)

// cluster is a handful of servers, their disks and the messages between them, in memory. A test
// decides which messages arrive and when; nothing happens by itself.
type cluster struct {
	t       *testing.T
	config  Config
	ids     []uint64
	servers map[uint64]*Server
	disks   map[uint64]*Stored
	applied map[uint64][]string
	reads   map[uint64][]ReadState
	rules   map[Rule]bool

	wire      []Message
	delivered int                 // number of messages delivered so far
	hold      func(Message) bool  // selects the messages to hold back
	held      []Message           // messages that are waiting for Release
	cut       map[[2]uint64]bool  // links that lose all messages
	slow      map[uint64]bool     // disks that write only on Flush
	writing   map[uint64][]Output // outputs that slow disks have yet to write
}

// newCluster starts n servers without a leader.
func newCluster(t *testing.T, n int, change ...func(*Config)) *cluster {
	c := &cluster{
		t:       t,
		config:  Config{ElectionTicks: 10, HeartbeatTicks: 2, Explain: true},
		servers: map[uint64]*Server{}, disks: map[uint64]*Stored{}, applied: map[uint64][]string{},
		reads: map[uint64][]ReadState{}, rules: map[Rule]bool{}, cut: map[[2]uint64]bool{},
		slow: map[uint64]bool{}, writing: map[uint64][]Output{},
	}
	for _, f := range change {
		f(&c.config)
	}
	for id := uint64(1); id <= uint64(n); id++ {
		c.ids = append(c.ids, id)
		c.disks[id] = &Stored{}
	}
	for _, id := range c.ids {
		c.Start(id)
	}
	return c
}

func withPreVote(cfg *Config)     { cfg.PreVote = true }
func withCheckQuorum(cfg *Config) { cfg.CheckQuorum = true }
func withLease(cfg *Config)       { cfg.CheckQuorum, cfg.LeaseRead, cfg.DriftPercent = true, true, 10 }

// Start starts server id from its disk.
func (c *cluster) Start(id uint64) {
	c.t.Helper()
	cfg := c.config
	cfg.ID, cfg.Servers, cfg.Rand = id, c.ids, rand.New(rand.NewPCG(1, id))
	s, err := New(cfg, *c.disks[id])
	require.NoError(c.t, err)
	c.servers[id] = s
}

// Crash stops server id. Anything that it has not written to disk is lost, but the messages that it has
// already sent are still delivered.
func (c *cluster) Crash(id uint64) {
	delete(c.servers, id)
	delete(c.writing, id)
	delete(c.slow, id)
}

// Restart crashes server id and starts it again.
func (c *cluster) Restart(id uint64) {
	c.t.Helper()
	c.Crash(id)
	c.Start(id)
}

// take handles the output of server id. If its disk is slow, whatever depends on the disk waits for the
// next Flush.
func (c *cluster) take(id uint64) {
	for out, ok := c.servers[id].Take(); ok; out, ok = c.servers[id].Take() {
		for _, r := range out.Rules {
			c.rules[r] = true
		}
		c.wire = append(c.wire, out.Send...)
		c.writing[id] = append(c.writing[id], out)
		if !c.slow[id] {
			c.Flush(id)
		}
	}
}

// Flush finishes the writes of server id's disk.
func (c *cluster) Flush(id uint64) {
	writing := c.writing[id]
	c.writing[id] = nil
	for _, out := range writing {
		if !out.Save.isEmpty() {
			c.save(id, out.Save)
			c.servers[id].Saved()
		}
		c.wire = append(c.wire, out.SendAfterSave...)
		c.apply(id, out)
		c.reads[id] = append(c.reads[id], out.Reads...)
	}
}

func (c *cluster) save(id uint64, save Save) {
	d := c.disks[id]
	if save.State != nil {
		d.CurrentTerm, d.VotedFor = save.State.CurrentTerm, save.State.VotedFor
	}
	l := raftLog{snapshot: d.Snapshot, entries: d.Entries}
	if save.Snapshot != nil {
		l.compact(*save.Snapshot)
	}
	if n := len(save.Entries); n > 0 {
		if save.Entries[0].Index <= l.last() {
			l.cutFrom(save.Entries[0].Index)
		}
		l.append(save.Entries...)
	}
	d.Snapshot, d.Entries = l.snapshot, l.entries
}

// apply executes committed entries. The state machine is simply the list of their commands.
func (c *cluster) apply(id uint64, out Output) {
	c.t.Helper()
	d := c.disks[id]
	if out.Snapshot != nil {
		c.applied[id] = []string{string(out.Snapshot.State)}
		d.Applied = out.Snapshot.Index
	}
	for _, e := range out.Committed {
		require.Equal(c.t, d.Applied+1, e.Index,
			"server %d: each entry is applied once and in order (All servers 1, §5.3)", id)
		d.Applied = e.Index
		if e.Command != nil {
			c.applied[id] = append(c.applied[id], string(e.Command))
		}
	}
	c.servers[id].Applied(d.Applied)
}

// Deliver delivers messages until none is left.
func (c *cluster) Deliver() {
	c.t.Helper()
	for range 1000 {
		for _, id := range c.ids {
			if c.servers[id] != nil {
				c.take(id)
			}
		}
		if len(c.wire) == 0 {
			return
		}
		wire := c.wire
		c.wire = nil
		for _, m := range wire {
			c.deliver(m)
		}
	}
	require.Fail(c.t, "the messages never end")
}

func (c *cluster) deliver(m Message) {
	switch to := c.servers[m.To]; {
	case to == nil || c.cut[[2]uint64{m.From, m.To}]:
	case c.hold != nil && c.hold(m):
		c.held = append(c.held, m)
	default:
		c.delivered++
		to.Step(m)
	}
}

// Release delivers the messages that were held back.
func (c *cluster) Release() {
	c.t.Helper()
	held := c.held
	c.hold, c.held = nil, nil
	for _, m := range held {
		c.deliver(m)
	}
	c.Deliver()
}

// Tick advances every running server by n ticks, and delivers all messages after each tick.
func (c *cluster) Tick(n int) {
	c.t.Helper()
	for range n {
		for _, id := range c.ids {
			if s := c.servers[id]; s != nil {
				s.Tick()
			}
		}
		c.Deliver()
	}
}

// TickOnly is like Tick, but advances only server id.
func (c *cluster) TickOnly(id uint64, n int) {
	c.t.Helper()
	for range n {
		c.servers[id].Tick()
		c.Deliver()
	}
}

// Isolate cuts all links to and from the given servers.
func (c *cluster) Isolate(ids ...uint64) {
	for _, id := range ids {
		for _, other := range c.ids {
			c.cut[[2]uint64{id, other}], c.cut[[2]uint64{other, id}] = true, true
		}
	}
}

// Heal restores all links.
func (c *cluster) Heal() { c.cut = map[[2]uint64]bool{} }

// Campaign makes the election timer of server id expire now. It also makes every server behave as if it
// had not heard from a leader for a long time.
func (c *cluster) Campaign(id uint64) {
	c.t.Helper()
	for _, other := range c.ids {
		if s := c.servers[other]; s != nil {
			s.sinceLeader = s.ElectionTicks
		}
	}
	s := c.servers[id]
	s.election.elapsed = s.election.timeout
	s.Tick()
	c.Deliver()
}

// Elect makes server id the leader.
func (c *cluster) Elect(id uint64) *Server {
	c.t.Helper()
	c.Campaign(id)
	require.Equal(c.t, Leader, c.servers[id].role, "server %d should have won the election", id)
	return c.servers[id]
}

// Propose proposes the commands on server id and delivers the resulting messages.
func (c *cluster) Propose(id uint64, commands ...string) {
	c.t.Helper()
	for _, command := range commands {
		require.NoError(c.t, c.servers[id].Propose([]byte(command)))
	}
	c.Deliver()
}

// Fill proposes the numbers from first to last as commands, one at a time.
func (c *cluster) Fill(id uint64, first, last int) {
	c.t.Helper()
	for i := first; i <= last; i++ {
		c.Propose(id, fmt.Sprint(i))
	}
}

// OneLeader returns the only leader of the newest term.
func (c *cluster) OneLeader() uint64 {
	c.t.Helper()
	leaders, term := []uint64(nil), uint64(0)
	for _, id := range c.ids {
		s := c.servers[id]
		if s == nil || s.role != Leader || s.currentTerm < term {
			continue
		}
		if s.currentTerm > term {
			leaders, term = nil, s.currentTerm
		}
		leaders = append(leaders, id)
	}
	require.Len(c.t, leaders, 1, "one leader in term %d (Election Safety, §5.2)", term)
	return leaders[0]
}

// Terms returns the term of each entry in the log of server id.
func (c *cluster) Terms(id uint64) (terms []uint64) {
	for _, e := range c.servers[id].log.entries {
		terms = append(terms, e.Term)
	}
	return terms
}

// Logs restarts server id with a log that has one entry for each of the given terms.
func (c *cluster) Logs(id uint64, terms ...uint64) {
	d := Stored{}
	for i, term := range terms {
		d.Entries = append(d.Entries, Entry{
			Index: uint64(i + 1), Term: term, Command: fmt.Appendf(nil, "%d/t%d", i+1, term),
		})
		d.CurrentTerm = term
	}
	c.disks[id] = &d
	c.Restart(id)
}

// Ask sends a message to its receiver and returns the reply, once it may be sent.
func (c *cluster) Ask(m Message) (answer Body) {
	c.t.Helper()
	c.take(m.To)
	before := len(c.wire)
	c.servers[m.To].Step(m)
	c.take(m.To)
	for _, reply := range c.wire[before:] {
		if reply.To == m.From {
			answer = reply.Body
		}
	}
	c.wire = c.wire[:before]
	return answer
}
