package script

import (
	"fmt"
	"io"
	"slices"
	"strings"

	"insideetcd/ch03-etcdraft/raft"
	pb "insideetcd/ch03-etcdraft/raftpb"
)

// member is a node and its application.
type member struct {
	out            io.Writer
	disk           *raft.MemoryStorage
	isolated, slow bool
	process
}

// process is what a crash loses.
type process struct {
	node    *raft.RawNode
	async   bool
	rd      raft.Ready   // the one that is being handled
	applied uint64       // the index
	outbox  []pb.Message // for the network
	work    []pb.Message // for the threads of asynchronous storage writes

	// Results that were not shown yet.
	data  []string
	reads []raft.ReadState
}

func newMember(out io.Writer) *member { return &member{out: out, disk: raft.NewMemoryStorage()} }

// run runs a command for one member.
func (m *member) run(verb string, args words) error {
	if m.node == nil && verb != "start" {
		panic(mistake("the member is not running"))
	}
	switch verb {
	case "start":
		m.start(1, args)
	case "bootstrap":
		return m.node.Bootstrap([]raft.Peer{{ID: 1}})
	case "tick":
		for range args.number(0) {
			m.node.Tick()
		}
	case "campaign":
		return m.node.Campaign()
	case "propose":
		return m.propose(args)
	case "propose-conf":
		return m.proposeConf(args)
	case "read":
		m.node.ReadIndex([]byte(args.at(0)))
	case "ready":
		m.showReady()
	case "persist":
		return m.persist(args.at(0))
	case "apply":
		m.apply(m.rd)
	case "advance":
		m.node.Advance(m.rd)
	case "finish":
		m.finish(m.rd)
	case "handle":
		for m.node.HasReady() {
			m.showReady()
			m.finish(m.rd)
		}
	case "snapshot":
		return m.snapshot(args.number(0), slices.Contains(args, "compact"))
	case "crash":
		m.process = process{}
	case "log":
		m.drawLog()
	case "status":
		fmt.Fprintln(m.out, m.node.Status())
	default:
		panic(mistake("there is no such command"))
	}
	return nil
}

// start starts a process. It reads the snapshot and only the entries after it.
func (m *member) start(id uint64, options words) {
	snap, err := m.disk.Snapshot()
	must(err)
	_ = m.disk.Compact(snap.Metadata.Index) // the error is that there are no entries before it
	c := config(options)
	c.ID, c.Storage, c.Logger = id, m.disk, logger{raft.DiscardLogger(), m.out}
	node, err := raft.NewRawNode(c)
	must(err)
	m.process = process{node: node, async: c.AsyncStorageWrites, applied: max(snap.Metadata.Index, c.Applied)}
}

func (m *member) propose(data words) error {
	for _, word := range data {
		if err := m.node.Propose([]byte(word)); err != nil {
			return fmt.Errorf("%s: %w", word, err)
		}
	}
	return nil
}

func (m *member) proposeConf(args words) error {
	text, v1 := strings.CutSuffix(strings.Join(args, " "), " v1")
	text, explicit := strings.CutSuffix(text, " explicit")
	changes, err := pb.ConfChangesFromString(text)
	if err != nil {
		panic(mistake(err.Error()))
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

func (m *member) showReady() {
	m.rd = m.node.Ready()
	fmt.Fprintln(m.out, strings.TrimSpace(raft.DescribeReady(m.rd, nil)))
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
	panic(mistake("a Ready has no part " + part))
}

// finish does all that rd asks for.
func (m *member) finish(rd raft.Ready) {
	m.reads = append(m.reads, rd.ReadStates...)
	if m.async { // the other parts are in messages to the threads
		m.send(rd.Messages...)
		return
	}
	must(m.disk.Save(rd))
	m.send(rd.Messages...)
	m.apply(rd)
	m.node.Advance(rd)
}

func (m *member) send(messages ...pb.Message) {
	for _, msg := range messages {
		if raft.IsLocalMsgTarget(msg.To) {
			m.work = append(m.work, msg)
		} else {
			m.outbox = append(m.outbox, msg)
		}
	}
}

// apply is the state machine. It checks that entries come without a gap, and each once.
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

// runThread handles the next message to a thread of asynchronous storage writes, and delivers its
// responses.
func (m *member) runThread(thread uint64) {
	at := slices.IndexFunc(m.work, func(msg pb.Message) bool { return msg.To == thread })
	if at < 0 {
		panic(mistake("the thread has nothing to do"))
	}
	msg := m.work[at]
	m.work = slices.Delete(m.work, at, at+1)
	fmt.Fprintln(m.out, describe(msg))
	rd := raft.Ready{CommittedEntries: msg.Entries}
	if thread == raft.LocalAppendThread {
		state := pb.HardState{Term: msg.Term, Vote: msg.Vote, Commit: msg.Commit}
		rd = raft.Ready{Snapshot: msg.Snapshot, Entries: msg.Entries, HardState: state}
	}
	must(m.disk.Save(rd))
	m.apply(rd)
	for _, response := range msg.Responses {
		if response.To == msg.From {
			must(m.node.Step(response))
		} else {
			m.send(response)
		}
	}
}

func (m *member) snapshot(index uint64, compact bool) error {
	members := m.node.Status().Config.ConfState()
	snap, err := m.disk.CreateSnapshot(index, &members, []byte("state"))
	if err != nil {
		return err
	}
	fmt.Fprintln(m.out, raft.DescribeSnapshot(snap))
	if compact {
		return m.disk.Compact(index)
	}
	return nil
}
