package reads

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch03-etcdraft/raft"
	pb "insideetcd/ch03-etcdraft/raftpb"
)

// A follower forwards its own reads, c and d, to the leader. It drops the reads a and b, which arrive before it knows
// a leader, and e and f, which come from other nodes. It makes no difference whether it forwards proposals, or
// whether it is a learner.
func TestAFollowerAsksItsLeader(t *testing.T) {
	learner := pb.ConfState{Voters: []uint64{2, 3}, Learners: []uint64{1}}
	for _, members := range []pb.ConfState{three, learner} {
		n := start(t, members, func(c *raft.Config) { c.DisableProposalForwarding = true })
		n.Tell(lang.Text{EN: "it does not forward proposals", ZH: "它不轉發提案（disableProposalForwarding為true）"})
		n.read("a")
		n.readFrom(1, "b")
		n.follow()
		n.read("c")
		n.readFrom(1, "d")
		n.readFrom(2, "e")
		n.readFrom(3, "f")

		var forwarded []string
		for _, m := range n.sent {
			if m.Type == pb.MsgReadIndex && len(m.Entries) == 1 {
				forwarded = append(forwarded, fmt.Sprintf("%s:%d→%d", m.Entries[0].Data, m.From, m.To))
			}
		}
		what := lang.Text{EN: "forwarded reads, as ID:From→To", ZH: "轉發的讀請求（依次是標識、From和To）"}
		expect(n, ruleForward, what, "[c:1→2 d:1→2]", forwarded)
		// No read has been answered, because the leader has not replied.
		n.expectAnswered(ruleForward)
	}
}

// Several responses arrive before the next Ready. Each is reported with the leader's index, even if it repeats an
// index or an ID, or if the index is beyond this node's log or below its applied index.
func TestAFollowerReportsTheAnswers(t *testing.T) {
	n := start(t, three, func(c *raft.Config) { c.Applied = 2 })
	n.Tell(lang.Text{EN: "it has applied the entries up to 2", ZH: "它已套用到索引2"})
	n.follow()
	for _, response := range []struct {
		name  string
		index uint64
	}{{"a", 2}, {"b", 9}, {"c", 9}, {"a", 1}} {
		n.Tell(lang.Text{EN: "the leader answers %s with index %d", ZH: "收到Leader的回應：%s的索引是%d"},
			response.name, response.index)
		m := request(2, response.name)
		m.Type, m.Term, m.Index = pb.MsgReadIndexResp, 1, response.index
		require.NoError(t, n.Step(m))
	}
	n.settle()
	n.expectAnswered(ruleReport, "a@2", "b@9", "c@9", "a@1")

	n.Tell(lang.Text{
		EN: "node 3, the leader of term 2, answers d with index 4; this is its first message",
		ZH: "節點3是任期2的Leader，它發來的第一個訊息就是回應：d的索引是4",
	})
	m := request(3, "d")
	m.Type, m.Term, m.Index = pb.MsgReadIndexResp, 2, 4
	n.receive(m)
	n.expectAnswered(ruleReport, "a@2", "b@9", "c@9", "a@1", "d@4")
}
