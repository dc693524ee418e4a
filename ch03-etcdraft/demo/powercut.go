package demo

import (
	"errors"
	"fmt"
	"sync/atomic"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch01-intro/support/scene"
	"insideetcd/ch03-etcdraft/demo/sequence"
	"insideetcd/ch03-etcdraft/raftexample"
	pb "insideetcd/ch03-etcdraft/raftpb"
)

var snapshotArrives = lang.Text{
	EN: "A node has 1 entry, and gets a snapshot at 100. The power fails after the first write:",
	ZH: "節點只有1個條目，收到索引100的快照。第一次寫入之後就斷電：",
}

// lastWriteLog is a Log that, once it is failing, completes one more write.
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
		defer l.Draw("first write", sequence.Call{From: raftNode, To: theDisk, Ask: fmt.Sprint(what, " ", index)}, writesFirst)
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
	scene.Get(c.members[1].Status(background)) // is answered after the first Ready

	s.Scene(snapshotArrives)
	disk.failing.Store(true)
	at := pb.SnapshotMetadata{Index: 100, Term: 2, ConfState: pb.ConfState{Voters: []uint64{1, 2}}}
	m := pb.Message{From: 2, To: 1, Type: pb.MsgSnap, Term: 2, Snapshot: pb.Snapshot{Metadata: at, Data: []byte("{}")}}
	disk.Draw("snapshot", sequence.Call{From: aLeader, To: raftNode, Ask: fmt.Sprint(m.Type, " ", at.Index)}, getsSnapshot)
	_ = c.members[1].Process(background, m) // the error is that the member has stopped
	<-c.members[1].Done()
	c.stop()
	disk.drawPowerCut()

	c = startCluster(raftexample.Config{Log: disk.Log})
	defer c.stop()
	commit := scene.Get(c.members[1].Status(background)).Commit
	s.Show("restarted: commit %d", commit)
	return expect(commit == 1, "a snapshot without its HardState is not used")
}
