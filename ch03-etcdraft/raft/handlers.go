package raft

import pb "insideetcd/ch03-etcdraft/raftpb"

// A stepFunc handles one type of message in one role.
type stepFunc func(r *raft, m pb.Message) error

// numMessageTypes is the number of message types that this package knows about.
const numMessageTypes = int(pb.MsgPreVoteResp) + 1

// handlers holds the function that handles each type of message in each role. A message that has no
// handler for the node's current role is ignored.
var handlers = handlerTable()

// handlerTable returns a table of message handlers, indexed by role and message type. (etcd has one
// switch statement per role instead.) A handler runs only after checkTerm has checked the message's term.
func handlerTable() (t [numStates][numMessageTypes]stepFunc) {
	for role := range t {
		t[role][pb.MsgHup] = (*raft).handleHup
		t[role][pb.MsgVote] = (*raft).handleVote
		t[role][pb.MsgPreVote] = (*raft).handleVote
	}

	f := &t[StateFollower]
	f[pb.MsgApp] = (*raft).handleAppendEntries
	f[pb.MsgHeartbeat] = (*raft).handleHeartbeat
	f[pb.MsgSnap] = (*raft).handleSnapshot
	f[pb.MsgProp] = (*raft).forwardProposal
	f[pb.MsgReadIndex] = (*raft).forwardReadIndex
	f[pb.MsgReadIndexResp] = (*raft).handleReadIndexResp
	f[pb.MsgTransferLeader] = (*raft).forwardTransfer
	f[pb.MsgTimeoutNow] = (*raft).handleTimeoutNow

	// A candidate that hears from a leader of its own term has lost the election (Raft §5.2).
	c := &t[StateCandidate]
	c[pb.MsgApp] = becomeFollowerThen((*raft).handleAppendEntries)
	c[pb.MsgHeartbeat] = becomeFollowerThen((*raft).handleHeartbeat)
	c[pb.MsgSnap] = becomeFollowerThen((*raft).handleSnapshot)
	c[pb.MsgProp] = (*raft).dropProposal
	c[pb.MsgReadIndex] = (*raft).dropReadIndex
	t[StatePreCandidate] = *c
	t[StateCandidate][pb.MsgVoteResp] = (*raft).handleVoteResp
	t[StatePreCandidate][pb.MsgPreVoteResp] = (*raft).handleVoteResp

	l := &t[StateLeader]
	l[pb.MsgBeat] = (*raft).handleBeat
	l[pb.MsgCheckQuorum] = (*raft).handleCheckQuorum
	l[pb.MsgProp] = (*raft).handleProposal
	l[pb.MsgReadIndex] = (*raft).handleReadIndex
	l[pb.MsgAppResp] = (*raft).handleAppendResp
	l[pb.MsgHeartbeatResp] = (*raft).handleHeartbeatResp
	l[pb.MsgSnapStatus] = (*raft).handleSnapStatus
	l[pb.MsgUnreachable] = (*raft).handleUnreachable
	l[pb.MsgTransferLeader] = (*raft).handleTransferLeader
	return t
}

// becomeFollowerThen returns a handler that makes the node a follower of the sender and then calls h.
func becomeFollowerThen(h stepFunc) stepFunc {
	return func(r *raft, m pb.Message) error {
		r.becomeFollower(m.Term, m.From)
		return h(r, m)
	}
}

// Step handles one message, which may be local or come from a peer, and then checks the invariants.
// The only error that Step returns is ErrProposalDropped.
func (r *raft) Step(m pb.Message) error {
	if m.Type == pb.MsgProp && m.Term != 0 && m.From == None {
		return r.stepInTerm(m)
	}

	if why := r.malformed(m); why != "" {
		r.logger.Warningf("%x ignores a %s from %x: %s", r.id, m.Type, m.From, why)
		if m.Type == pb.MsgProp {
			return ErrProposalDropped
		}
		return nil
	}
	if !r.checkTerm(m) {
		r.check()
		return nil
	}

	h := handlers[r.state][m.Type]
	if h == nil {
		r.logger.Debugf("%x as %s ignores %s of term %d from %x", r.id, r.state, m.Type, m.Term, m.From)
		return nil
	}
	err := h(r, m)
	r.check()
	return err
}

// stepInTerm handles a proposal made by ProposeInTerm, which is dropped unless this node is the
// leader of m.Term.
func (r *raft) stepInTerm(m pb.Message) error {
	if r.state != StateLeader || r.Term != m.Term {
		r.logger.Infof("%x does not lead in term %d: a proposal is dropped", r.id, m.Term)
		return ErrProposalDropped
	}
	m.Term = 0
	return r.Step(m)
}

// checkTerm compares the term of m with this node's, and reports whether m should be handled.
// A message from an earlier term is not handled. A message from a later term normally makes the node
// a follower in that term (Raft paper, Figure 2, "Rules for Servers: All Servers").
func (r *raft) checkTerm(m pb.Message) bool {
	switch {
	case m.Term == 0 || m.Term == r.Term:
		return true
	case m.Term < r.Term:
		r.answerLowerTerm(m)
		return false
	}

	// The message is from a later term. A candidate must not disturb a working leader, unless that
	// leader has asked the candidate to take over.
	switch m.Type {
	case pb.MsgVote, pb.MsgPreVote:
		if r.inLease() && CampaignType(m.Context) != campaignTransfer {
			r.logger.Infof("%x ignores %s of term %d from %x: the lease of leader %x of term %d is not over",
				r.id, m.Type, m.Term, m.From, r.lead, r.Term)
			return false
		}
	}

	switch m.Type {
	case pb.MsgPreVote:
		// A pre-vote request names a term that has not begun yet, so do not adopt it.
	case pb.MsgPreVoteResp:
		// A granted pre-vote also names a future term. Only a rejection carries the sender's real term.
		if m.Reject {
			r.becomeFollower(m.Term, None)
		}
	case pb.MsgApp, pb.MsgHeartbeat, pb.MsgSnap: // only a leader sends these
		r.becomeFollower(m.Term, m.From)
	case pb.MsgVote:
		r.adoptCandidateTerm(m.Term)
	default:
		r.becomeFollower(m.Term, None)
	}
	return true
}

// adoptCandidateTerm makes the node a follower in a candidate's term, without resetting the election
// timer. The timer should be reset only when the node hears from a leader or grants a vote (Raft
// paper, Figure 2, "Rules for Servers: Followers"). Otherwise a candidate that lacks entries, and so
// cannot win, could keep delaying the campaign of a node that could win. (etcd does reset the timer.)
func (r *raft) adoptCandidateTerm(term uint64) {
	elapsed := r.electionElapsed
	wasLeader := r.state == StateLeader
	r.becomeFollower(term, None)
	if !wasLeader { // a leader uses electionElapsed to time its quorum checks instead
		r.electionElapsed = elapsed
	}
}

// inLease reports whether this node should ignore candidates because it has heard from its leader
// within the last election timeout. In that situation, an election could only depose a working leader
// (Raft thesis §4.2.3, §6.2).
//
// Lease-based reads rely on followers ignoring candidates in this way, even across a restart. When
// such reads are enabled, a node therefore also ignores candidates for the first election timeout
// after it starts, because it may have responded to a leader just before it went down.
func (r *raft) inLease() bool {
	if r.readOnly.option == ReadOnlyLeaseBased && r.ticksUp < r.electionTimeout {
		return true
	}
	return r.checkQuorum && r.lead != None && r.electionElapsed < r.electionTimeout
}

// answerLowerTerm handles a message from an earlier term, in most cases by telling the sender the
// current term (Raft paper, Figure 2, rule 1 for the receiver of AppendEntries).
//
// A node that was cut off may come back with a higher term than the leader's, and will then ignore the
// leader's messages. That node may also be unable to force an election, because of leases or pre-votes,
// or because it is a learner. Telling the leader the higher term makes the leader step down, so that a
// new election can bring the node back in. (etcd responds only if CheckQuorum or PreVote is set. Without
// those settings, a learner whose term was raised by a removed member never follows its leader again.)
func (r *raft) answerLowerTerm(m pb.Message) {
	switch m.Type {
	case pb.MsgApp, pb.MsgHeartbeat:
		r.send(pb.Message{To: m.From, Type: pb.MsgAppResp})
	case pb.MsgVoteResp:
		// This vote arrived after its election had ended, so give the current election more time.
		r.voteTicks += r.electionTimeout
	case pb.MsgPreVote:
		r.send(pb.Message{To: m.From, Type: pb.MsgPreVoteResp, Reject: true})
	}
}
