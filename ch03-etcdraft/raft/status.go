package raft

import (
	"encoding/json"
	"strconv"

	pb "insideetcd/ch03-etcdraft/raftpb"
	"insideetcd/ch03-etcdraft/tracker"
)

// BasicStatus is the state of a node at one moment.
type BasicStatus struct {
	ID uint64

	pb.HardState
	SoftState

	Applied        uint64
	LeadTransferee uint64 // the target of a leadership transfer in progress, or None
}

// Status extends BasicStatus with the active configuration and the progress of each member. The
// Progress field is set only on the leader.
type Status struct {
	BasicStatus
	Config   tracker.Config
	Progress map[uint64]tracker.Progress

	// Unless the node is the leader, it starts an election when ElectionElapsed reaches ElectionTimeout.
	// Both are in ticks. These fields are used for drawing the timer, and do not exist in etcd.
	ElectionElapsed, ElectionTimeout int
}

func (r *raft) basicStatus() BasicStatus {
	return BasicStatus{
		ID:             r.id,
		HardState:      r.hardState(),
		SoftState:      r.softState(),
		Applied:        r.raftLog.applied,
		LeadTransferee: r.leadTransferee,
	}
}

func (r *raft) getStatus() Status {
	s := Status{BasicStatus: r.basicStatus(), Config: r.prs.Config.Clone()}
	s.ElectionElapsed, s.ElectionTimeout = r.electionElapsed, r.currentTimeout()
	if r.state == StateLeader {
		s.Progress = make(map[uint64]tracker.Progress, len(r.prs.Progress))
		r.prs.Visit(func(id uint64, pr *tracker.Progress) {
			own := *pr
			own.Inflights = pr.Inflights.Clone()
			s.Progress[id] = own
		})
	}
	return s
}

// LogStatus describes the extent of a node's log, including the entries that are not saved yet. This
// type is used by the demos' drawings and by invariant checkers, and does not exist in etcd.
type LogStatus struct {
	First, Last uint64 // the indexes of the first and last entries
	LastTerm    uint64 // the term of entry Last
	BaseTerm    uint64 // the term of entry First-1
	Unstable    uint64 // the index of the first unsaved entry, or Last+1 if there is none
}

// LogStatus returns the current extent of the node's log.
func (rn *RawNode) LogStatus() LogStatus {
	l := rn.raft.raftLog
	first := l.firstIndex()
	base, _ := l.term(first - 1) // 0 if nothing has been compacted
	return LogStatus{
		First:    first,
		Last:     l.lastIndex(),
		LastTerm: l.lastTerm(),
		BaseTerm: base,
		Unstable: l.unstable.offset,
	}
}

// EntryAt returns the entry at index, whether or not it has been saved. It returns false if the log
// does not contain that index.
func (rn *RawNode) EntryAt(index uint64) (pb.Entry, bool) {
	l := rn.raft.raftLog
	if index < l.firstIndex() || index > l.lastIndex() {
		return pb.Entry{}, false
	}
	ents, err := l.slice(index, index+1, noLimit)
	if err != nil || len(ents) != 1 {
		return pb.Entry{}, false
	}
	return ents[0], true
}

// MarshalJSON encodes the status in the same format as etcd, with IDs in hexadecimal.
func (s Status) MarshalJSON() ([]byte, error) {
	type progress struct {
		Match uint64 `json:"match"`
		Next  uint64 `json:"next"`
		State string `json:"state"`
	}
	members := make(map[string]progress, len(s.Progress))
	for id, pr := range s.Progress {
		members[hex(id)] = progress{Match: pr.Match, Next: pr.Next, State: pr.State.String()}
	}

	return json.Marshal(struct {
		ID             string              `json:"id"`
		Term           uint64              `json:"term"`
		Vote           string              `json:"vote"`
		Commit         uint64              `json:"commit"`
		Lead           string              `json:"lead"`
		RaftState      StateType           `json:"raftState"`
		Applied        uint64              `json:"applied"`
		Progress       map[string]progress `json:"progress"`
		LeadTransferee string              `json:"leadtransferee"`
	}{
		ID:             hex(s.ID),
		Term:           s.Term,
		Vote:           hex(s.Vote),
		Commit:         s.Commit,
		Lead:           hex(s.Lead),
		RaftState:      s.RaftState,
		Applied:        s.Applied,
		Progress:       members,
		LeadTransferee: hex(s.LeadTransferee),
	})
}

// String returns the status as JSON.
func (s Status) String() string {
	b, err := s.MarshalJSON()
	if err != nil {
		return "raft status: " + err.Error()
	}
	return string(b)
}

func hex(id uint64) string { return strconv.FormatUint(id, 16) }
