package sim

import (
	"fmt"
	"slices"
)

// A Frame captures the state of a run at one moment, for display in a web page or a terminal. The
// Frame remains valid as the run continues.
type Frame struct {
	At      int64         `json:"at"`
	Events  uint64        `json:"events"` // number of events so far
	Healing bool          `json:"healing"`
	Over    bool          `json:"over"`
	Servers []ServerFrame `json:"servers"`
	Wire    []FlightFrame `json:"wire"`
	Cuts    [][2]uint64   `json:"cuts,omitempty"` // broken links, each as sender and receiver
	History []Op          `json:"history,omitempty"`
	Failure *Violation    `json:"failure,omitempty"`
}

// A ServerFrame describes one server at one moment. If the server is down, the frame describes only the
// contents of the server's disk.
type ServerFrame struct {
	ID       uint64            `json:"id"`
	Up       bool              `json:"up"`
	Role     string            `json:"role"` // the name of a Role, or Down
	Term     uint64            `json:"term"`
	Vote     uint64            `json:"vote,omitempty"`
	Leader   uint64            `json:"leader,omitempty"`
	Commit   uint64            `json:"commit"`
	Applied  uint64            `json:"applied"`
	Snapshot uint64            `json:"snapshot"` // index of the last entry that the snapshot covers
	Log      []EntryFrame      `json:"log"`
	Match    map[uint64]uint64 `json:"match,omitempty"`
	Next     map[uint64]uint64 `json:"next,omitempty"`
	State    []string          `json:"state,omitempty"` // contents of the state machine, such as "a=17"
	Writing  int               `json:"writing,omitempty"`
	NextTick int64             `json:"nextTick,omitempty"` // time of the server's next tick
	Timer    float64           `json:"timer,omitempty"`    // time until the server campaigns; see Status.Timer
	Lease    *Lease            `json:"lease,omitempty"`
}

// A Lease is the period in which a leader may answer reads alone, or in which another server does not
// vote. All three times are in ticks of the server's own clock.
type Lease struct {
	Now   int64 `json:"now"`
	From  int64 `json:"from"`
	Until int64 `json:"until"`
}

// Down is the role shown for a server that is not running.
const Down = "down"

// An EntryFrame describes one log entry. Synced reports whether the entry is on disk.
type EntryFrame struct {
	Index  uint64 `json:"index"`
	Term   uint64 `json:"term"`
	Data   string `json:"data"`
	Synced bool   `json:"synced"`
}

// Effect summarizes the entry's command in a form such as "x=5". It returns "" if there is no
// command.
func (e EntryFrame) Effect() string {
	c, ok := ParseCommand([]byte(e.Data))
	switch {
	case !ok:
		return ""
	case c.Op == "cas":
		return fmt.Sprintf("%s=%s→%s", c.Key, c.Old, c.New)
	}
	return c.Key + "=" + c.New
}

// A FlightFrame describes a message in flight.
type FlightFrame struct {
	Seq  uint64 `json:"seq"` // number of the event that sent the message
	From uint64 `json:"from"`
	To   uint64 `json:"to"`
	Term uint64 `json:"term"`
	Kind string `json:"kind"`
	Sent int64  `json:"sent"`
	Due  int64  `json:"due"`

	Contents Contents `json:"contents"`
}

// Frame returns the current state of the run.
func (s *Sim) Frame() Frame {
	f := s.Cluster.frame()
	f.Healing = s.healing.on
	f.Over = s.done || s.failed != nil
	for i := range f.Servers {
		f.Servers[i].NextTick = s.clocks[i].next
	}

	flying := slices.Clone(s.queue.heap)
	slices.SortFunc(flying, func(a, b key) int {
		if a.before(b) {
			return -1
		}
		return 1
	})
	for _, k := range flying {
		if e := &s.queue.slots[k.slot]; e.kind == messageArrives {
			f.Wire = append(f.Wire, s.flight(e.msg, e.node, int64(e.arg), e.at))
		}
	}
	f.Cuts = s.cutLinks()
	return f
}

// cutLinks returns the links that are currently broken, each as a sender and a receiver.
func (s *Sim) cutLinks() (cuts [][2]uint64) {
	for _, from := range s.members {
		for _, to := range s.members {
			if s.link(from.id, to.id).cut {
				cuts = append(cuts, [2]uint64{from.id, to.id})
			}
		}
	}
	return cuts
}

// Frame returns the current state of the cluster.
func (b *Bench) Frame() Frame {
	f := b.Cluster.frame()
	for _, m := range b.wire {
		f.Wire = append(f.Wire, b.flight(m.Message, m.Seq, 0, 0))
	}
	for _, from := range b.members {
		for _, to := range b.members {
			if b.cut[[2]uint64{from.id, to.id}] {
				f.Cuts = append(f.Cuts, [2]uint64{from.id, to.id})
			}
		}
	}
	return f
}

func (c *Cluster) flight(m Message, seq uint64, sent, due int64) FlightFrame {
	f := FlightFrame{Seq: seq, From: m.From, To: m.To, Term: m.Term, Kind: m.Kind, Sent: sent, Due: due}
	if engine, ok := c.engine.(Describer); ok {
		f.Contents = engine.Describe(m)
	}
	return f
}

func (c *Cluster) frame() Frame {
	f := Frame{At: c.now, Events: c.seq, History: slices.Clone(c.history), Failure: c.failed}
	for _, m := range c.members {
		f.Servers = append(f.Servers, m.frame())
	}
	return f
}

func (m *member) frame() ServerFrame {
	if !m.up {
		return m.diskFrame()
	}

	st := m.node.Status()
	f := ServerFrame{
		ID:       m.id,
		Up:       true,
		Role:     st.Role.String(),
		Term:     st.Term,
		Vote:     st.Vote,
		Leader:   st.Leader,
		Commit:   st.Commit,
		Applied:  m.applied,
		Snapshot: st.First - 1,
		Match:    st.Match,
		Next:     st.Next,
		Writing:  len(m.disk.writing),
		Timer:    st.Timer,
		Lease:    st.Lease,
	}
	for i := st.First; i <= st.Last; i++ {
		if e, ok := m.node.EntryAt(i); ok {
			synced := m.disk.holds(e.Index, e.Term)
			f.Log = append(f.Log, EntryFrame{Index: e.Index, Term: e.Term, Data: string(e.Data), Synced: synced})
		}
	}
	f.State = m.machine.Lines()
	return f
}

func (m *member) diskFrame() ServerFrame {
	d := &m.disk.synced
	f := ServerFrame{
		ID:       m.id,
		Role:     Down,
		Term:     d.State.Term,
		Vote:     d.State.Vote,
		Applied:  m.kept,
		Snapshot: d.Snapshot.Index,
	}
	for _, e := range d.Entries {
		f.Log = append(f.Log, EntryFrame{Index: e.Index, Term: e.Term, Data: string(e.Data), Synced: true})
	}
	return f
}
