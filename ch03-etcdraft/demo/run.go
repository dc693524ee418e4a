package demo

import (
	"context"
	"errors"
	"time"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch03-etcdraft/raft"
)

var (
	noLeader = lang.Text{
		EN: "1. No leader is known. A caller proposes, and waits for 20 ms:",
		ZH: "1. 還不知道Leader是誰。呼叫者發起提案，最多等20毫秒：",
	}
	offered = lang.Text{
		EN: "2. The node campaigns. Before the application takes the Ready, a caller asks for the status:",
		ZH: "2. 節點參選。應用程式取走Ready之前，有人先查詢狀態：",
	}
	whileWriting = lang.Text{
		EN: "3. While a leader writes entry 3, two more proposals arrive:",
		ZH: "3. Leader還在寫入條目3，又來了兩個提案：",
	}
)

// shortTimeout is how long the demo waits to show that a call is blocked.
const shortTimeout = 20 * time.Millisecond

func playRun(s lang.Story) error {
	s.Title(noLeader)
	n := restart(config(diskOfThree()))
	defer n.Stop()
	ctx, cancel := context.WithTimeout(background, shortTimeout)
	defer cancel()
	g := goroutinesOf(s, n)
	err := n.Propose(ctx, []byte("a"))
	s.Show("Propose: %v", err)
	g.notTaken("no leader", "a", err, waitsForLeader)

	s.Title(offered)
	must(n.Campaign(background))
	g.Fate = "offered"
	g.call("campaign", "Campaign", "recvc", campaigns)
	role := n.Status().RaftState
	s.Show("Status: %s", role)
	g.Fate = "discarded"
	g.call("status", "Status", "status", statusWins)

	rd := <-n.Ready()
	s.Show("Ready: %d vote requests", len(rd.Messages))
	g.votesTaken(rd)
	if err := expect(len(rd.Messages) == 2, "a candidate asks the other nodes"); err != nil {
		return err
	}

	s.Title(whileWriting)
	return proposeWhileWriting(s)
}

func proposeWhileWriting(s lang.Story) error {
	n := leader(config(diskOfThree()))
	defer n.Stop()
	g := goroutinesOf(s, n)

	must(n.Propose(background, []byte("a")))
	g.proposed("propose a", "a", nil, isAccepted)
	rd := <-n.Ready()
	s.Show("Ready: entries %v", positions(rd.Entries))
	g.taken("ready", rd, beginsToWrite)

	for _, word := range []string{"b", "c"} {
		err := n.Propose(background, []byte(word))
		s.Show("Propose %s: %v", word, err)
		g.proposed("propose "+word, word, err, takesMore.With(word))
	}

	select {
	case <-n.Ready():
		return errors.New("a second Ready before Advance")
	case <-time.After(shortTimeout):
		s.Show("no Ready before Advance")
	}

	early := <-n.EarlyReady()
	for _, m := range early.Messages {
		s.Show("EarlyReady: %s", raft.DescribeMessage(m))
	}
	g.Early = contents(early)
	g.draw("early", "earlyReadyc", sendsEarly)

	n.finish(rd)
	g.Ready = nil
	g.draw("advance", "advancec", advances)
	rd = <-n.Ready()
	s.Show("Ready after Advance: entries %v", positions(rd.Entries))
	g.taken("batch", rd, isBatched)
	return nil
}
