package paper

// A handler processes one kind of message in one role.
type handler func(*Server, Message)

// handlers lays out the whole protocol, indexed by role and by kind of message. A nil element means
// that the role ignores the message. Step deals with messages from other terms, so a handler can
// assume that its message belongs to the current term.
var handlers = func() (table [roles][kinds]handler) {
	for role := Follower; role < roles; role++ {
		table[role][KindRequestVote] = (*Server).onRequestVote
		table[role][KindPreVote] = (*Server).onPreVote
		table[role][KindReadIndexReply] = (*Server).onReadIndexReply
	}
	for _, role := range []Role{Follower, PreCandidate, Candidate} {
		table[role][KindAppendEntries] = (*Server).onAppendEntries
		table[role][KindInstallSnapshot] = (*Server).onInstallSnapshot
	}
	for _, role := range []Role{Follower, PreCandidate} {
		table[role][KindTimeoutNow] = (*Server).onTimeoutNow
	}

	table[PreCandidate][KindPreVoteReply] = (*Server).onPreVoteReply
	table[Candidate][KindRequestVoteReply] = (*Server).onRequestVoteReply
	table[Leader][KindAppendEntriesReply] = (*Server).onAppendEntriesReply
	table[Leader][KindInstallSnapshotReply] = (*Server).onInstallSnapshotReply
	table[Leader][KindReadIndex] = (*Server).onReadIndex
	return table
}()

// Step processes a message from another server. The resulting work is returned by [Server.Take].
// Messages may be stale, duplicated or out of order. Malformed messages are dropped.
func (s *Server) Step(m Message) {
	if !s.wellFormed(m) {
		return
	}
	if m.Term > s.currentTerm && !s.newTerm(m) {
		return
	}
	if m.Term < s.currentTerm {
		s.answerOldTerm(m)
		return
	}

	if handle := handlers[s.role][m.Body.Kind()]; handle != nil {
		handle(s, m)
	}
	s.check()
}

// newTerm handles a message from a later term, and reports whether the message needs further
// processing. A server in any role normally adopts the later term and becomes a follower (Raft §5.1;
// Figure 2, rule 2 for all servers). The exceptions are pre-votes, and vote requests that would disrupt
// a working leader.
func (s *Server) newTerm(m Message) bool {
	switch body := m.Body.(type) {
	case *PreVote:
		// A pre-vote must not change any server's term (dissertation §9.6).
		s.onPreVote(m)
		return false
	case *RequestVote:
		if s.disrupts(body) {
			s.fire(RuleDisruptive)
			return false
		}
	}

	s.fire(RuleAllServers2)
	s.becomeFollower(m.Term)
	return true
}

// answerOldTerm rejects a request from an earlier term. The rejection tells the sender what the current
// term is (Raft paper, Figures 2 and 13, rule 1 for the receiver of each RPC). A reply from an earlier
// term is dropped, because the server is no longer waiting for it.
func (s *Server) answerOldTerm(m Message) {
	switch body := m.Body.(type) {
	case *AppendEntries:
		s.fire(RuleAppendEntries1)
		s.reply(m, &AppendEntriesReply{PrevLogIndex: body.PrevLogIndex})
	case *RequestVote:
		s.fire(RuleRequestVote1)
		s.reply(m, &RequestVoteReply{})
	case *InstallSnapshot:
		s.fire(RuleInstallSnapshot1)
		s.reply(m, &InstallSnapshotReply{})
	case *PreVote:
		s.reply(m, &PreVoteReply{})
	}
}

// reply queues a reply to m. The reply is not sent until the state that the reply acknowledges is on disk.
func (s *Server) reply(m Message, body Body) { s.sendAfterSave(m.From, body) }

// sendAfterSave queues a message to be sent once all changes made so far are on disk.
func (s *Server) sendAfterSave(to uint64, body Body) {
	s.out.SendAfterSave = append(s.out.SendAfterSave, Message{From: s.ID, To: to, Term: s.currentTerm, Body: body})
}

// send queues a message that need not wait for the disk. The message must not acknowledge any state
// that has yet to be saved.
func (s *Server) send(to uint64, body Body) {
	s.out.Send = append(s.out.Send, Message{From: s.ID, To: to, Term: s.currentTerm, Body: body})
}
