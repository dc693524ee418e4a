package main

import (
	"fmt"

	"insideetcd/ch01-intro/ids"
	pb "insideetcd/ch03-etcdraft/raftpb"
)

// term is the term of the leader in all scenes.
const term = 3

var (
	vote      = pb.Message{Type: pb.MsgVote, Term: term}
	heartbeat = pb.Message{Type: pb.MsgHeartbeat, Term: term}
)

// appendOf returns an append of one entry. This entry and the one before it are of the leader's term.
func appendOf(index uint64) pb.Message { return appendAfter(index-1, term, term) }

// appendAfter returns an append of the entry that follows the one at prevIndex.
func appendAfter(prevIndex, prevTerm, entryTerm uint64) pb.Message {
	return pb.Message{
		Type: pb.MsgApp, Term: term, Index: prevIndex, LogTerm: prevTerm,
		Entries: []pb.Entry{{Index: prevIndex + 1, Term: entryTerm}},
	}
}

func snapshotAt(index uint64) pb.Message {
	m := pb.Message{Type: pb.MsgSnap, Term: term}
	m.Snapshot.Metadata.Index = index
	return m
}

func addressed(from, to ids.ID, m pb.Message) pb.Message {
	m.From, m.To = uint64(from), uint64(to)
	return m
}

// describe writes an entry as chapter 2 does: 11/t3 has index 11 and term 3.
func describe(m pb.Message) string {
	switch m.Type {
	case pb.MsgApp:
		return fmt.Sprintf("MsgApp prev %d/t%d entry %d/t%d", m.Index, m.LogTerm, m.Entries[0].Index, m.Entries[0].Term)
	case pb.MsgSnap:
		return fmt.Sprintf("MsgSnap index %d", m.Snapshot.Metadata.Index)
	}
	return m.Type.String()
}
