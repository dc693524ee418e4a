package paper

import "fmt"

// A Rule identifies one of the rules in the Raft paper or in Ongaro's dissertation. If Config.Explain
// is set, a server reports each rule that it follows.
type Rule uint8

// The rules from Figure 2 of the Raft paper come first, followed by those from the paper's later
// sections and from Ongaro's dissertation.
const (
	RuleAppendEntries1 Rule = iota
	RuleAppendEntries2
	RuleAppendEntries3
	RuleAppendEntries4
	RuleAppendEntries5
	RuleRequestVote1
	RuleRequestVote2
	RuleRequestVote2Voted
	RuleRequestVote2OldLog
	RuleAllServers1
	RuleAllServers2
	RuleFollowers2
	RuleCandidates1
	RuleCandidates2
	RuleCandidates3
	RuleCandidates4
	RuleLeaders1
	RuleLeaders2
	RuleLeaders3
	RuleLeaders3Success
	RuleLeaders3Conflict
	RuleLeaders4
	RuleLeaders4OldTerm
	RuleInstallSnapshot1
	RuleInstallSnapshot6
	RuleInstallSnapshot8
	RuleLeadersSnapshot
	RulePreVote1
	RulePreVote2
	RulePreVote2Refused
	RulePreVote3
	RuleDisruptive
	RuleCheckQuorum
	RuleReadIndex2
	RuleReadIndex3
	RuleLease
	RuleTransfer1
	RuleTransfer2
	RuleTransfer3
	rules
)

// RuleText describes a rule for display.
type RuleText struct {
	Name    string
	Box     string // title of the box in the paper's figure, or the topic if there is no such box
	Section string // section of the paper, or of the dissertation if prefixed with "d."
	Text    string
}

var ruleTexts = [rules]RuleText{
	RuleAppendEntries1:     {"AppendEntries receiver 1", "AppendEntries RPC", "§5.1", "a leader of an old term is refused, and learns the current term"},
	RuleAppendEntries2:     {"AppendEntries receiver 2", "AppendEntries RPC", "§5.3", "refused: the log does not hold the entry before the new ones"},
	RuleAppendEntries3:     {"AppendEntries receiver 3", "AppendEntries RPC", "§5.3", "an entry that conflicts with a new one is cut off, with all that follow"},
	RuleAppendEntries4:     {"AppendEntries receiver 4", "AppendEntries RPC", "§5.3", "entries that the log does not hold yet are appended"},
	RuleAppendEntries5:     {"AppendEntries receiver 5", "AppendEntries RPC", "§5.3", "commitIndex follows the leader's, as far as the log is known to agree"},
	RuleRequestVote1:       {"RequestVote receiver 1", "RequestVote RPC", "§5.1", "a candidate of an old term is refused, and learns the current term"},
	RuleRequestVote2:       {"RequestVote receiver 2", "RequestVote RPC", "§5.2, §5.4.1", "granted: the vote is still free, and the candidate's log is at least as up-to-date"},
	RuleRequestVote2Voted:  {"RequestVote receiver 2 voted", "RequestVote RPC", "§5.2", "refused: the server has already voted in this term, or has just heard from a leader"},
	RuleRequestVote2OldLog: {"RequestVote receiver 2 old log", "RequestVote RPC", "§5.4.1", "refused: the candidate's log is less up-to-date than its own"},
	RuleAllServers1:        {"All servers 1", "Rules for Servers", "§5.3", "committed entries are applied, in the order of the log"},
	RuleAllServers2:        {"All servers 2", "Rules for Servers", "§5.1", "a message of a higher term: the server becomes a follower in that term"},
	RuleFollowers2:         {"Followers 2", "Rules for Servers", "§5.2", "an election timeout passed without hearing from a leader or voting: start an election"},
	RuleCandidates1:        {"Candidates 1", "Rules for Servers", "§5.2", "start a new term, vote for itself, reset the timer, and send RequestVote to all others"},
	RuleCandidates2:        {"Candidates 2", "Rules for Servers", "§5.2", "a majority has voted for it: it becomes the leader"},
	RuleCandidates3:        {"Candidates 3", "Rules for Servers", "§5.2", "another server is the leader of this term: it becomes a follower"},
	RuleCandidates4:        {"Candidates 4", "Rules for Servers", "§5.2", "no candidate won in time: a new election"},
	RuleLeaders1:           {"Leaders 1", "Rules for Servers", "§5.2", "after the election: heartbeats to all, repeated before any election timeout passes"},
	RuleLeaders2:           {"Leaders 2", "Rules for Servers", "§5.3", "a client's command is appended to the leader's log"},
	RuleLeaders3:           {"Leaders 3", "Rules for Servers", "§5.3", "entries from nextIndex on are sent"},
	RuleLeaders3Success:    {"Leaders 3 success", "Rules for Servers", "§5.3", "a follower has them: nextIndex and matchIndex increase"},
	RuleLeaders3Conflict:   {"Leaders 3 conflict", "Rules for Servers", "§5.3", "a follower's log does not agree: nextIndex decreases"},
	RuleLeaders4:           {"Leaders 4", "Rules for Servers", "§5.3, §5.4.2", "a majority has an entry of the current term: commitIndex increases"},
	RuleLeaders4OldTerm:    {"Leaders 4 old term", "Rules for Servers", "§5.4.2", "a majority has the entry, but it is of an earlier term: not committed"},
	RuleInstallSnapshot1:   {"InstallSnapshot receiver 1", "InstallSnapshot RPC", "§7", "a leader of an old term is refused, and learns the current term"},
	RuleInstallSnapshot6:   {"InstallSnapshot receiver 6", "InstallSnapshot RPC", "§7", "the log holds the snapshot's last entry: the log is kept, and committed up to there"},
	RuleInstallSnapshot8:   {"InstallSnapshot receiver 8", "InstallSnapshot RPC", "§7", "the snapshot replaces both the log and the state machine's contents"},
	RuleLeadersSnapshot:    {"Leaders snapshot", "InstallSnapshot RPC", "§7", "the entries that a follower needs are compacted: the snapshot is sent"},
	RulePreVote1:           {"PreVote 1", "PreVote", "d. §9.6", "before an election: ask whether the others would vote for this server"},
	RulePreVote2:           {"PreVote 2", "PreVote", "d. §9.6", "granted: no leader was heard, and the candidate's log is at least as up-to-date"},
	RulePreVote2Refused:    {"PreVote 2 refused", "PreVote", "d. §9.6", "refused: a leader was heard, or the candidate's log is less up-to-date"},
	RulePreVote3:           {"PreVote 3", "PreVote", "d. §9.6", "a majority has granted it: start an election"},
	RuleDisruptive:         {"Disruptive servers", "CheckQuorum", "d. §4.2.3", "the server has just heard from a leader: the candidate and its term are ignored"},
	RuleCheckQuorum:        {"CheckQuorum", "CheckQuorum", "d. §6.2", "no majority answered for an election timeout: the leader steps down"},
	RuleReadIndex2:         {"ReadIndex 2", "Reads", "§8, d. §6.4", "the read waits for a round of heartbeats that begins after it"},
	RuleReadIndex3:         {"ReadIndex 3", "Reads", "§8, d. §6.4", "a majority answered the round: it is still the leader, and answers the read"},
	RuleLease:              {"Lease", "Reads", "d. §6.4.1", "a majority answered within the lease: no other leader can exist yet"},
	RuleTransfer1:          {"Transfer 1", "Transfer", "d. §3.10", "no new commands; the chosen server is brought up to date"},
	RuleTransfer2:          {"Transfer 2", "Transfer", "d. §3.10", "the chosen server has the whole log: TimeoutNow"},
	RuleTransfer3:          {"Transfer 3", "Transfer", "d. §3.10", "TimeoutNow: start an election immediately"},
}

// String returns the name of the rule, such as "RequestVote receiver 2".
func (r Rule) String() string { return ruleTexts[r].Name }

// Rules returns all rules, in the order of the paper.
func Rules() []RuleText { return append([]RuleText(nil), ruleTexts[:]...) }

// fire records that the server is following rule r, if Config.Explain is set.
func (s *Server) fire(r Rule) {
	if s.Explain {
		s.out.Rules = append(s.out.Rules, r)
		s.out.Values = append(s.out.Values, s.values())
	}
}

// values describes the state that the Raft rules depend on, for display next to the source code. Each
// key of the result is a fragment of code, and the key's value is the note to show next to a line that
// contains the fragment.
func (s *Server) values() map[string]string {
	notes := map[string]string{}
	note := func(code, format string, values ...any) { notes[code] = fmt.Sprintf(format, values...) }

	note("s.currentTerm", "currentTerm = %d", s.currentTerm)
	note("s.commitIndex", "commitIndex = %d", s.commitIndex)
	note("s.log.last()", "last index = %d", s.log.last())
	note("s.majority()", "majority = %d", s.majority())
	if s.role != Leader {
		note("s.votedFor", "votedFor = %d", s.votedFor)
		note("s.votes()", "votes = %d", s.votes())
		note("s.mayHaveLeader()", "mayHaveLeader = %t", s.mayHaveLeader())
		note("s.upToDate(", "log.last = %d/t%d", s.log.last(), s.log.lastTerm())
		notes["s.log.holds("] = notes["s.upToDate("]
		return notes
	}

	var match, next []uint64
	for _, p := range s.peers {
		match = append(match, p.matchIndex)
		next = append(next, p.nextIndex)
	}
	n := reachedByMajority(s, func(p *peer) uint64 { return p.matchIndex })
	term, _ := s.log.term(n)

	note("p.matchIndex", "matchIndex = %v", match)
	note("p.nextIndex", "nextIndex = %v", next)
	note("n <= s.commitIndex", "n = %d", n)
	note("s.log.term(n)", "term = %d", term)
	note("s.reading.round", "round = %d", s.reading.round)
	note("s.leaseTicks()", "leaseTicks = %d", s.leaseTicks())
	return notes
}
