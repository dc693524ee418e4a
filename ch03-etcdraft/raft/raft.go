package raft

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"

	"insideetcd/ch01-intro/hop"
	"insideetcd/ch03-etcdraft/confchange"
	pb "insideetcd/ch03-etcdraft/raftpb"
	"insideetcd/ch03-etcdraft/tracker"
)

// StateType is the role of a node (Raft §5.1).
type StateType uint64

const (
	StateFollower StateType = iota
	StateCandidate
	StateLeader
	StatePreCandidate
	numStates
)

var stateNames = [numStates]string{"StateFollower", "StateCandidate", "StateLeader", "StatePreCandidate"}

// String returns the constant's name.
func (st StateType) String() string {
	if st < numStates {
		return stateNames[st]
	}
	return fmt.Sprintf("StateType(%d)", uint64(st))
}

// MarshalJSON writes the constant's name as a JSON string.
func (st StateType) MarshalJSON() ([]byte, error) { return json.Marshal(st.String()) }

// raft is the algorithm. Messages are passed to Step; the results wait in readStates, msgs and
// raftLog until RawNode makes a Ready of them. See book §3.1.5; field names follow the book and
// Raft figure 2.
//
// Invariants, checked after every step:
//
//	I1. applied ≤ committed ≤ last index (invariant 1 of raftLog).
//	I2. Term, committed and applied never go back.
//	I3. within one term, a vote once given is never changed or taken back (Raft §5.2).
//	I4. a node is in state leader exactly if its lead is its own ID.
//	I5. an entry is appended with the current term, so terms never decrease along the log, and only
//	    an entry of the current term is committed by counting acknowledgements (Raft §5.4.2).
//	I6. the index of the last configuration change is at most the last index.
//	I7. the commit index of a candidate does not change. So its votes are counted among the members
//	    that were in force when it began, after all changes that it knew of were applied (regression
//	    R4).
type raft struct {
	id uint64

	Term uint64
	Vote uint64

	raftLog *raftLog

	// prs is the configuration in force and, at the leader, what it knows of each member. A change
	// is in force once it is applied, not once it is appended (etcd differs here from Raft thesis
	// §4.1). That is safe because at most one may be unapplied, and because no node campaigns with
	// a committed one that it has not applied (regression R4).
	prs        tracker.ProgressTracker
	maxMsgSize uint64 // bytes of entries in one append message

	state          StateType
	lead           uint64
	leadTransferee uint64 // at the leader: the node that is to take over, usually None

	// Messages for the next Ready. While the disk is writing, those that have to wait for it are in
	// msgsAfterAppend.
	msgs            []pb.Message
	msgsAfterAppend []pb.Message
	writing         bool
	readStates      []ReadState

	readOnly readOnly

	// waitingSnap is a snapshot that arrived while entries before it were being applied.
	waitingSnap *pb.Message

	// pendingConfIndex: a change of configuration may be appended only once
	// everything up to this index is applied. That keeps at most one in flight.
	pendingConfIndex uint64
	// announced is the commit index that this leader sent to its followers last.
	announced uint64
	// written is the index that a majority had written when this leader last checked its quorum.
	written uint64

	// uncommittedSize is the payload, in bytes, that this leader has accepted and not yet handed
	// out as committed.
	uncommittedSize    uint64
	maxUncommittedSize uint64

	electionElapsed           int // ticks since the last reset; at a leader, since it last checked its quorum
	heartbeatElapsed          int
	heartbeatTimeout          int
	electionTimeout           int
	randomizedElectionTimeout int
	voteTicks                 int // how long votes are known to take in this term: see timedOut
	ticksUp                   int // since this node was started
	randIntn                  func(n int) int

	checkQuorum                 bool
	preVote                     bool
	disableProposalForwarding   bool
	disableConfChangeValidation bool
	stepDownOnRemoval           bool

	checked checkpoint
	logger  Logger
	hop     hop.Hook
}

// newRaft returns a follower with the state in Storage. It panics on a bad Config and on a state
// that contradicts itself.
func newRaft(c *Config) *raft {
	if err := c.validate(); err != nil {
		panic(err.Error())
	}
	hs, cs, err := c.Storage.InitialState()
	if err != nil {
		c.Logger.Panicf("read the initial state of the storage: %v", err)
	}
	r := &raft{
		id:         c.ID,
		raftLog:    newLog(c.Storage, c.MaxCommittedSizePerReady, c.Logger),
		prs:        tracker.MakeProgressTracker(c.MaxInflightMsgs, c.MaxInflightBytes),
		maxMsgSize: c.MaxSizePerMsg, maxUncommittedSize: c.MaxUncommittedEntriesSize,
		readOnly:         newReadOnly(c),
		heartbeatTimeout: c.HeartbeatTick, electionTimeout: c.ElectionTick, randIntn: c.RandIntn,
		checkQuorum: c.CheckQuorum, preVote: c.PreVote,
		disableProposalForwarding:   c.DisableProposalForwarding,
		disableConfChangeValidation: c.DisableConfChangeValidation,
		stepDownOnRemoval:           c.StepDownOnRemoval,
		logger:                      c.Logger,
		hop:                         c.Hop,
	}
	members, progress, err := confchange.Restore(r.changer(), cs)
	if err != nil {
		r.logger.Panicf("raft: node %x cannot start with the members %s of its snapshot: %v", r.id, DescribeConfState(cs), err)
	}
	r.prs.SetMembers(members, progress)
	r.loadState(hs)
	if c.Applied > 0 {
		r.raftLog.appliedTo(c.Applied)
	}
	r.becomeFollower(r.Term, None)
	r.hop.At(hop.Started, hop.IDs{Peer: r.id})
	r.check()
	r.logger.Infof("raft %x starts [term: %d, vote: %x, commit: %d, applied: %d, last index: %d, last term: %d, %s]",
		r.id, r.Term, r.Vote, r.raftLog.committed, r.raftLog.applied, r.raftLog.lastIndex(), r.raftLog.lastTerm(), r.prs.Config)
	return r
}

// loadState takes over the HardState of Storage. If the log does not reach the commit index,
// committed entries were lost.
func (r *raft) loadState(hs pb.HardState) {
	if IsEmptyHardState(hs) {
		return
	}
	if last := r.raftLog.lastIndex(); hs.Commit < r.raftLog.committed || hs.Commit > last {
		r.logger.Panicf("%x: HardState.Commit %d is out of range [%d, %d]: entries or a snapshot were lost, "+
			"or were persisted after the HardState that covers them", r.id, hs.Commit, r.raftLog.committed, last)
	}
	r.raftLog.committed = hs.Commit
	r.Term, r.Vote = hs.Term, hs.Vote
}

// newRandIntn returns a random source for one node.
func newRandIntn() func(int) int {
	return rand.New(rand.NewPCG(rand.Uint64(), rand.Uint64())).IntN
}

func (r *raft) softState() SoftState { return SoftState{Lead: r.lead, RaftState: r.state} }

func (r *raft) hardState() pb.HardState {
	return pb.HardState{Term: r.Term, Vote: r.Vote, Commit: r.raftLog.committed}
}

// promotable reports whether this node may campaign: it must be a voter of the configuration in
// force, without a snapshot that is not applied yet.
func (r *raft) promotable() bool {
	pr := r.prs.Progress[r.id]
	return pr != nil && !pr.IsLearner && r.raftLog.unstable.snapshot == nil
}

// reset is called at each change of role. A new term has no vote yet (Raft §5.1, §5.2).
func (r *raft) reset(term uint64) {
	if term != r.Term {
		r.Term = term
		r.Vote = None
		r.voteTicks = 0
	}
	r.lead, r.leadTransferee = None, None
	r.electionElapsed, r.heartbeatElapsed = 0, 0
	// Random each time, so that two nodes do not split votes forever (Raft §5.2).
	r.randomizedElectionTimeout = r.electionTimeout + r.randIntn(r.electionTimeout)
	r.prs.ResetVotes()
	r.pendingConfIndex = 0
	r.uncommittedSize = 0
	r.announced, r.written = 0, 0
	r.readOnly.reset(r.electionTimeout)
}

func (r *raft) becomeFollower(term, lead uint64) {
	r.reset(term)
	r.state, r.lead = StateFollower, lead
	r.logger.Infof("%x became follower at term %d", r.id, r.Term)
}

// becomePreCandidate begins a pre-vote: the node asks whether it could win an election. Neither
// term nor vote change (Raft thesis §9.6).
func (r *raft) becomePreCandidate() {
	if r.state == StateLeader {
		r.logger.Panicf("%x: a leader of term %d cannot become pre-candidate", r.id, r.Term)
	}
	r.reset(r.Term)
	r.state = StatePreCandidate
	r.logger.Infof("%x became pre-candidate at term %d", r.id, r.Term)
}

func (r *raft) becomeCandidate() {
	if r.state == StateLeader {
		r.logger.Panicf("%x: a leader of term %d cannot become candidate", r.id, r.Term)
	}
	r.reset(r.Term + 1)
	r.state, r.Vote = StateCandidate, r.id
	r.logger.Infof("%x became candidate at term %d", r.id, r.Term)
}

// becomeLeader appends an empty entry of the new term. Only when an entry of its own term is
// committed may a leader commit the entries of former leaders, and only then does it know the
// commit index (Raft §5.4.2, §8).
func (r *raft) becomeLeader() {
	if r.state != StateCandidate {
		r.logger.Panicf("%x: %s of term %d cannot become leader", r.id, r.state, r.Term)
	}
	r.reset(r.Term)
	r.state, r.lead = StateLeader, r.id
	last := r.raftLog.lastIndex()
	r.prs.Visit(func(id uint64, pr *tracker.Progress) { r.resetProgress(id, pr, last) })
	// Any entry in the log may be an unapplied configuration change, so wait for all of it.
	r.pendingConfIndex = last
	r.logger.Infof("%x became leader at term %d", r.id, r.Term)
	r.appendEntry([]pb.Entry{{}})
}

// resetProgress begins a term with nothing known of a follower. It is sent the entry after the last
// one; if it refuses, its response says where the logs agree (Raft figure 2: nextIndex = last + 1).
func (r *raft) resetProgress(id uint64, pr *tracker.Progress, last uint64) {
	pr.Match, pr.Next = 0, last+1
	pr.ResetState(tracker.StateProbe)
	pr.RecentActive = id == r.id
	if id == r.id {
		pr.Match = r.raftLog.stableIndex()
		pr.BecomeReplicate()
	}
}

// tick is one unit of logical time. A node whose disk is busy does not campaign. Its vote would
// have to wait for the disk; and if the disk never returns, the node's higher term would later
// depose a working leader.
func (r *raft) tick() {
	r.ticksUp++
	if r.state == StateLeader {
		r.tickHeartbeat()
		return
	}
	r.electionElapsed++
	if r.promotable() && r.timedOut() && !r.raftLog.unstable.inProgress() {
		r.electionElapsed = 0
		_ = r.Step(pb.Message{From: r.id, Type: pb.MsgHup}) // never fails
	}
}

// timedOut reports whether the election timeout is over. Raft needs a timeout that is much longer
// than a vote takes (Raft §5.6), and on slow disks it is not: every vote would come too late, or
// be split. So during an election the timeout grows with the time that votes take, up to five times.
func (r *raft) timedOut() bool {
	timeout := r.randomizedElectionTimeout
	if r.lead == None {
		timeout += 2 * timeout * min(r.voteTicks, 2*r.electionTimeout) / r.electionTimeout
	}
	return r.electionElapsed >= timeout
}

// tickHeartbeat sends heartbeats, and checks once in an election timeout whether the leader still has
// a quorum. A transfer that has not succeeded within an election timeout has failed.
func (r *raft) tickHeartbeat() {
	r.heartbeatElapsed++
	r.electionElapsed++
	r.readOnly.now++
	if r.electionElapsed >= r.electionTimeout {
		r.electionElapsed = 0
		r.leadTransferee = None
		if r.checkQuorum {
			_ = r.Step(pb.Message{From: r.id, Type: pb.MsgCheckQuorum}) // never fails
		}
	}
	if r.state == StateLeader && r.heartbeatElapsed >= r.heartbeatTimeout {
		r.heartbeatElapsed = 0
		_ = r.Step(pb.Message{From: r.id, Type: pb.MsgBeat}) // never fails
	}
}

// send queues m for the next Ready. Every message has the sender's term, except requests to a
// leader of any term (proposals, reads), and those of a pre-vote, which have the term that would
// begin.
func (r *raft) send(m pb.Message) {
	if m.From == None {
		m.From = r.id
	}
	if m.Term == 0 && m.Type != pb.MsgProp && m.Type != pb.MsgReadIndex {
		m.Term = r.Term
	}
	if r.writing && !r.maySendEarly(m) {
		r.msgsAfterAppend = append(r.msgsAfterAppend, m)
		return
	}
	r.msgs = append(r.msgs, m)
}

// checkpoint is what a check compares with the one before.
type checkpoint struct {
	term, vote         uint64
	committed, applied uint64
	state              StateType
	lead               uint64
}

func (c checkpoint) campaigns() bool {
	return c.state == StateCandidate || c.state == StatePreCandidate
}

// check panics if a numbered invariant of raft does not hold: a node in an impossible state must
// not send messages. It costs only a few comparisons, so it is always on.
func (r *raft) check() {
	l := r.raftLog
	now := checkpoint{
		term:      r.Term,
		vote:      r.Vote,
		committed: l.committed,
		applied:   l.applied,
		state:     r.state,
		lead:      r.lead,
	}
	was := r.checked
	last := l.lastIndex()

	switch {
	case now.applied > now.committed || now.committed > last:
		r.panicInvariant("I1: applied %d ≤ committed %d ≤ last index %d", now.applied, now.committed, last)
	case now.term < was.term || now.committed < was.committed || now.applied < was.applied:
		r.panicInvariant("I2: (term, committed, applied) went back from (%d, %d, %d) to (%d, %d, %d)",
			was.term, was.committed, was.applied, now.term, now.committed, now.applied)
	case now.term == was.term && was.vote != None && now.vote != was.vote:
		r.panicInvariant("I3: vote of term %d changed from %x to %x", now.term, was.vote, now.vote)
	case (r.state == StateLeader) != (r.lead == r.id):
		r.panicInvariant("I4: %s of term %d believes that %x leads", r.state, now.term, r.lead)
	case r.pendingConfIndex > last:
		r.panicInvariant("I6: pending configuration change at %d ≤ last index %d", r.pendingConfIndex, last)
	case now.campaigns() && was.campaigns() && now.committed != was.committed:
		r.panicInvariant("I7: committed went from %d to %d while votes were counted", was.committed, now.committed)
	}
	r.checked = now
	if r.hop != nil {
		r.traceChanges(was, now)
	}
}

func (r *raft) panicInvariant(format string, args ...any) {
	r.logger.Panicf("raft %x: broken invariant "+format, append([]any{r.id}, args...)...)
}

var roles = [numStates]hop.Step{
	StateFollower: hop.Follower, StatePreCandidate: hop.PreCandidate, StateCandidate: hop.Candidate, StateLeader: hop.Leader,
}

// traceChanges calls the hook after a change of term, vote, role or leader.
func (r *raft) traceChanges(was, now checkpoint) {
	if now.term != was.term || now.vote != was.vote {
		r.hop.At(hop.Voted, hop.IDs{Term: now.term, Peer: now.vote})
	}
	if now.state != was.state || now.lead != was.lead {
		r.hop.At(roles[now.state], hop.IDs{Term: now.term, Index: now.committed, Peer: now.lead})
	}
}
