package demo

import (
	"errors"
	"fmt"
	"sync/atomic"

	"insideetcd/ch01-intro/hop"
	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch01-intro/support/play"
	"insideetcd/ch03-etcdraft/demo/sequence"
	"insideetcd/ch03-etcdraft/raft"
	"insideetcd/ch03-etcdraft/raftexample"
	pb "insideetcd/ch03-etcdraft/raftpb"
)

var twoPuts = lang.Text{
	EN: "A cluster of one member. Put x=1 succeeds; during Put x=2 the disk fails:",
	ZH: "只有一個節點的叢集。Put x=1成功；Put x=2的時候磁碟故障：",
}

// A shownLog is a Log that prints what it saves and can be made to fail. It also prints when each proposal is
// appended, applied and acknowledged, so the output shows the order of all these events.
type shownLog struct {
	raftexample.Log
	*sequence.Diagram
	story    lang.Story
	shown    atomic.Bool // whether to print
	broken   atomic.Bool // whether saving entries fails
	answers  int         // the number of puts that have been acknowledged
	proposed uint64      // the index of the most recent put
}

func (l *shownLog) Save(state pb.HardState, entries []pb.Entry) error {
	saving := sequence.Call{From: raftNode, To: theDisk, Ask: fmt.Sprint("Save ", positions(entries))}
	if l.broken.Load() && len(entries) > 0 {
		saving.Lost = "ask"
		l.Draw("disk fails", saving, failsToSave)
		return errors.New("disk failure")
	}

	err := l.Log.Save(state, entries)
	if l.shown.Load() && len(entries) > 0 {
		l.story.Show("saved: entries %v, %s", positions(entries), raft.DescribeHardState(state))
		l.Draw("saved", saving, isSavedFirst)
	}
	return err
}

// step is the member's tracing hook. It prints a line when a put is appended, applied or acknowledged.
func (l *shownLog) step(step hop.Step, of hop.IDs) {
	switch {
	case !l.shown.Load():
		return
	case step == hop.Appended:
		l.story.Show("proposed: entry %d/t%d", of.Index, of.Term)
	case step == hop.Applied:
		l.story.Show("applied: entry %d/t%d", of.Index, of.Term)
	case step == hop.Answered:
		l.answers++
		l.story.Show("answered: put %d is done", l.answers)
	}
	l.drawStep(step, of)
}

func playRaftNode(s lang.Story) error {
	disk := &shownLog{Log: raftexample.NewMemoryLog(), story: s}
	disk.Diagram = sequence.New(s, exampleHint, disk.rows, clients, raftNode, theStore, theDisk)
	c := startCluster(raftexample.Config{Log: disk, Hop: disk.step})
	member := c.elect()
	finishReady := func() {
		// Get returns while a Ready is still being handled; statusOf waits until that Ready is done.
		play.Get(member.Get(background, "x"))
		statusOf(member)
	}

	s.Title(twoPuts)
	finishReady()
	disk.shown.Store(true)
	play.Get(member.Put(background, "x", "1"))
	finishReady()
	disk.broken.Store(true)
	_, _ = member.Put(background, "x", "2") // an unexpected success is printed by disk.step
	<-member.Done()
	s.Show("stopped: %v", member.Err())
	c.stop()

	c = startCluster(raftexample.Config{Log: disk.Log})
	defer c.stop()
	x := play.Get(c.elect().Get(background, "x")).Value
	s.Show("restarted: x=%s", x)
	statusOf(c.members[1]) // wait until the member is idle, so that its log can be drawn

	survived := x == fmt.Sprint(disk.answers)
	call := sequence.Call{From: clients, To: raftNode, Ask: "Start; Get\u00a0x", Reply: "x=" + x, Wrong: !survived}
	disk.Draw("restarted", call, replaysLog.With(x))
	return expect(survived, "the last acknowledged write survives a restart")
}
