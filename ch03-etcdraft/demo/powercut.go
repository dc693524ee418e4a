package demo

import (
	"errors"
	"fmt"
	"sync/atomic"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch03-etcdraft/demo/sequence"
	"insideetcd/ch03-etcdraft/raftexample"
	pb "insideetcd/ch03-etcdraft/raftpb"
)

var snapshotArrives = lang.Text{
	EN: "A node with 1 entry receives a snapshot at index 100. The power fails after the first write:",
	ZH: "節點只有1個條目，收到索引100的快照。第一次寫入之後就斷電：",
}

// A lastWriteLog is a Log that simulates a power failure. Once its failing field is set, one more write
// succeeds, and all later writes fail.
type lastWriteLog struct {
	raftexample.Log
	*sequence.Diagram
	story        lang.Story
	failing, off atomic.Bool
}

func (l *lastWriteLog) write(what string, index uint64, save func() error) error {
	if l.off.Load() {
		return errors.New("power failure")
	}
	if l.failing.Load() {
		l.story.Show("saved: %s %d", what, index)
		l.off.Store(true)
		call := sequence.Call{From: raftNode, To: theDisk, Ask: fmt.Sprint(what, " ", index)}
		defer l.Draw("first write", call, writesFirst)
	}
	return save()
}

func (l *lastWriteLog) Save(state pb.HardState, entries []pb.Entry) error {
	return l.write("HardState with commit", state.Commit, func() error { return l.Log.Save(state, entries) })
}

func (l *lastWriteLog) SaveSnapshot(snapshot pb.Snapshot) error {
	return l.write("snapshot at", snapshot.Metadata.Index, func() error { return l.Log.SaveSnapshot(snapshot) })
}

func playPowerCut(s lang.Story) error {
	disk := &lastWriteLog{Log: raftexample.NewMemoryLog(), story: s}
	disk.Diagram = sequence.New(s, exampleHint, disk.rows, aLeader, raftNode, theDisk)
	c := startCluster(raftexample.Config{Log: disk})
	statusOf(c.members[1]) // wait until the first Ready has been handled

	s.Title(snapshotArrives)
	disk.failing.Store(true)
	at := pb.SnapshotMetadata{Index: 100, Term: 2, ConfState: pb.ConfState{Voters: []uint64{1, 2}}}
	m := pb.Message{From: 2, To: 1, Type: pb.MsgSnap, Term: 2, Snapshot: pb.Snapshot{Metadata: at, Data: []byte("{}")}}
	call := sequence.Call{From: aLeader, To: raftNode, Ask: fmt.Sprint(m.Type, " ", at.Index)}
	disk.Draw("snapshot", call, getsSnapshot)
	_ = c.members[1].Process(background, m) // may fail, because the member is about to stop
	<-c.members[1].Done()
	c.stop()
	disk.drawPowerCut()

	c = startCluster(raftexample.Config{Log: disk.Log})
	defer c.stop()
	commit := statusOf(c.members[1]).Commit
	s.Show("restarted: commit %d", commit)
	return expect(commit == 1, "a snapshot without its HardState is not used")
}
