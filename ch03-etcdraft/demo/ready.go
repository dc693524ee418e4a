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
		EN: "1. A leader gets a proposal. Here is its Ready, and when the message may be sent:",
		ZH: "1. Leader收到提案。以下是它的Ready，以及訊息何時可以送出：",
	}
	voterReady = lang.Text{
		EN: "2. S2 asks a follower for its vote, and the power fails. Then S3 asks:",
		ZH: "2. S2請Follower投票，Follower卻斷電了。接著S3也來請求：",
	}
)

func playReady(s lang.Story) error {
	s.Drawing("ruler", script.RulerWords)
	s.Scene(leaderReady)
	leaderSends(s)

	s.Scene(voterReady)
	disk := diskOfThree()
	votes := askForVote(s, disk, 2, true, nil)
	votes = askForVote(s, disk, 3, false, votes)
	s.Show("nodes that have its vote of term 2: %v", votes)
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
	plan := planner.Plan(rd)
	showMessages(s, "SendNow", plan.SendNow)
	showMessages(s, "SendAfterSave", plan.SendAfterSave)
	drawCommit(s, n, &planner, rd, plan)
}

// askForVote starts a node from disk, and passes it a vote request from candidate. If powerFails is set, the node
// stops before it saves the resulting Ready. askForVote returns votes, with candidate appended if the node has
// sent its vote.
func askForVote(s lang.Story, disk *raft.MemoryStorage, candidate uint64, powerFails bool, votes []uint64) []uint64 {
	send := func(when string, messages []pb.Message) {
		showMessages(s, when, messages)
		for _, m := range messages {
			if !m.Reject {
				votes = append(votes, m.To)
			}
		}
	}

	n := restart(config(disk))
	defer n.Stop()
	n.receive(pb.Message{From: candidate, Type: pb.MsgVote, Term: 2, LogTerm: 1, Index: 1})
	rd := <-n.Ready()
	plan := new(raft.Planner).Plan(rd)
	parts := script.PlannedParts(rd, plan)

	send("SendNow", plan.SendNow)
	drawVote(s, fmt.Sprint("asked by ", candidate), n.handling(rd, parts, 1), votes, votesInMemory.With(candidate))
	if powerFails {
		drawPowerCut(s, disk, votes)
		s.Show("not saved: %s", raft.DescribeHardState(rd.HardState))
		return votes
	}

	must(disk.Save(rd))
	s.Show("saved: %s", raft.DescribeHardState(rd.HardState))
	drawVote(s, "vote saved", n.handling(rd, parts, 2), votes, savesVote.With(candidate))
	send("SendAfterSave", plan.SendAfterSave)
	drawVote(s, "vote sent", n.handling(rd, parts, 3), votes, sendsVote)
	return votes
}
