package demo

import (
	"cmp"
	"math"

	"insideetcd/ch01-intro/support/play"
	"insideetcd/ch03-etcdraft/raft"
	pb "insideetcd/ch03-etcdraft/raftpb"
)

// A memberLog is one row of the view "repair". Match and Sent come from the leader's records.
type memberLog struct {
	Name    string     `json:"name"`
	Entries []logEntry `json:"entries"`
	Commit  uint64     `json:"commit"`
	Match   uint64     `json:"match"`
	Sent    uint64     `json:"sent"`
}

type logEntry struct {
	Index uint64 `json:"index"`
	Term  uint64 `json:"term"`
	Text  string `json:"text"`
}

// drawLogs adds a frame that shows the logs of all members. The first member must be the leader.
func (w *world) drawLogs(name string, all []*raftMember, leader raft.Status) {
	var logs []memberLog
	for _, m := range all {
		pr := leader.Progress[uint64(m.id)]
		l := memberLog{Name: m.id.String(), Commit: m.node.Status().Commit, Match: pr.Match, Sent: pr.Next - 1}

		last := play.Get(m.storage.LastIndex())
		for _, e := range play.Get(m.storage.Entries(1, last+1, math.MaxUint64)) {
			text := "conf"
			if e.Type == pb.EntryNormal {
				text = cmp.Or(string(e.Data), "–")
			}
			l.Entries = append(l.Entries, logEntry{e.Index, e.Term, text})
		}
		logs = append(logs, l)
	}
	w.addFrame(name, frame{View: "repair", Details: logs})
}

// A sample is the state of a member at one tick, for the view "stall".
type sample struct {
	Role       string `json:"role"`
	Term       uint64 `json:"term"`
	Heartbeats int32  `json:"heartbeats"`
}

// roles holds the names of the raft.StateTypes.
var roles = []string{"follower", "candidate", "leader", "pre-candidate"}

func (m *raftMember) sample() sample {
	s := m.node.Status()
	if s.ID == 0 { // the node has stopped
		return sample{Role: "down"}
	}
	return sample{roles[s.RaftState], s.Term, m.heartbeats.Load()}
}
