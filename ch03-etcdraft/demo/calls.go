package demo

import (
	"errors"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch03-etcdraft/raft"
	pb "insideetcd/ch03-etcdraft/raftpb"
)

var (
	proposing = lang.Text{
		EN: "1. The leader of three nodes gets a proposal, and then S2 responds:",
		ZH: "1. 向三個節點的Leader發起提案，接著S2回覆：",
	}
	reading = lang.Text{
		EN: "2. A read triggers a heartbeat, and S2 responds:",
		ZH: "2. 一次讀取。Leader為此送出心跳，S2回覆：",
	}
	handingOver = lang.Text{
		EN: "3. A proposal arrives during a leadership transfer to S2:",
		ZH: "3. 在Leader轉移給S2的期間發起提案：",
	}
	stopped = lang.Text{
		EN: "4. After Stop:",
		ZH: "4. 呼叫Stop之後：",
	}
)

func playCalls(s lang.Story) error {
	n := leader(config(diskOfThree()))
	defer n.Stop()
	g := goroutinesOf(s, n)
	handleReady := func(name string, sentence lang.Text) {
		rd := <-n.Ready()
		s.Show("Ready: entries %v, committed %v", positions(rd.Entries), positions(rd.CommittedEntries))
		g.finish(name, rd, sentence)
	}

	s.Title(proposing)
	err := n.Propose(background, []byte("a"))
	s.Show("Propose a: %v", err)
	g.proposed("propose", "a", err, isAccepted)
	handleReady("saved", isOnlySaved)

	answer := pb.Message{From: 2, To: 1, Type: pb.MsgAppResp, Term: 2, Index: 3}
	s.Show("Step %s: %v", answer.Type, n.Step(background, answer))
	g.call("step", "Step MsgAppResp", "recvc", isAnswered)
	handleReady("committed", showsCommit)

	s.Title(reading)
	clear(g.Calls)
	s.Show("ReadIndex r1: %v", n.ReadIndex(background, []byte("r1")))
	g.call("read", "ReadIndex r1", "recvc", asksForIndex)
	rd := <-n.Ready()
	round := rd.Messages[0].Context
	g.finish("heartbeats", rd, asksMajority)

	n.receive(pb.Message{From: 2, Type: pb.MsgHeartbeatResp, Term: 2, Context: round})
	g.call("confirmed", "Step MsgHeartbeatResp", "recvc", isConfirmed)

	rd = <-n.Ready()
	s.Show("Ready: read %s at index %d", rd.ReadStates[0].RequestCtx, rd.ReadStates[0].Index)
	g.finish("index", rd, showsIndex)

	s.Title(handingOver)
	clear(g.Calls)
	n.TransferLeadership(background, 1, 2)
	g.call("transfer", "TransferLeadership", "recvc", handsOver)
	err = n.Propose(background, []byte("b"))
	s.Show("Propose b: %v", err)
	g.dropped(err)
	handleReady("no entry", hasNoEntry)

	s.Title(stopped)
	n.Stop()
	g.call("stop", "Stop", "stop", stops)
	late := n.Propose(background, []byte("c"))
	s.Show("Propose c: %v", late)
	g.notTaken("stopped", "c", late, hangsNot)
	return expect(errors.Is(err, raft.ErrProposalDropped), "the caller learns that its proposal was dropped")
}
