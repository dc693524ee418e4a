package reads

import (
	"encoding/binary"
	"fmt"
	"testing"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch03-etcdraft/raft"
	pb "insideetcd/ch03-etcdraft/raftpb"
	"insideetcd/labs/internal/explain"

	"github.com/stretchr/testify/require"
)

// expect fails the test with an explanation unless want and got print the same.
var expect = explain.Expect

// labelLastIndex says which value a failed call to expect was checking.
var labelLastIndex = lang.Text{EN: "last index", ZH: "最後索引"}

// These are the configurations that a node can start with.
var (
	three = pb.ConfState{Voters: []uint64{1, 2, 3}}
	five  = pb.ConfState{Voters: []uint64{1, 2, 3, 4, 5}, Learners: []uint64{6}}
	joint = pb.ConfState{Voters: []uint64{1, 4, 5}, VotersOutgoing: []uint64{1, 2, 3}, AutoLeave: true}

	// In this joint configuration, node 1 is only among the old voters.
	outgoing = pb.ConfState{Voters: []uint64{2, 4, 5}, VotersOutgoing: []uint64{1, 2, 3}, AutoLeave: true}
)

// node is node 1, the node under test. The test plays the other nodes. Advance is called only when the test
// calls apply. Until then, the node's messages and answered reads are collected with EarlyReady.
type node struct {
	*raft.RawNode
	*explain.Story
	disk      *raft.MemoryStorage
	unapplied *raft.Ready  // the Ready that is waiting for Advance, if any
	sent      []pb.Message // all messages to other nodes
	answered  []string     // all answered reads: "a@3" is read a with index 3, and "a@3→2" was sent to node 2
	rounds    []uint64     // the round of each heartbeat to node 2, or 0 if it had none
	now       int          // the number of ticks so far
}

// start returns a follower in term 1. Its log ends at index 3, is committed up to 2, and is applied up to 1.
func start(t testing.TB, members pb.ConfState, options ...func(*raft.Config)) *node {
	n := &node{Story: explain.Begin(t), disk: raft.NewMemoryStorage()}
	snapshot := pb.Snapshot{Metadata: pb.SnapshotMetadata{Index: 1, Term: 1, ConfState: members}}
	require.NoError(t, n.disk.ApplySnapshot(snapshot))
	require.NoError(t, n.disk.Append([]pb.Entry{{Index: 2, Term: 1}, {Index: 3, Term: 1}}))
	require.NoError(t, n.disk.SetHardState(pb.HardState{Term: 1, Commit: 2}))

	c := &raft.Config{
		ID: 1, ElectionTick: 21, HeartbeatTick: 1, Storage: n.disk, MaxSizePerMsg: 1 << 20, MaxInflightMsgs: 64,
		StepDownOnRemoval: true, Logger: raft.DiscardLogger(), RandIntn: func(int) int { return 0 },
	}
	for _, option := range options {
		option(c)
	}

	var err error
	n.RawNode, err = raft.NewRawNode(c)
	require.NoError(t, err)
	n.Tell(lang.Text{
		EN: "node 1 starts in term 1, with last index 3, commit index 2 and %s",
		ZH: "節點1啟動：任期1，最後索引3，提交索引2，%s",
	}, n.Status().Config)
	n.settle()
	return n
}

// withLease is an option for start and lead that enables lease-based reads. A lease lasts 15 ticks.
func withLease(c *raft.Config) { c.ReadOnlyOption, c.CheckQuorum = raft.ReadOnlyLeaseBased, true }

// lead returns a leader of term 2 that has committed its empty entry, at index 4.
func lead(t testing.TB, members pb.ConfState, options ...func(*raft.Config)) *node {
	n := start(t, members, options...)
	n.elect()
	n.commit(4)
	return n
}

// settle collects the node's output. It takes and saves the next Ready, unless the previous one is still waiting
// for Advance. In that case it calls EarlyReady.
func (n *node) settle() {
	var rd raft.Ready
	if n.unapplied != nil {
		rd = n.EarlyReady()
	} else if n.HasReady() {
		rd = n.Ready()
		require.NoError(n.T, n.disk.Save(rd))
		n.unapplied = &rd
	}

	for _, s := range rd.ReadStates {
		n.answered = append(n.answered, fmt.Sprintf("%s@%d", s.RequestCtx, s.Index))
	}
	for _, m := range rd.Messages {
		n.record(m)
	}
}

// record notes a message that the node has sent.
func (n *node) record(m pb.Message) {
	n.sent = append(n.sent, m)
	if m.Type == pb.MsgReadIndexResp {
		n.answered = append(n.answered, fmt.Sprintf("%s@%d→%d", m.Entries[0].Data, m.Index, m.To))
	} else if m.Type == pb.MsgHeartbeat && m.To == 2 {
		var round [8]byte
		copy(round[:], m.Context)
		n.rounds = append(n.rounds, binary.BigEndian.Uint64(round[:]))
	}
}

// receive delivers a message and collects the node's output.
func (n *node) receive(m pb.Message) {
	m.To = 1
	expect(n, ruleNoError, lang.Text{EN: "error", ZH: "傳回的錯誤"}, nil, n.Step(m))
	n.settle()
}

// receiveFromAll delivers a copy of m from every other voter.
func (n *node) receiveFromAll(m pb.Message) {
	members := n.Status().Config.Voters
	for m.From = 2; members.Contains(m.From); m.From++ {
		n.receive(m)
	}
}

// follow delivers a heartbeat from node 2, which makes node 2 the known leader and commits index 3.
func (n *node) follow() {
	n.Tell(lang.Text{EN: "leader 2 sends a heartbeat with commit index 3", ZH: "Leader（節點2）發來心跳，提交索引是3"})
	n.receive(pb.Message{Type: pb.MsgHeartbeat, From: 2, Term: 1, Commit: 3})
}

// elect makes the node the leader of term 2. Its empty entry, at index 4, is not committed yet.
func (n *node) elect() {
	n.Tell(lang.Text{EN: "it wins term 2, and appends its empty entry at index 4", ZH: "它在任期2當選，在索引4追加空條目"})
	require.NoError(n.T, n.Campaign())
	n.settle()
	n.receiveFromAll(pb.Message{Type: pb.MsgVoteResp, Term: 2})
}

// propose proposes entries until the log ends at index last.
func (n *node) propose(last uint64) {
	n.Tell(lang.Text{EN: "it appends proposals up to index %d", ZH: "它不斷追加提案，日誌增長到索引%d"}, last)
	for range last - n.lastIndex() {
		require.NoError(n.T, n.Propose([]byte("x")))
	}
	n.settle()
}

func (n *node) lastIndex() uint64 { return n.LogStatus().Last }

// commit has all other voters acknowledge the entries up to index.
func (n *node) commit(index uint64) {
	n.Tell(lang.Text{EN: "all voters acknowledge the entries up to %d", ZH: "所有投票者都確認收到了條目%d及之前的條目"}, index)
	n.receiveFromAll(pb.Message{Type: pb.MsgAppResp, Term: 2, Index: index})
}

// apply calls Advance, so the committed entries of the last Ready count as applied. It does not call
// ApplyConfChange.
func (n *node) apply() {
	rd := *n.unapplied
	applied := n.Status().Applied + uint64(len(rd.CommittedEntries))
	if len(rd.CommittedEntries) > 0 {
		n.Tell(lang.Text{EN: "it has applied the entries up to %d", ZH: "它已套用到索引%d"}, applied)
	}
	n.unapplied = nil
	n.Advance(rd)
	n.settle()
}

// request returns a read request from the given node. If from is raft.None, it comes from the local application.
func request(from uint64, name string) pb.Message {
	return pb.Message{Type: pb.MsgReadIndex, From: from, Entries: []pb.Entry{{Data: []byte(name)}}}
}

// read starts a read on behalf of the local application.
func (n *node) read(name string) {
	n.Tell(lang.Text{EN: "read %s arrives", ZH: "讀請求%s到達"}, name)
	n.receive(request(raft.None, name))
}

// readFrom delivers a read whose From field names the given node.
func (n *node) readFrom(from uint64, name string) {
	n.Tell(lang.Text{EN: "read %s arrives with From %d", ZH: "讀請求%s到達，From是%d"}, name, from)
	n.receive(request(from, name))
}

// ack has each of the given nodes respond to the heartbeat of a round.
func (n *node) ack(round uint64, from ...uint64) {
	for _, id := range from {
		n.Tell(lang.Text{EN: "node %d answers round %d", ZH: "節點%d回應第%d輪心跳"}, id, round)
		context := binary.BigEndian.AppendUint64(nil, round)
		n.receive(pb.Message{Type: pb.MsgHeartbeatResp, From: id, Term: 2, Context: context})
	}
}

// tick advances the node's clock. If leases are enabled or reads are waiting, each tick starts a new round.
func (n *node) tick(ticks int) {
	n.now += ticks
	n.Tell(lang.Text{
		EN: "time passes until tick %d (with a lease or a waiting read, each tick begins a round)",
		ZH: "時間走到第%d個tick（啟用了租約或有讀請求在等待時，每個tick都發起新的一輪）",
	}, n.now)
	for range ticks {
		n.Tick()
	}
	n.settle()
}

// expectAnswered checks the list of all reads that have been answered so far.
func (n *node) expectAnswered(rule string, want ...string) {
	n.T.Helper()
	expect(n, rule, lang.Text{EN: "reads answered so far, as ID@index", ZH: "已得到結果的讀請求（標識@索引）"}, want, n.answered)
}

// expectRounds checks the rounds of all heartbeats that have been sent to node 2 so far.
func (n *node) expectRounds(rule string, want ...uint64) {
	n.T.Helper()
	expect(n, rule, lang.Text{EN: "rounds of the heartbeats so far (0: none)", ZH: "已發出的心跳的輪次（0表示不帶輪次）"},
		want, n.rounds)
}
