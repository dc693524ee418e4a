package sim

import (
	"cmp"
	"errors"
	"fmt"
	"slices"

	"insideetcd/ch01-intro/support/trace"
)

// An Invariant identifies a property that must always hold.
type Invariant int

// Invariants 1 to 5 come from Figure 3 of the Raft paper, and keep the names that they have there.
const (
	// ElectionSafety requires that at most one leader is elected in a term.
	ElectionSafety Invariant = 1 + iota

	// LeaderAppendOnly requires that a leader never overwrites or deletes entries in its log.
	LeaderAppendOnly

	// LogMatching requires that two logs which contain an entry with the same index and term are
	// identical up to that entry. This also applies to the logs as they were at any earlier time.
	LogMatching

	// LeaderCompleteness requires that an entry committed in one term is in the log of every leader
	// of a later term.
	LeaderCompleteness

	// StateMachineSafety requires that no two servers commit or apply different entries at the same
	// index, and that each server applies every entry once, in order.
	StateMachineSafety

	// Monotonic requires that a running server's term and commit index never decrease, that a
	// restarted server resumes from its saved term, and that a server votes only once per term.
	Monotonic

	// NothingAcknowledgedLost requires that an acknowledged write is durable on a majority of the
	// disks, and is in every state machine at the end of the run.
	NothingAcknowledgedLost

	// StableStorage requires that a server with no pending writes has its term, vote and log on disk.
	StableStorage

	// Liveness requires that, within a bounded time after the faults stop, a leader is elected, a
	// write is committed and every server catches up.
	Liveness

	// Linearizability requires that some sequential order of all requests explains every response.
	// If one request finished before another began, it must come first in that order.
	Linearizability

	// EngineContract requires that the engine does not panic, can restart from its own disk, and
	// behaves as Node and Ready specify.
	EngineContract

	invariants
)

var invariantNames = [...]string{
	ElectionSafety:          "election safety",
	LeaderAppendOnly:        "leader append-only",
	LogMatching:             "log matching",
	LeaderCompleteness:      "leader completeness",
	StateMachineSafety:      "state machine safety",
	Monotonic:               "monotonic term and commit",
	NothingAcknowledgedLost: "nothing acknowledged lost",
	StableStorage:           "stable storage",
	Liveness:                "liveness",
	Linearizability:         "linearizability",
	EngineContract:          "engine contract",
}

// String returns the invariant's number and name, as they appear in failure messages.
func (i Invariant) String() string {
	if i <= 0 || i >= invariants {
		return fmt.Sprintf("invariant %d", int(i))
	}
	return fmt.Sprintf("invariant %d, %s", int(i), invariantNames[i])
}

// A Violation is an error that describes the first invariant violated in a run.
type Violation struct {
	Invariant Invariant `json:"invariant"`
	At        int64     `json:"at"` // virtual time, in microseconds
	Node      uint64    `json:"node,omitempty"`
	Message   string    `json:"message"` // what went wrong, including the values involved
}

// Error returns a message that says which invariant was violated, when, by which server and how.
func (v *Violation) Error() string {
	who := ""
	if v.Node != 0 {
		who = fmt.Sprintf("S%d: ", v.Node)
	}
	return fmt.Sprintf("%v violated at %.3f ms: %s%s", v.Invariant, float64(v.At)/1000, who, v.Message)
}

// A checker remembers the history of all servers, so it can find bugs that no single server could see.
//
// The checker represents each log entry by a chain, which is a hash of that entry and all the entries
// before it. Two logs are identical up to an index if their chains at that index are equal, so the
// checks only ever need to examine new entries.
type checker struct {
	leaders   []uint64     // for each term, the leader that was elected, or 0
	versions  [][]chain    // for each index, every entry that any log has ever had there
	committed []commit     // for each index, the entry that was committed
	applied   uint64       // highest index that any state machine has applied
	states    []stateAfter // for each index, the state that applying it produced
}

// stateAfter records the contents of the first state machine that applied a given entry.
type stateAfter struct {
	by  uint64 // ID of that machine's server, or 0 if no server has applied the entry yet
	sum uint64 // hash of its state machine
}

// A chain identifies a log entry together with all the entries before it. The chain holds the entry's
// term and a hash of all those entries.
type chain struct {
	term uint64
	sum  uint64
}

// A commit describes a committed entry. The known field is the term in which a server was first seen to
// have committed the entry. The entry may have been committed in an earlier term, but not a later one.
type commit struct {
	chain
	known uint64
}

func newChecker() checker {
	return checker{
		leaders:   make([]uint64, 1, 64),
		versions:  append(make([][]chain, 0, 256), []chain{{}}), // index 0 precedes the first entry
		committed: append(make([]commit, 0, 256), commit{}),
	}
}

// A shadow is the checker's copy of one server's log and status, as they were when last observed.
type shadow struct {
	base   uint64  // index of chains[0], which is the entry just before the start of the log
	chains []chain // never empty
	prev   Status
	dirty  uint64 // first index that may have changed since the last observation, or 0 if none is known
}

func (s *shadow) last() uint64 { return s.base + uint64(len(s.chains)) - 1 }

// at returns the [chain] for the entry at index, or false if the log has no such entry.
func (s *shadow) at(index uint64) (chain, bool) {
	if index < s.base || index > s.last() {
		return chain{}, false
	}
	return s.chains[index-s.base], true
}

// observe checks a server against its previous state and against the other servers. The check runs
// after every event, so it is designed to cost only a few comparisons when nothing has changed.
func (c *Cluster) observe(m *member) {
	if !m.up || c.failed != nil {
		return
	}

	st, p := m.node.Status(), &m.shadow.prev
	if st.Term == p.Term && st.Vote == p.Vote && st.Role == p.Role && st.Leader == p.Leader && st.Commit == p.Commit &&
		st.Last == p.Last && st.LastTerm == p.LastTerm && st.First == p.First && m.shadow.dirty == 0 {
		c.checkStable(m, &st)
		return
	}
	if _, known := c.termBefore(m, &st); !known && m.busy() {
		return // a snapshot has arrived, but the node has not yet returned it in a Ready
	}

	c.checkMonotonic(m, &st)
	c.checkLog(m, &st)
	c.checkElection(m, &st)
	c.checkCommit(m, &st)
	c.checkStable(m, &st)
	if c.failed == nil {
		c.emitChanges(m, &st)
	}
	m.shadow.prev = st
}

// checkMonotonic checks that a server's term and commit index have not decreased, and that the server
// has not changed its vote within a term (invariant 6, [Monotonic]).
func (c *Cluster) checkMonotonic(m *member, st *Status) {
	p := &m.shadow.prev
	switch {
	case st.Term < p.Term:
		c.fail(Monotonic, m.id, "its term fell from %d to %d", p.Term, st.Term)
	case st.Commit < p.Commit:
		c.fail(Monotonic, m.id, "its commit index fell from %d to %d in term %d", p.Commit, st.Commit, st.Term)
	case st.Term == p.Term && p.Vote != 0 && st.Vote != p.Vote:
		c.fail(Monotonic, m.id, "in term %d its vote changed from S%d to %s", st.Term, p.Vote, votedFor(st.Vote))
	}
}

// votedFor returns the name of the server that got a vote. The vote 0 means that none has been cast.
func votedFor(vote uint64) string {
	if vote == 0 {
		return "nobody"
	}
	return fmt.Sprint("S", vote)
}

// checkLog records the new entries of a server's log, and checks [LeaderAppendOnly] and [LogMatching]
// (invariants 2 and 3).
func (c *Cluster) checkLog(m *member, st *Status) {
	s := &m.shadow
	if st.First == 0 || st.Last+1 < st.First {
		c.fail(EngineContract, m.id, "its log begins at %d and ends at %d", st.First, st.Last)
		return
	}

	stillLeader := st.Role == Leader && s.prev.Role == Leader && st.Term == s.prev.Term
	if stillLeader && st.Last < s.last() {
		c.fail(LeaderAppendOnly, m.id, "leader of term %d, its log ended at %d and now ends at %d",
			st.Term, s.last(), st.Last)
		return
	}
	if !c.rebase(m, st) {
		return
	}

	from := c.firstNew(m, st)
	for i := from; i <= st.Last; i++ {
		next, ok := c.chainOf(m, st, i)
		if !ok {
			return
		}
		if old, had := s.at(i); had && stillLeader && old != next {
			c.fail(LeaderAppendOnly, m.id, "leader of term %d replaced entry %d of term %d by one of term %d",
				st.Term, i, old.term, next.term)
			return
		}
		s.chains = append(s.chains[:i-s.base], next)
		if !c.register(m, i, next) {
			return
		}
	}
	s.chains = s.chains[:st.Last-s.base+1]
	s.dirty = 0
}

// rebase makes m.shadow, the checker's copy of the server's log, start at the same index as the real
// log. The start of the real log moves when the server compacts the log or installs a snapshot. rebase
// returns false if an invariant is violated.
func (c *Cluster) rebase(m *member, st *Status) bool {
	s, base := &m.shadow, st.First-1
	if base == s.base {
		return true
	}

	term, _ := c.termBefore(m, st)
	if known, ok := s.at(base); ok && base > s.base && known.term == term {
		kept := copy(s.chains, s.chains[base-s.base:])
		s.chains, s.base = s.chains[:kept], base
		return true
	}
	if v, ok := c.known(base, term); ok {
		s.chains = append(s.chains[:0], v)
		s.base = base
		s.dirty = st.First
		return true
	}
	c.fail(LogMatching, m.id, "its log begins after entry %d of term %d, which no log ever had", base, term)
	return false
}

// termBefore returns the term of the entry just before the start of the log, or false if that term is
// not known. The entry is the last one in a snapshot, which may not have reached the disk yet.
func (c *Cluster) termBefore(m *member, st *Status) (term uint64, known bool) {
	base := st.First - 1
	if base == 0 {
		return 0, true
	}
	if st.BaseTerm != 0 {
		return st.BaseTerm, true
	}
	for _, write := range slices.Backward(m.disk.writing) {
		if snap := write.Save.Snapshot; snap != nil && snap.Index == base {
			return snap.Term, true
		}
	}
	if snap := m.disk.synced.Snapshot; snap.Index == base {
		return snap.Term, true
	}
	if known, ok := m.shadow.at(base); ok && base <= m.applied {
		return known.term, true // the server compacted its own log up to an applied entry
	}
	return 0, false
}

// firstNew returns the first index at which the server's log may differ from m.shadow, the checker's
// copy of that log. It searches backward from the end until the terms agree, since the same index and
// term imply the same entry.
func (c *Cluster) firstNew(m *member, st *Status) uint64 {
	s := &m.shadow
	from := min(s.last(), st.Last) + 1
	if s.dirty != 0 {
		from = min(from, s.dirty)
	}
	for from = max(from, st.First); from > st.First; from-- {
		e, ok := m.node.EntryAt(from - 1)
		if known, had := s.at(from - 1); ok && had && known.term == e.Term {
			break
		}
	}
	return from
}

// chainOf reads an entry from the server's log and computes its [chain], which is a hash of the entry
// and all the entries before it.
func (c *Cluster) chainOf(m *member, st *Status, index uint64) (chain, bool) {
	e, ok := m.node.EntryAt(index)
	before, linked := m.shadow.at(index - 1)
	switch {
	case !ok || e.Index != index:
		c.fail(EngineContract, m.id, "its log is %d to %d, but it has no entry %d", st.First, st.Last, index)
	case !linked || e.Term < before.term || e.Term == 0:
		c.fail(LogMatching, m.id, "entry %d of term %d follows an entry of term %d", index, e.Term, before.term)
	default:
		return chain{term: e.Term, sum: sumOf(before, &e)}, true
	}
	return chain{}, false
}

func sumOf(before chain, e *Entry) uint64 {
	sum := hashOf(e.Data)
	if e.Config != 0 {
		sum++
	}
	return trace.Mix(trace.Mix(before.sum, e.Term), sum)
}

// hashOf returns the 64-bit FNV-1a hash of text.
func hashOf[T string | []byte](text T) uint64 {
	sum := uint64(14695981039346656037)
	for i := range len(text) {
		sum = (sum ^ uint64(text[i])) * 1099511628211
	}
	return sum
}

// register records that m's log has the entry v at index. If any log has ever had an entry with the same
// index and term but a different hash, register fails the run with [LogMatching] and returns false.
func (c *Cluster) register(m *member, index uint64, v chain) bool {
	for uint64(len(c.check.versions)) <= index {
		c.check.versions = append(c.check.versions, nil)
	}

	for _, known := range c.check.versions[index] {
		if known.term == v.term {
			if known.sum != v.sum {
				c.fail(LogMatching, m.id, "its entry %d of term %d, or one before it, differs from another log's entry of that index and term", index, v.term)
				return false
			}
			return true
		}
	}
	c.check.versions[index] = append(c.check.versions[index], v)
	return true
}

// checkElection checks [ElectionSafety] and [LeaderCompleteness] (invariants 1 and 4) if the server has
// just become the leader.
func (c *Cluster) checkElection(m *member, st *Status) {
	p := &m.shadow.prev
	if c.failed != nil || st.Role != Leader || p.Role == Leader && p.Term == st.Term {
		return
	}

	k := &c.check
	for uint64(len(k.leaders)) <= st.Term {
		k.leaders = append(k.leaders, 0)
	}
	if other := k.leaders[st.Term]; other != 0 && other != m.id {
		c.fail(ElectionSafety, m.id, "leader of term %d, but S%d was elected leader of term %d", st.Term, other, st.Term)
		return
	}
	k.leaders[st.Term] = m.id
	c.stats.Elections++
	c.leader = m.id

	// Find the last entry that is known to have been committed in an earlier term.
	index := len(k.committed) - 1
	for index > 0 && k.committed[index].known >= st.Term {
		index--
	}
	if index == 0 {
		return
	}
	want := k.committed[index]
	if have, ok := m.shadow.at(uint64(index)); uint64(index) > m.shadow.last() || ok && have != want.chain {
		c.fail(LeaderCompleteness, m.id, "elected leader of term %d with a log up to %d that lacks entry %d of term %d, committed in term %d or before",
			st.Term, st.Last, index, want.term, want.known)
	}
}

// checkCommit checks that all servers commit the same entry at each index. This is the first part of
// [StateMachineSafety] (invariant 5).
func (c *Cluster) checkCommit(m *member, st *Status) {
	p, k := &m.shadow.prev, &c.check
	if c.failed != nil || st.Commit == p.Commit {
		return
	}
	if st.Commit > st.Last {
		c.fail(StateMachineSafety, m.id, "its commit index is %d, its log ends at %d", st.Commit, st.Last)
		return
	}

	known := min(st.Commit, uint64(len(k.committed)-1))
	if have, ok := m.shadow.at(known); ok && have != k.committed[known].chain {
		c.fail(StateMachineSafety, m.id, "it has committed entry %d of term %d; another server has committed an entry of term %d there",
			known, have.term, k.committed[known].term)
		return
	}

	for i := known + 1; i <= st.Commit; i++ {
		entry, ok := m.shadow.at(i)
		if !ok {
			c.fail(StateMachineSafety, m.id, "it installed a snapshot up to %d, but only %d entries were ever committed", m.shadow.base, known)
			return
		}
		k.committed = append(k.committed, commit{chain: entry, known: st.Term})
	}
}

// checkApplied checks that the entry that m is about to apply is the next committed entry. This is the
// second part of [StateMachineSafety] (invariant 5). If no server has applied the entry before,
// checkApplied also checks that a majority has the entry on disk, which is the first half of
// [NothingAcknowledgedLost] (invariant 7).
func (c *Cluster) checkApplied(m *member, e *Entry) bool {
	k := &c.check
	if e.Index >= uint64(len(k.committed)) { // the call to Node.Saved may have just committed the entry
		st := m.node.Status()
		c.checkCommit(m, &st)
	}

	switch {
	case e.Index != m.applied+1:
		c.fail(StateMachineSafety, m.id, "it is about to apply entry %d, but its state machine is at %d", e.Index, m.applied)
	case e.Index >= uint64(len(k.committed)):
		c.fail(StateMachineSafety, m.id, "it is about to apply entry %d, but no server has committed more than %d", e.Index, len(k.committed)-1)
	case k.committed[e.Index].term != e.Term || k.committed[e.Index].sum != sumOf(k.committed[e.Index-1].chain, e):
		c.fail(StateMachineSafety, m.id, "it is about to apply an entry %d of term %d that differs from the committed one of term %d",
			e.Index, e.Term, k.committed[e.Index].term)
	case e.Index > k.applied:
		k.applied = e.Index
		return c.checkDurable(m, e)
	}
	return c.failed == nil
}

// checkState checks that state machines that have applied the same entries are in the same state. This
// is the last part of [StateMachineSafety] (invariant 5).
func (c *Cluster) checkState(m *member) bool {
	sum, ok := m.machine.Hash()
	if !ok || c.failed != nil {
		return c.failed == nil
	}

	for uint64(len(c.check.states)) <= m.applied {
		c.check.states = append(c.check.states, stateAfter{})
	}
	known := &c.check.states[m.applied]
	if known.by == 0 {
		*known = stateAfter{by: m.id, sum: sum}
	}
	if known.sum != sum {
		c.fail(StateMachineSafety, m.id, "after entry %d its state machine holds %q (hash %016x); that of S%d held something else (hash %016x)",
			m.applied, m.machine.Lines(), sum, known.by, known.sum)
	}
	return c.failed == nil
}

// checkDurable checks that a majority of the servers have an entry on disk before the entry is applied.
func (c *Cluster) checkDurable(m *member, e *Entry) bool {
	if c.changing {
		return c.failed == nil
	}

	var on []uint64
	for _, other := range c.members {
		if other.disk.holds(e.Index, e.Term) {
			on = append(on, other.id)
		}
	}
	if 2*len(on) <= len(c.members) {
		c.fail(NothingAcknowledgedLost, m.id, "entry %d of term %d is about to be applied, but of %d servers only %v have it on disk",
			e.Index, e.Term, len(c.members), on)
	}
	return c.failed == nil
}

// checkStable checks that a server with no pending writes has its term, vote and log on disk
// (invariant 8, [StableStorage]).
func (c *Cluster) checkStable(m *member, st *Status) {
	if c.failed != nil || m.busy() || c.opaque {
		return
	}

	state := m.disk.synced.State
	index, term := m.disk.last()
	switch {
	case state.Term != st.Term || state.Vote != st.Vote:
		c.fail(StableStorage, m.id,
			"it is in term %d and voted for %s, its disk says term %d and %s, and nothing is being written",
			st.Term, votedFor(st.Vote), state.Term, votedFor(state.Vote))
	case index != st.Last || term != st.LastTerm:
		c.fail(StableStorage, m.id, "its log ends with entry %d of term %d, on disk with %d of term %d, and nothing is being written",
			st.Last, st.LastTerm, index, term)
	}
}

// failMachine fails the run because m's state machine returned err.
func (c *Cluster) failMachine(m *member, err error, format string, args ...any) {
	c.failBy(err, StateMachineSafety, m.id, fmt.Sprintf(format, args...)+": ")
}

// failBy fails the run because the application returned err. The failure counts as a violation of rule
// by the given node, unless err is a *Violation that names its own invariant and node.
func (c *Cluster) failBy(err error, rule Invariant, node uint64, doing string) {
	if v, ok := errors.AsType[*Violation](err); ok {
		rule = v.Invariant
		node = cmp.Or(v.Node, node)
		err = errors.New(v.Message)
	}
	c.fail(rule, node, "%s%v", doing, err)
}

// Err returns the violation that ended the run, or nil if all invariants have held so far.
func (c *Cluster) Err() error {
	if c.failed == nil {
		return nil
	}
	return c.failed
}

// fail records a violation, unless an earlier one has already been recorded.
func (c *Cluster) fail(rule Invariant, node uint64, format string, args ...any) {
	continues := c.tolerant && rule != EngineContract
	if c.failed != nil || continues && c.tolerated {
		return
	}

	v := &Violation{Invariant: rule, At: c.now, Node: node, Message: fmt.Sprintf(format, args...)}
	c.emit(trace.Event{Kind: trace.Violation, Node: node, Value: uint64(rule), Text: v.Error()})
	if continues {
		c.tolerated = true
	} else {
		c.failed = v
	}
}
