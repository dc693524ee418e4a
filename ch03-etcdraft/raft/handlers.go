package raft

import pb "insideetcd/ch03-etcdraft/raftpb"

// stepFunc is the rule for one kind of message in one role.
type stepFunc func(r *raft, m pb.Message) error

// numMessageTypes is the size of the table's second dimension.
const numMessageTypes = int(pb.MsgPreVoteResp) + 1

// handlers has the handler of each message type in each role. A role ignores a message without a
// handler.
var handlers = handlerTable()

// handlerTable lists all rules. etcd has a function with a switch for each role instead; the rules
// are the same. Before the table is used, checkTerm compares the terms.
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

	// A candidate that receives a message from a leader of its own term has lost (Raft §5.2).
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

// becomeFollowerThen returns a handler that follows the sender before it calls h.
func becomeFollowerThen(h stepFunc) stepFunc {
	return func(r *raft, m pb.Message) error {
		r.becomeFollower(m.Term, m.From)
		return h(r, m)
	}
}

// Step handles one message, local or from a peer, and checks the invariants.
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

// stepInTerm handles a local proposal that is valid only in one term.
func (r *raft) stepInTerm(m pb.Message) error {
	if r.state != StateLeader || r.Term != m.Term {
		r.logger.Infof("%x does not lead in term %d: a proposal is dropped", r.id, m.Term)
		return ErrProposalDropped
	}
	m.Term = 0
	return r.Step(m)
}

// checkTerm applies the rule for all servers of Raft figure 2, that the higher term wins,
// and reports whether the message is to be handled.
func (r *raft) checkTerm(m pb.Message) bool {
	switch {
	case m.Term == 0 || m.Term == r.Term:
		return true
	case m.Term < r.Term:
		r.answerLowerTerm(m)
		return false
	}
	switch m.Type {
	case pb.MsgVote, pb.MsgPreVote:
		if r.inLease() && CampaignType(m.Context) != campaignTransfer {
			r.logger.Infof("%x ignores %s of term %d from %x: the lease of leader %x of term %d is not over",
				r.id, m.Type, m.Term, m.From, r.lead, r.Term)
			return false
		}
	}
	switch m.Type {
	case pb.MsgPreVote: // its term has not begun
	case pb.MsgPreVoteResp:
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

// adoptCandidateTerm begins the candidate's term. The election timer is not reset: only a message
// of a leader and a granted vote reset it (Raft figure 2, rules for followers). Otherwise a
// candidate that cannot win, because it lacks entries, would keep the node that could win from
// campaigning. (etcd resets it.)
func (r *raft) adoptCandidateTerm(term uint64) {
	elapsed := r.electionElapsed
	wasLeader := r.state == StateLeader
	r.becomeFollower(term, None)
	if !wasLeader { // a leader uses electionElapsed to time its quorum checks instead
		r.electionElapsed = elapsed
	}
}

// inLease reports whether this node has received a message of its leader within the last election
// timeout. Then a vote could only depose a working leader (Raft thesis §6.2, §4.2.3). If leaders
// rely on this for reads, a node also refuses votes during the first election timeout after its
// start, because it may have answered a leader just before.
func (r *raft) inLease() bool {
	if r.readOnly.option == ReadOnlyLeaseBased && r.ticksUp < r.electionTimeout {
		return true
	}
	return r.checkQuorum && r.lead != None && r.electionElapsed < r.electionTimeout
}

// answerLowerTerm sends the current term to the sender of an outdated message (Raft figure 2,
// AppendEntries receiver 1). A node that was cut off may have a higher term than its leader. If the
// lease, the pre-vote or its role as a learner keep it from deposing the leader, the leader must
// learn of that term, step down and be elected again. (etcd answers only with CheckQuorum or
// PreVote. Without them, a learner that a removed member asked for its vote never follows its
// leader again.)
func (r *raft) answerLowerTerm(m pb.Message) {
	switch m.Type {
	case pb.MsgApp, pb.MsgHeartbeat:
		r.send(pb.Message{To: m.From, Type: pb.MsgAppResp})
	case pb.MsgVoteResp: // it took longer than a whole election, and so may the next one
		r.voteTicks += r.electionTimeout
	case pb.MsgPreVote:
		r.send(pb.Message{To: m.From, Type: pb.MsgPreVoteResp, Reject: true})
	}
}
