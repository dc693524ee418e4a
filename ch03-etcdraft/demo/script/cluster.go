package script

import (
	"bytes"
	"fmt"
	"slices"

	"insideetcd/ch02-raft/demo/scenario"
	"insideetcd/ch03-etcdraft/raft"
	pb "insideetcd/ch03-etcdraft/raftpb"
)

// A cluster is a set of members connected by a simulated network. Messages wait in the network until a script
// command delivers or drops them.
type cluster struct {
	out     *bytes.Buffer
	options scenario.Words
	ids     []uint64 // in order of joining; iterating over the map would make runs differ
	members map[uint64]*member
	network []pb.Message
	painter *painter
	events  happened
}

// happened holds the events that have occurred since the last frame was drawn.
type happened struct {
	arrived, lost []pb.Message
	answers       []answer
}

// An answer is a read index, together with the ID of the member that received it.
type answer struct {
	id uint64
	raft.ReadState
}

func newCluster(out *bytes.Buffer, voters uint64, options scenario.Words) *cluster {
	c := &cluster{out: out, options: options, members: map[uint64]*member{}}
	at := pb.SnapshotMetadata{Index: 1, Term: 1}
	for i := range voters {
		at.ConfState.Voters = append(at.ConfState.Voters, i+1)
	}
	for _, id := range at.ConfState.Voters {
		c.join(id, raft.Ready{Snapshot: pb.Snapshot{Metadata: at}, HardState: pb.HardState{Term: 1, Commit: 1}})
	}
	return c
}

// join starts a member whose disk initially holds the contents of onDisk.
func (c *cluster) join(id uint64, onDisk raft.Ready) {
	m := newMember(c.out)
	must(m.disk.Save(onDisk))
	m.start(id, c.options)
	c.ids = append(c.ids, id)
	c.members[id] = m
}

func (c *cluster) run(verb string, args scenario.Words) error {
	switch verb {
	case "join":
		c.join(args.Number(0), raft.Ready{})
	case "deliver":
		c.deliver(args)
	case "drop":
		for _, msg := range c.take(args) {
			c.lose(msg)
		}
	case "wire":
		for _, msg := range c.network {
			fmt.Fprintln(c.out, describe(msg))
		}
	case "heal":
		for _, m := range c.members {
			m.isolated = false
		}
	case "settle":
		c.settle(func() {
			c.showResults()
			c.painter.paintRound(c)
		})
	case "members":
		for _, id := range c.ids {
			c.members[id].showLine()
		}
	case "logs":
		for _, id := range c.ids {
			fmt.Fprint(c.out, name(id))
			c.members[id].showEntries(true)
		}
	default:
		return c.runAt(args.Number(0), verb, args[1:])
	}
	return nil
}

// runAt runs a script command that is directed at the member with the given ID.
func (c *cluster) runAt(id uint64, verb string, args scenario.Words) error {
	m := c.members[id]
	if m == nil {
		scenario.Failf("there is no such member")
	}

	switch verb {
	case "elect":
		return c.elect(m)
	case "isolate":
		m.isolated = true
	case "kill":
		m.dead = true
	case "slow", "fast":
		m.slow = verb == "slow"
	case "transfer":
		m.node.TransferLeader(args.Number(0))
	case "unreachable":
		m.node.ReportUnreachable(args.Number(0))
	case "sent":
		status := raft.SnapshotFinish
		if slices.Contains(args, "failed") {
			status = raft.SnapshotFailure
		}
		m.node.ReportSnapshot(args.Number(0), status)
	case "restart":
		m.start(id, c.options)
	case "start", "crash":
		scenario.Failf("in a cluster, use restart")
	case "progress":
		m.showProgress()
	default:
		return m.run(verb, args)
	}
	return nil
}

// elect makes m campaign, and delivers all the resulting messages. It prints only the outcome of the election.
func (c *cluster) elect(m *member) error {
	before := c.out.Len()
	must(m.node.Campaign())
	c.handleReadies()
	c.settle(func() {})
	c.out.Truncate(before)

	s := m.node.BasicStatus()
	if s.RaftState != raft.StateLeader {
		return fmt.Errorf("S%d is not elected", s.ID)
	}
	fmt.Fprintf(c.out, "S%d leads term %d\n", s.ID, s.Term)
	return nil
}

// settle delivers messages in rounds until there are none left, and calls afterRound after each round.
func (c *cluster) settle(afterRound func()) {
	for round := 0; len(c.network) > 0; round++ {
		if round == 1000 {
			panic("the members do not stop sending messages")
		}
		c.deliver(nil)
		c.handleReadies()
		afterRound()
	}
}

// handleReadies handles all pending Readies, except those of members that are marked as slow. It then moves
// every member's outgoing messages into the network.
func (c *cluster) handleReadies() {
	for _, id := range c.ids {
		m := c.members[id]
		for !m.slow && m.node.HasReady() {
			m.sync(m.node.Ready())
		}
		c.network = append(c.network, m.outbox...)
		m.outbox = nil
	}
}

func (c *cluster) deliver(filter scenario.Words) {
	for _, msg := range c.take(filter) {
		if !c.connected(msg.From) || !c.connected(msg.To) {
			c.lose(msg)
			continue
		}
		c.events.arrived = append(c.events.arrived, msg)
		fmt.Fprintln(c.out, describe(msg))
		_ = c.members[msg.To].node.Step(msg) // a response from a non-member is rejected, which is expected
	}
}

func (c *cluster) lose(msg pb.Message) {
	c.events.lost = append(c.events.lost, msg)
	fmt.Fprintln(c.out, lost, describe(msg))
}

func (c *cluster) connected(id uint64) bool {
	m := c.members[id]
	return m != nil && !m.isolated && !m.dead
}

// take removes the messages that match the filter from the network, and returns them. An empty filter matches
// every message.
func (c *cluster) take(filter scenario.Words) (taken []pb.Message) {
	taken, c.network = scenario.Select(c.network, filter, func(m pb.Message) scenario.Header {
		return scenario.Header{From: m.From, To: m.To, Kind: m.Type.String()}
	})
	return taken
}
