package ready

import (
	"fmt"
	"slices"
	"testing"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch03-etcdraft/raft"
	pb "insideetcd/ch03-etcdraft/raftpb"
	"insideetcd/labs/internal/explain"

	"github.com/stretchr/testify/require"
)

// expect fails the test with an explanation unless want and got print the same.
var expect = explain.Expect

// entries returns the entries from first to last, of term 1, with 10 bytes of data each.
func entries(first, last uint64) (list []pb.Entry) {
	for i := first; i <= last; i++ {
		list = append(list, pb.Entry{Index: i, Term: 1, Data: []byte("0123456789")})
	}
	return list
}

// indexes returns the index of each entry.
func indexes(list []pb.Entry) (all []uint64) {
	for _, e := range list {
		all = append(all, e.Index)
	}
	return all
}

// snapshot returns an empty snapshot from term 1 with the given index and voters.
func snapshot(index uint64, voters ...uint64) pb.Snapshot {
	return pb.Snapshot{Metadata: pb.SnapshotMetadata{Index: index, Term: 1, ConfState: pb.ConfState{Voters: voters}}}
}

// messages returns one message of each of the given types.
func messages(types ...pb.MessageType) (list []pb.Message) {
	for _, t := range types {
		list = append(list, pb.Message{Type: t})
	}
	return list
}

// types returns the type of each message.
func types(list []pb.Message) (all []pb.MessageType) {
	for _, m := range list {
		all = append(all, m.Type)
	}
	return all
}

// describe summarizes a Ready in one line.
func describe(rd raft.Ready) string {
	text := "Ready: "
	if rd.SoftState != nil {
		text += fmt.Sprintf("%v, ", rd.RaftState)
	}
	if !raft.IsEmptyHardState(rd.HardState) {
		text += fmt.Sprintf("Term %d Vote %d Commit %d, ", rd.Term, rd.Vote, rd.Commit)
	}
	if !raft.IsEmptySnap(rd.Snapshot) {
		text += fmt.Sprintf("Snapshot %d, ", rd.Snapshot.Metadata.Index)
	}
	return text + fmt.Sprintf("Entries %v, CommittedEntries %v, Messages %v",
		indexes(rd.Entries), indexes(rd.CommittedEntries), types(rd.Messages))
}

// planner is the Planner under test. The tests build its Readies by hand.
type planner struct {
	raft.Planner
	*explain.Story
}

// newPlanner returns the planner of a node in the given role that has saved term 2. A leader has also saved
// its vote for itself. Other nodes have not voted.
func newPlanner(t testing.TB, role raft.StateType) *planner {
	t.Helper()
	p, state := &planner{Story: explain.Begin(t)}, pb.HardState{Term: 2}
	if role == raft.StateLeader {
		state.Vote = 1
	}
	p.plan(raft.Ready{SoftState: &raft.SoftState{RaftState: role}, HardState: state})
	return p
}

// plan adds rd to the story and returns the Plan for it.
func (p *planner) plan(rd raft.Ready) raft.Plan {
	p.T.Helper()
	p.Tell("%s", describe(rd))
	return p.Plan(rd)
}

// disk is a node's Storage. It fails the test if the node keeps trying to send entries forever.
type disk struct {
	*raft.MemoryStorage
	*explain.Story
	reads            int
	snapshot         pb.Snapshot // the snapshot to send, which is empty until a test sets it
	snapshotRequests int
}

// FirstIndex counts the node's attempts to send entries, since each attempt calls it.
func (d *disk) FirstIndex() (uint64, error) {
	d.reads++
	if d.reads > 10000 {
		expect(d, ruleStop, lang.Text{EN: "the leader stops calling sendAppend", ZH: "Leader是否已經停止呼叫sendAppend"},
			true, false)
	}
	return d.MemoryStorage.FirstIndex()
}

// Snapshot counts the node's attempts to send a snapshot. It returns an error if none is available yet.
func (d *disk) Snapshot() (pb.Snapshot, error) {
	d.snapshotRequests++
	if raft.IsEmptySnap(d.snapshot) {
		return pb.Snapshot{}, raft.ErrSnapshotTemporarilyUnavailable
	}
	return d.snapshot, nil
}

// node is node 1, the leader of term 2. The test itself plays the other nodes.
type node struct {
	*raft.RawNode
	*explain.Story
	disk *disk
}

// elect returns a new leader whose empty entry is at index last. Only entry 1 is applied, and each Ready
// applies one more.
func elect(t testing.TB, voters []uint64, last uint64, change ...func(*raft.Config)) *node {
	t.Helper()
	d := &disk{MemoryStorage: raft.NewMemoryStorage(), Story: explain.Begin(t)}
	require.NoError(t, d.Save(raft.Ready{
		Snapshot:  snapshot(1, voters...),
		Entries:   entries(2, last-1),
		HardState: pb.HardState{Term: 1, Commit: 1},
	}))

	config := &raft.Config{
		ID: 1, ElectionTick: 10, HeartbeatTick: 1, Storage: d, MaxSizePerMsg: 40, MaxInflightMsgs: 3,
		MaxCommittedSizePerReady: 1, Logger: raft.DiscardLogger(), RandIntn: func(int) int { return 0 },
	}
	for _, f := range change {
		f(config)
	}
	rn, err := raft.NewRawNode(config)
	require.NoError(t, err)

	n := &node{RawNode: rn, Story: d.Story, disk: d}
	n.Tell(lang.Text{
		EN: "node 1 of %v campaigns; entry 1 is applied, and its empty entry will be %d",
		ZH: "投票者是%v，節點1發起選舉；它已經套用到條目1，當選後追加的空條目將是條目%d",
	}, voters, last)
	require.NoError(t, n.Campaign())
	if len(voters) > 1 {
		n.handleReady()
		n.receive(lang.Text{EN: "node 2 votes for it", ZH: "節點2把票投給節點1"}, pb.Message{Type: pb.MsgVoteResp, From: 2})
	}
	return n
}

// handleReady handles one Ready, and returns the indexes of the entries in each MsgApp to node 2. It cancels
// every configuration change that it applies, so the membership stays the same.
func (n *node) handleReady() (sent [][]uint64) {
	rd := n.Ready()
	require.NoError(n.T, n.disk.Save(rd))
	for _, m := range rd.Messages {
		if m.Type == pb.MsgApp && m.To == 2 {
			sent = append(sent, indexes(m.Entries))
		}
	}
	for _, e := range rd.CommittedEntries {
		if e.Type != pb.EntryNormal {
			n.ApplyConfChange(pb.ConfChange{})
		}
	}
	n.Advance(rd)
	return sent
}

// receive delivers a message, and returns the indexes of the entries in each MsgApp that the leader then sends
// to node 2. The what argument describes the message.
func (n *node) receive(what explain.Words, m pb.Message) (sent [][]uint64) {
	n.T.Helper()
	m.To, m.Term = 1, 2
	n.Tell("%s", explain.Phrase(what))

	brokenRule := func(string) string { return ruleWindow }
	n.Run(lang.Text{EN: "the leader handles it", ZH: "Leader處理這個訊息"}, brokenRule, func() {
		require.NoError(n.T, n.Step(m))
		sent = n.handleReady()
	})
	return sent
}

// acknowledge has a node acknowledge the entries up to index. It returns the same as receive.
func (n *node) acknowledge(from, index uint64) (sent [][]uint64) {
	n.T.Helper()
	what := lang.Text{EN: "node %d acknowledges the entries up to %d", ZH: "節點%d確認到條目%d"}
	return n.receive(explain.Sprintf(what, from, index), pb.Message{Type: pb.MsgAppResp, From: from, Index: index})
}

// answerHeartbeat has node 2 respond to a heartbeat. It returns the same as receive.
func (n *node) answerHeartbeat() (sent [][]uint64) {
	n.T.Helper()
	what := lang.Text{EN: "node 2 answers a heartbeat", ZH: "節點2回應了心跳"}
	return n.receive(what, pb.Message{Type: pb.MsgHeartbeatResp, From: 2})
}

// probing returns the leader of three nodes, with a log up to last. It has sent node 2 a probe with the
// entries 2 and 3.
func probing(t testing.TB, last uint64, window int, change ...func(*raft.Config)) *node {
	t.Helper()
	change = append(change, func(c *raft.Config) { c.MaxInflightMsgs = window })
	n := elect(t, []uint64{1, 2, 3}, last, change...)
	n.Tell(lang.Text{
		EN: "a message holds 2 entries of 10 bytes, and the window %d messages",
		ZH: "每個條目有10位元組資料，每個訊息最多帶2個條目，視窗是%d個訊息",
	}, window)

	what := lang.Text{EN: "node 2 refuses the first probe: its log ends at 1", ZH: "節點2拒絕了第一則探測訊息，因為它的日誌只到條目1"}
	sent := n.receive(what, pb.Message{Type: pb.MsgAppResp, From: 2, Reject: true, Index: last - 1, RejectHint: 1})
	n.expectSent(ruleProbe, "[[2 3]]", sent)
	n.Tell(lang.Text{EN: "the next probe has the entries 2 and 3", ZH: "Leader再發一則探測訊息，其中是條目2和3"})
	return n
}

// expectSent checks a result of receive. For example, "[[4 5] [6 7]]" means two messages with two entries each,
// "[[]]" means one message without entries, and "[]" means no message.
func (n *node) expectSent(rule, want string, sent [][]uint64) {
	n.T.Helper()
	expect(n, rule, lang.Text{EN: "entries of each MsgApp to node 2", ZH: "發給節點2的每個MsgApp中的條目"}, want, sent)
}

// alone returns a leader that is the only voter, and so commits without waiting for other nodes. Its log ends
// at index 2 and is fully applied.
func alone(t testing.TB, change ...func(*raft.Config)) *node {
	t.Helper()
	n := elect(t, []uint64{1}, 2, change...)
	n.applyNext()
	return n
}

// applyNext handles one Ready, which applies at most one entry.
func (n *node) applyNext() {
	n.T.Helper()
	n.handleReady()
	n.Tell(lang.Text{
		EN: "committed up to %d, applied up to %d",
		ZH: "處理完一個Ready，已經提交到條目%d，套用到條目%d",
	}, n.Status().Commit, n.Status().Applied)
}

// change returns an entry that holds a configuration change.
func (n *node) change(kind pb.ConfChangeType, id uint64) pb.Entry {
	cc := pb.ConfChange{Type: kind, NodeID: id}
	data, err := cc.Marshal()
	require.NoError(n.T, err)
	return pb.Entry{Type: pb.EntryConfChange, Data: data}
}

// add returns an entry that adds a voter.
func (n *node) add(id uint64) pb.Entry { return n.change(pb.ConfChangeAddNode, id) }

// propose proposes all the entries in one message. For each entry, it returns "kept" if the leader appended it
// unchanged, or "empty" if the leader replaced it with an empty entry.
func (n *node) propose(what explain.Words, list ...pb.Entry) (outcomes []string) {
	n.T.Helper()
	first := n.LogStatus().Last + 1
	n.Tell(lang.Text{EN: "a proposal from index %d on: %s", ZH: "收到提案，索引從%d開始：%s"}, first, explain.Phrase(what))
	require.NoError(n.T, n.Step(pb.Message{Type: pb.MsgProp, From: 1, Entries: slices.Clone(list)}))

	for i, proposed := range list {
		e, _ := n.EntryAt(first + uint64(i))
		if e.Type == proposed.Type && slices.Equal(e.Data, proposed.Data) {
			outcomes = append(outcomes, "kept")
		} else {
			expect(n, ruleEmpty, lang.Text{EN: "refused entry", ZH: "被拒絕的條目"},
				"EntryNormal of 0 bytes", fmt.Sprintf("%v of %d bytes", e.Type, len(e.Data)))
			outcomes = append(outcomes, "empty")
		}
	}
	return outcomes
}
