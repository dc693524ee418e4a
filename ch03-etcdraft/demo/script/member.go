package script

import (
	"fmt"
	"io"
	"slices"
	"strings"

	"insideetcd/ch02-raft/demo/scenario"
	"insideetcd/ch03-etcdraft/raft"
	pb "insideetcd/ch03-etcdraft/raftpb"
)

// A member is a raft node together with its application.
type member struct {
	out            io.Writer
	disk           *raft.MemoryStorage
	isolated, slow bool
	dead           bool
	did            func(part string, rd raft.Ready) // called after each part of a Ready has been handled
	process
}

// process holds the state that a member loses when it crashes.
type process struct {
	node    *raft.RawNode
	rd      raft.Ready   // the Ready that is being handled
	applied uint64       // the index of the last entry applied
	outbox  []pb.Message // messages that have not been moved to the network yet

	// These are the applied proposals and the answered reads that have not been printed yet.
	data  []string
	reads []raft.ReadState
}

func newMember(out io.Writer) *member {
	return &member{out: out, disk: raft.NewMemoryStorage(), did: func(string, raft.Ready) {}}
}

// run executes one script command on this member.
func (m *member) run(verb string, args scenario.Words) error {
	if m.node == nil && verb != "start" {
		scenario.Failf("the member is not running")
	}

	switch verb {
	case "start":
		m.start(1, args)
	case "bootstrap":
		return m.node.Bootstrap([]raft.Peer{{ID: 1}})
	case "tick":
		for range args.Number(0) {
			m.node.Tick()
		}
	case "campaign":
		return m.node.Campaign()
	case "propose":
		return m.propose(args)
	case "propose-conf":
		return m.proposeConf(args)
	case "edit":
		return m.edit(args)
	case "read":
		m.node.ReadIndex([]byte(args.At(0)))
	case "ready":
		m.showReady()
	case "persist":
		return m.persist(args.At(0))
	case "apply":
		m.apply(m.rd)
	case "advance":
		m.node.Advance(m.rd)
	case "sync":
		m.sync(m.rd)
	case "handle":
		for m.node.HasReady() {
			m.showReady()
			m.sync(m.rd)
		}
	case "compact":
		return m.compact(args.Number(0), slices.Contains(args, "keeplog"))
	case "crash":
		m.process = process{}
	case "log":
		m.drawLog()
	case "status":
		fmt.Fprintln(m.out, m.node.Status())
	default:
		scenario.Failf("there is no such command")
	}
	return nil
}

// start starts or restarts the member's node, discarding all of its in-memory state. As on a real server, the new
// node sees only the snapshot and the entries that follow it.
func (m *member) start(id uint64, options scenario.Words) {
	snap, err := m.disk.Snapshot()
	must(err)
	_ = m.disk.Compact(snap.Metadata.Index) // fails harmlessly if the log is already compacted

	c := config(options)
	c.ID = id
	c.Storage = m.disk
	c.Logger = logger{Logger: raft.DiscardLogger(), out: m.out}
	node, err := raft.NewRawNode(c)
	must(err)
	m.process = process{node: node, applied: max(snap.Metadata.Index, c.Applied)}
}

func (m *member) propose(data scenario.Words) error {
	for _, word := range data {
		if err := m.node.Propose([]byte(word)); err != nil {
			return fmt.Errorf("%s: %w", word, err)
		}
	}
	return nil
}

func (m *member) proposeConf(args scenario.Words) error {
	text, v1 := strings.CutSuffix(strings.Join(args, " "), " v1")
	text, explicit := strings.CutSuffix(text, " explicit")
	changes, err := pb.ConfChangesFromString(text)
	if err != nil {
		scenario.Failf("%w", err)
	}

	if v1 {
		return m.node.ProposeConfChange(pb.ConfChange{Type: changes[0].Type, NodeID: changes[0].NodeID})
	}
	change := pb.ConfChangeV2{Changes: changes}
	if explicit {
		change.Transition = pb.ConfChangeTransitionJointExplicit
	}
	return m.node.ProposeConfChange(change)
}

// edit changes the list of voters on this member alone, as if the list were a file that an operator had edited. A
// real application must never do this, because it bypasses the log.
func (m *member) edit(args scenario.Words) error {
	changes, err := pb.ConfChangesFromString(strings.Join(args, " "))
	if err != nil {
		return err
	}
	for _, change := range changes {
		m.node.ApplyConfChange(pb.ConfChange{Type: change.Type, NodeID: change.NodeID})
	}
	return nil
}

func (m *member) showReady() {
	m.rd = m.node.Ready()
	m.did("ready", m.rd)
	fmt.Fprintln(m.out, strings.TrimSpace(raft.DescribeReady(m.rd)))
}

func (m *member) persist(part string) error {
	switch part {
	case "entries":
		return m.disk.Append(m.rd.Entries)
	case "hardstate":
		return m.disk.Save(raft.Ready{HardState: m.rd.HardState})
	case "all":
		return m.disk.Save(m.rd)
	}
	scenario.Failf("a Ready has no part %s", part)
	return nil
}

// sync performs every step of handling rd: it saves the Ready, sends its messages, applies its committed entries,
// and calls Advance.
func (m *member) sync(rd raft.Ready) {
	m.did("ready", rd)
	m.reads = append(m.reads, rd.ReadStates...)
	must(m.disk.Save(rd))
	m.did("save", rd)
	m.outbox = append(m.outbox, rd.Messages...)
	m.did("send", rd)
	m.apply(rd)
	m.did("apply", rd)
	m.node.Advance(rd)
	m.did("advance", rd)
}

// apply applies rd's snapshot and committed entries. It panics if an entry is skipped or repeated.
func (m *member) apply(rd raft.Ready) {
	m.applied = max(m.applied, rd.Snapshot.Metadata.Index)
	for _, e := range rd.CommittedEntries {
		if e.Index != m.applied+1 {
			panic(fmt.Sprintf("entry %d is to be applied after entry %d", e.Index, m.applied))
		}
		m.applied = e.Index
		switch {
		case e.Type == pb.EntryConfChange:
			var change pb.ConfChange
			must(change.Unmarshal(e.Data))
			m.node.ApplyConfChange(change)
		case e.Type == pb.EntryConfChangeV2:
			var change pb.ConfChangeV2
			must(change.Unmarshal(e.Data))
			m.node.ApplyConfChange(change)
		case len(e.Data) > 0:
			m.data = append(m.data, string(e.Data))
		}
	}
}

// compact takes a snapshot at index and, unless keepLog is set, discards the entries that the snapshot covers.
func (m *member) compact(index uint64, keepLog bool) error {
	members := m.node.Status().Config.ConfState()
	snap, err := m.disk.CreateSnapshot(index, &members, []byte("state"))
	if err != nil {
		return err
	}
	fmt.Fprintln(m.out, raft.DescribeSnapshot(snap))
	if keepLog {
		return nil
	}
	return m.disk.Compact(index)
}
