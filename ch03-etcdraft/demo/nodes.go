package demo

import (
	"cmp"
	"fmt"
	"strings"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch03-etcdraft/raft"
	pb "insideetcd/ch03-etcdraft/raftpb"
)

// The demos of sections 3.1 and 3.2 run only one node, usually node 1, and write the messages of the others by hand.

var three = pb.ConfState{Voters: []uint64{1, 2, 3}}

func config(disk *raft.MemoryStorage) *raft.Config {
	return &raft.Config{
		ID:              1,
		ElectionTick:    10,
		HeartbeatTick:   1,
		MaxSizePerMsg:   1 << 20,
		MaxInflightMsgs: 256,
		Storage:         disk,
		Logger:          raft.DiscardLogger(),
	}
}

// diskOfThree returns the initial storage for a node in a cluster of three voters. The storage holds a snapshot
// at index 1, term 1, and no entries.
func diskOfThree() *raft.MemoryStorage {
	disk := raft.NewMemoryStorage()
	must(disk.ApplySnapshot(pb.Snapshot{Metadata: pb.SnapshotMetadata{Index: 1, Term: 1, ConfState: three}}))
	must(disk.SetHardState(pb.HardState{Term: 1, Commit: 1}))
	return disk
}

// A node is a raft.Node together with the MemoryStorage that stands in for its disk.
type node struct {
	raft.Node
	disk *raft.MemoryStorage
}

func restart(c *raft.Config) node { return node{raft.RestartNode(c), c.Storage.(*raft.MemoryStorage)} }

// leader starts node 1 and makes it the leader of term 2. It does so by pretending that node 2 has voted for
// node 1, and has acknowledged the empty entry that every new leader appends.
func leader(c *raft.Config) node {
	n := restart(c)
	must(n.Campaign(background))
	n.finish(<-n.Ready())
	n.receive(pb.Message{From: 2, Type: pb.MsgVoteResp, Term: 2})
	n.finish(<-n.Ready())
	n.receive(pb.Message{From: 2, Type: pb.MsgAppResp, Term: 2, Index: 2})
	n.finish(<-n.Ready())
	return n
}

func (n node) receive(m pb.Message) {
	m.To = cmp.Or(m.To, 1)
	must(n.Step(background, m))
}

// finish saves rd, applies any configuration changes in it, and calls Advance.
func (n node) finish(rd raft.Ready) {
	must(n.disk.Save(rd))
	for _, e := range rd.CommittedEntries {
		if e.Type == pb.EntryConfChange {
			var change pb.ConfChange
			must(change.Unmarshal(e.Data))
			n.ApplyConfChange(change)
		}
	}
	n.Advance()
}

// showReady prints rd and returns it.
func showReady(s lang.Story, rd raft.Ready) raft.Ready {
	for line := range strings.Lines(raft.DescribeReady(rd)) {
		s.Show("%s", strings.TrimSpace(line))
	}
	return rd
}

// positions formats each entry as its index and term, as in "3/t2".
func positions(entries []pb.Entry) (all []string) {
	for _, e := range entries {
		all = append(all, fmt.Sprintf("%d/t%d", e.Index, e.Term))
	}
	return all
}
