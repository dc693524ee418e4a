package demo

import (
	"fmt"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch03-etcdraft/demo/script"
	"insideetcd/ch03-etcdraft/raft"
	pb "insideetcd/ch03-etcdraft/raftpb"
)

var (
	leaderReady = lang.Text{
		EN: "1. A leader gets a proposal. Its Ready asks for this work:",
		ZH: "1. Leader收到提案。它的Ready交代了這些事：",
	}
	voterReady = lang.Text{
		EN: "2. S2 asks S3 for its vote, and the power fails. Then S1 asks:",
		ZH: "2. S2請S3投票，S3卻斷電了。接著S1也來請求：",
	}
)

func playReady(s lang.Story) error {
	s.Drawing("ruler", script.RulerWords)
	s.Title(leaderReady)
	leaderSends(s)

	s.Title(voterReady)
	disk := diskOfThree()
	votes := askForVote(s, disk, 2, true, nil)
	votes = askForVote(s, disk, 1, false, votes)
	return expect(len(votes) == 1, "one vote in a term")
}

func leaderSends(s lang.Story) {
	n := leader(config(diskOfThree()))
	defer n.Stop()

	// Tell the planner what it would have learned from the earlier Readies.
	var planner raft.Planner
	status := n.Status()
	planner.Plan(raft.Ready{SoftState: &status.SoftState, HardState: status.HardState})

	must(n.Propose(background, []byte("a")))
	rd := showReady(s, <-n.Ready())
	drawCommit(s, n, &planner, rd, planner.Plan(rd))
}

// askForVote starts node 3 from disk, and passes it a vote request from candidate. If powerFails is set, the node
// stops before it saves the resulting Ready. askForVote returns votes, with candidate appended if the node has
// sent its vote.
func askForVote(s lang.Story, disk *raft.MemoryStorage, candidate uint64, powerFails bool, votes []uint64) []uint64 {
	send := func(messages []pb.Message) {
		for _, m := range messages {
			if !m.Reject {
				s.Show("S3 sends its vote to S%d", m.To)
				votes = append(votes, m.To)
			}
		}
	}

	c := config(disk)
	c.ID = 3
	n := restart(c)
	defer n.Stop()
	n.receive(pb.Message{From: candidate, To: 3, Type: pb.MsgVote, Term: 2, LogTerm: 1, Index: 1})
	rd := <-n.Ready()
	plan := new(raft.Planner).Plan(rd)
	parts := script.PlannedParts(rd, plan)

	send(plan.SendNow)
	drawVote(s, fmt.Sprint("asked by ", candidate), n.handling(rd, parts, 1), votes, votesInMemory.With(candidate))
	if powerFails {
		drawPowerCut(s, disk, votes)
		s.Show("S3 loses power before it has saved its vote for S%d", candidate)
		return votes
	}

	must(disk.Save(rd))
	s.Show("S3 saves its vote for S%d", candidate)
	drawVote(s, "vote saved", n.handling(rd, parts, 2), votes, savesVote.With(candidate))
	send(plan.SendAfterSave)
	drawVote(s, "vote sent", n.handling(rd, parts, 3), votes, sendsVote)
	return votes
}
