package tracker

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"insideetcd/ch03-etcdraft/quorum"
	pb "insideetcd/ch03-etcdraft/raftpb"
)

// Config is the membership of a cluster. Voters elect the leader and count toward a quorum, while
// learners only receive the log.
//
// Invariants:
//
//	C1. No member is both a voter and a learner.
//	C2. Every member of LearnersNext is an outgoing voter and not an incoming one.
//	C3. If the configuration is not joint, LearnersNext is empty and AutoLeave is false.
type Config struct {
	Voters quorum.JointConfig

	// AutoLeave reports whether raft leaves the joint configuration automatically, rather than
	// waiting for the application to propose leaving it.
	AutoLeave bool

	Learners map[uint64]struct{}

	// LearnersNext holds the voters that are being demoted. They keep voting until the joint
	// configuration ends, and then become learners.
	LearnersNext map[uint64]struct{}
}

// Joint reports whether this is a joint configuration, that is, one with two sets of voters.
func (c Config) Joint() bool { return len(c.Voters[1]) > 0 }

// Clone returns a deep copy of c.
func (c Config) Clone() Config {
	return Config{
		Voters:       quorum.JointConfig{maps.Clone(c.Voters[0]), maps.Clone(c.Voters[1])},
		AutoLeave:    c.AutoLeave,
		Learners:     maps.Clone(c.Learners),
		LearnersNext: maps.Clone(c.LearnersNext),
	}
}

// String lists the members by role, as in "voters=(1 2 3)&&(1 2) learners=(4)".
func (c Config) String() string {
	var b strings.Builder
	fmt.Fprintf(&b, "voters=%s", c.Voters)
	if len(c.Learners) > 0 {
		fmt.Fprintf(&b, " learners=%s", quorum.MajorityConfig(c.Learners))
	}
	if len(c.LearnersNext) > 0 {
		fmt.Fprintf(&b, " learners_next=%s", quorum.MajorityConfig(c.LearnersNext))
	}
	if c.AutoLeave {
		b.WriteString(" autoleave")
	}
	return b.String()
}

// ConfState returns the configuration in the form in which snapshots store it.
func (c Config) ConfState() pb.ConfState {
	return pb.ConfState{
		Voters:         ascending(c.Voters[0]),
		VotersOutgoing: ascending(c.Voters[1]),
		Learners:       ascending(c.Learners),
		LearnersNext:   ascending(c.LearnersNext),
		AutoLeave:      c.AutoLeave,
	}
}

// ascending returns the IDs in set in ascending order, or nil if set is empty.
func ascending(set map[uint64]struct{}) []uint64 {
	if len(set) == 0 {
		return nil
	}
	return slices.Sorted(maps.Keys(set))
}

// A ProgressTracker holds a node's active configuration. A leader also uses it to track the progress of
// each member, and a candidate uses it to count votes.
type ProgressTracker struct {
	Config
	Progress ProgressMap
	Votes    map[uint64]bool // whether each member that has responded granted its vote

	MaxInflight      int    // the limit on unacknowledged messages per member
	MaxInflightBytes uint64 // the limit on their total size, or 0 for no limit

	order []uint64 // the keys of Progress in ascending order, kept up to date by SetMembers
}

// MakeProgressTracker returns a tracker that has no members.
func MakeProgressTracker(maxInflight int, maxInflightBytes uint64) ProgressTracker {
	return ProgressTracker{
		Config:           Config{Voters: quorum.JointConfig{quorum.MajorityConfig{}}},
		Progress:         ProgressMap{},
		Votes:            map[uint64]bool{},
		MaxInflight:      maxInflight,
		MaxInflightBytes: maxInflightBytes,
	}
}

// SetMembers replaces the configuration. The progress map must contain exactly the members of c.
func (p *ProgressTracker) SetMembers(c Config, progress ProgressMap) {
	p.Config = c
	p.Progress = progress
	p.order = progress.ids()
}

// IsSingleton reports whether there is only one voter.
func (p *ProgressTracker) IsSingleton() bool {
	return len(p.Voters[0]) == 1 && len(p.Voters[1]) == 0
}

// AckedIndex implements quorum.AckedIndexer by returning the member's Match.
func (p *ProgressTracker) AckedIndex(id uint64) (quorum.Index, bool) {
	pr, ok := p.Progress[id]
	if !ok {
		return 0, false
	}
	return quorum.Index(pr.Match), true
}

// Committed returns the highest index that a quorum is known to have.
func (p *ProgressTracker) Committed() uint64 { return uint64(p.Voters.CommittedIndex(p)) }

// Visit calls f for each member in order of ID. The fixed order keeps raft deterministic, whereas
// iterating over the map would visit the members in random order.
func (p *ProgressTracker) Visit(f func(id uint64, pr *Progress)) {
	for _, id := range p.order {
		f(id, p.Progress[id])
	}
}

// QuorumActive reports whether the members that have RecentActive set form a quorum.
func (p *ProgressTracker) QuorumActive() bool {
	votes := make(map[uint64]bool, len(p.Progress))
	for id, pr := range p.Progress {
		votes[id] = pr.RecentActive
	}
	return p.Voters.VoteResult(votes) == quorum.VoteWon
}

// VoterNodes returns the IDs of all voters in ascending order, including the outgoing voters of a joint
// configuration.
func (p *ProgressTracker) VoterNodes() []uint64 { return ascending(p.Voters.IDs()) }

// ResetVotes discards the votes of the previous election.
func (p *ProgressTracker) ResetVotes() { p.Votes = map[uint64]bool{} }

// RecordVote records the vote of a member. Only its first response counts.
func (p *ProgressTracker) RecordVote(id uint64, granted bool) {
	if _, answered := p.Votes[id]; !answered {
		p.Votes[id] = granted
	}
}

// TallyVotes counts the votes for and against, and returns the state of the election. It ignores votes
// from nodes that are not voters.
func (p *ProgressTracker) TallyVotes() (granted, rejected int, result quorum.VoteResult) {
	for id, vote := range p.Votes {
		switch {
		case !p.Voters.Contains(id):
		case vote:
			granted++
		default:
			rejected++
		}
	}
	return granted, rejected, p.Voters.VoteResult(p.Votes)
}

// ids returns the members in ascending order.
func (m ProgressMap) ids() []uint64 { return slices.Sorted(maps.Keys(m)) }
