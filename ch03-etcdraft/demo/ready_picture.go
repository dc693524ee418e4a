package demo

import (
	"slices"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch03-etcdraft/demo/script"
	"insideetcd/ch03-etcdraft/raft"
	pb "insideetcd/ch03-etcdraft/raftpb"
)

// rulerOf returns a frame that shows the entries and the HardState on disk.
func rulerOf(disk *raft.MemoryStorage) script.Ruler {
	r := script.RulerOf(disk)
	saved, _, err := disk.InitialState()
	must(err)
	r.Snapshot = 0
	r.Saved = raft.DescribeHardState(saved)
	return r
}

// handling returns a frame that shows the node partway through handling rd. The parts argument lists the steps
// involved, and done says how many of them are complete. A Node does not expose its unstable entries, so the
// frame shows rd.Entries in their place.
func (n node) handling(rd raft.Ready, parts []script.Part, done int) script.Ruler {
	status := n.Status()
	r := rulerOf(n.disk).Running(status.BasicStatus)
	r.HardState = raft.DescribeHardState(status.HardState)
	r.Ready = parts
	r.MustSync = rd.MustSync
	r.Done = done
	r.Unstable = script.Boxes(rd.Entries)
	return r
}

// drawCommit draws the leader's handling of rd. The drawing goes further than the demo's printed output, and
// ends with the Ready in which the proposed entry is committed.
func drawCommit(s lang.Story, n node, planner *raft.Planner, rd raft.Ready, plan raft.Plan) {
	parts := script.PlannedParts(rd, plan)
	s.Draw("leader ready", n.handling(rd, parts, 0), isProposed)
	s.Draw("leader sends", n.handling(rd, parts, 1), sendsAtOnce)
	must(n.disk.Save(rd))
	s.Draw("leader saves", n.handling(rd, parts, 2), savesMeanwhile)

	n.Advance()
	n.receive(pb.Message{From: 2, Type: pb.MsgAppResp, Term: 2, Index: 3})
	rd = <-n.Ready()
	s.Draw("committed", n.handling(rd, script.PlannedParts(rd, planner.Plan(rd)), 0), comesAgain)
}

// drawVote draws a voter that has sent its vote to the nodes in votes. It marks the frame as a violation if
// the node has voted twice, or has sent a vote that it has not saved.
func drawVote(s lang.Story, name string, r script.Ruler, votes []uint64, sentence lang.Text) {
	r.Votes = map[string]bool{"S1": slices.Contains(votes, 1), "S2": slices.Contains(votes, 2)}
	switch {
	case len(votes) > 1:
		r.Broken, sentence = "now", votesTwice
	case len(votes) == 1 && r.Node != "" && r.HardState != r.Saved:
		r.Broken, sentence = "now", votesUnsaved
	}
	s.Draw(name, r, sentence)
}

func drawPowerCut(s lang.Story, disk *raft.MemoryStorage, votes []uint64) {
	sentence := forgetsVote
	if len(votes) > 0 {
		sentence = forgetsSent
	}
	drawVote(s, "power cut", rulerOf(disk), votes, sentence)
}

var (
	isProposed = lang.Text{
		EN: "The leader's Ready holds entry 3 to save, and a message that carries it.",
		ZH: "Leader的Ready裡有待保存的條目3，以及帶著它的訊息。",
	}
	sendsAtOnce = lang.Text{
		EN: "The message promises nothing, so it is sent before the save.",
		ZH: "這則訊息不是承諾，所以保存之前就送出。",
	}
	savesMeanwhile = lang.Text{
		EN: "The leader and its follower write entry 3 in parallel.",
		ZH: "Leader和Follower同時寫入條目3。",
	}
	comesAgain = lang.Text{
		EN: "S2 has acknowledged entry 3. The entry appears again, this time to be applied.",
		ZH: "S2確認了條目3。它再次出現，這次是等待套用。",
	}
	votesInMemory = lang.Text{
		EN: "The vote for S%d is only in memory, so the response waits.",
		ZH: "投給S%d的票只在記憶體中，所以回覆要等。",
	}
	forgetsVote = lang.Text{
		EN: "The power fails. The vote is forgotten, but nobody has received it.",
		ZH: "斷電了。這一票被忘記，也沒有人聽說過它。",
	}
	forgetsSent = lang.Text{
		EN: "The power fails. The vote is forgotten, but S2 has already received it.",
		ZH: "斷電了。這一票被忘記，S2卻已經拿到。",
	}
	savesVote    = lang.Text{EN: "The vote for S%d is saved.", ZH: "投給S%d的票已經保存。"}
	sendsVote    = lang.Text{EN: "Only now is the vote sent. No crash can undo it.", ZH: "現在才送出這一票，當機也不會忘記它。"}
	votesUnsaved = lang.Text{EN: "The vote has been sent, but not saved.", ZH: "這一票已經送出，卻還沒有保存。"}
	votesTwice   = lang.Text{
		EN: "S1 and S2 have both received this node's vote in term 2.",
		ZH: "S1和S2都拿到了這個節點在任期2的票。",
	}
)
