package reads

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"insideetcd/ch01-intro/support/lang"
	pb "insideetcd/ch03-etcdraft/raftpb"
)

// A follower forwards its own reads, b and c, to the leader. It drops read a, which arrives before it knows a
// leader, and read d, which comes from another node.
func TestAFollowerAsksItsLeader(t *testing.T) {
	n := start(t, three)
	n.read("a")
	n.follow()
	n.read("b")
	n.Tell(lang.Text{EN: "read c arrives with From 1, and read d with From 3", ZH: "讀請求c（From是1）和d（From是3）到達"})
	n.receive(request(1, "c"))
	n.receive(request(3, "d"))

	var forwarded []string
	for _, m := range n.sent {
		if m.Type == pb.MsgReadIndex && len(m.Entries) == 1 {
			forwarded = append(forwarded, fmt.Sprintf("%s→%d", m.Entries[0].Data, m.To))
		}
	}
	expect(n, ruleForward, lang.Text{EN: "forwarded reads, as ID→node", ZH: "轉發的讀請求（標識→節點）"}, "[b→2 c→2]", forwarded)
	// No read has been answered, because the leader has not replied.
	n.expectAnswered(ruleForward)
}

func TestAFollowerReportsTheAnswers(t *testing.T) {
	n := start(t, three)
	n.follow()
	n.Tell(lang.Text{
		EN: "before the next Ready, the leader answers a with index 2 and b with index 9",
		ZH: "下一個Ready之前，收到Leader的兩個回應：a的索引是2，b的索引是9",
	})

	m := pb.Message{Type: pb.MsgReadIndexResp, From: 2, To: 1, Term: 1, Index: 2, Entries: request(1, "a").Entries}
	require.NoError(t, n.Step(m))
	m.Index, m.Entries = 9, request(1, "b").Entries
	require.NoError(t, n.Step(m))
	n.settle()
	n.expectAnswered(ruleReport, "a@2", "b@9")
}
