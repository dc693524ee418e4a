package paper

import (
	"fmt"
	"slices"
)

// Role of a server (§5.1); PreCandidate is §9.6 of the dissertation.
type Role uint8

// The roles. They are the first index of the handler table.
const (
	Follower Role = iota
	PreCandidate
	Candidate
	Leader
	roles
)

// String is the role's name.
func (r Role) String() string {
	return [...]string{"follower", "pre-candidate", "candidate", "leader"}[r]
}

// Server is one server of the cluster: Figure 2, "State", in the figure's order.
//
// Invariants, asserted after every input (check) and where they could break:
//
//	P1  lastApplied ≤ commitIndex ≤ last index of log; they never decrease.
//	P2  currentTerm never decreases; within a term votedFor changes at most once, from 0 to a server.
//	P3  terms in the log never decrease and are ≤ currentTerm.
//	P4  a committed entry is never cut off.
//	P5  a leader never cuts its log (Leader Append-Only, §5.3).
//	P6  a candidate and a leader have their own vote.
//	P7  at a leader, matchIndex < nextIndex ≤ last index + 1 for every other server.
//	P8  commitIndex does not pass what a majority has saved; the leader counts its own saved entries only.
type Server struct {
	Config

	// Persistent state on all servers: it comes out in Output.Save, and is on disk BEFORE the
	// messages of Output.SendAfterSave leave.
	currentTerm uint64  // latest term the server has seen
	votedFor    uint64  // the server that got this server's vote in currentTerm; 0: none
	log         raftLog // with the snapshot of §7 in front

	// Volatile state on all servers.
	commitIndex uint64 // highest index known to be committed
	lastApplied uint64 // highest index that the state machine holds

	// Volatile state on leaders: nextIndex[] and matchIndex[] are fields of a peer, which
	// is also where a candidate counts its votes. The server itself is one of them.
	peers     []peer
	termStart uint64 // index of the empty entry with which this leader began its term

	// State that the figure does not list.
	role        Role
	leader      uint64 // of currentTerm, as far as known
	election    timer
	sinceLeader int   // ticks since a leader of any term was heard
	clock       int64 // ticks since the start
	reading     reads
	transfer    transferState
	out         Output // output that Take has not returned yet
	taken       taken
	checked     struct{ term, vote, commit uint64 } // as check last saw them
}

// A peer is what a candidate or leader knows about one server of the cluster.
type peer struct {
	id          uint64
	voteGranted bool

	nextIndex  uint64 // index of the next entry to send
	matchIndex uint64 // highest index known to be replicated, and saved, there

	probing bool  // nextIndex is a guess: find the last entry that both logs have before sending more
	heardAt int64 // leader's clock when the last reply of this term arrived
	acked   Stamp // the newest stamp that came back
}

// never is a clock long before the start.
const never = -1 << 40

// Config holds the settings of a server. Times are in ticks of its own clock.
type Config struct {
	ID             uint64
	Servers        []uint64 // all servers of the cluster, sorted: it does not change
	ElectionTicks  int      // followers campaign after a random time in [ElectionTicks, 2*ElectionTicks)
	HeartbeatTicks int
	Rand           Rand
	PreVote        bool // ask for pre-votes before an election (dissertation §9.6)
	CheckQuorum    bool // step down without a majority (§6.2 there); no votes while a leader is heard (§4.2.3 there)
	LeaseRead      bool // answer reads on the leader's lease (§6.4.1 there); implies CheckQuorum's rule for votes
	DriftPercent   int  // how many per cent a clock of the cluster may be fast or slow: leases rely on it
	Explain        bool // fill Output.Rules
}

// Rand is the only source of randomness; *rand.Rand of math/rand/v2 is one.
type Rand interface {
	IntN(n int) int
}

// Stored is what the disk holds when a server starts; it is empty at the first start. Entries
// follow the snapshot without a gap. Applied is how far the state machine is: commitIndex is not
// stored, but what was applied was committed. The last save may have been cut short by a crash, so
// there may be entries of a term above CurrentTerm. They were never acknowledged.
type Stored struct {
	CurrentTerm, VotedFor uint64
	Snapshot              Snapshot
	Entries               []Entry
	Applied               uint64
}

// New starts a server. It returns an error for a configuration that cannot work, and for stored
// state that no server can have written.
func New(cfg Config, disk Stored) (*Server, error) {
	if err := cfg.validate(); err != nil {
		return nil, fmt.Errorf("paper: configuration: %w", err)
	}
	if err := disk.validate(cfg.Servers); err != nil {
		return nil, fmt.Errorf("paper: stored state of server %d: %w", cfg.ID, err)
	}
	s := &Server{
		Config:      cfg,
		currentTerm: disk.CurrentTerm,
		votedFor:    disk.VotedFor,
		log:         raftLog{snapshot: disk.Snapshot, entries: slices.Clip(disk.Entries)},
		commitIndex: disk.Applied,
		lastApplied: disk.Applied,
	}
	if term := s.log.lastTerm(); term > s.currentTerm {
		s.currentTerm = term
		s.votedFor = 0
	}
	for _, id := range cfg.Servers {
		s.peers = append(s.peers, peer{id: id})
	}
	s.taken = taken{
		term:     disk.CurrentTerm,
		vote:     disk.VotedFor,
		entries:  s.log.last(),
		snapshot: disk.Snapshot.Index,
		applied:  disk.Applied,
	}
	s.resetElectionTimer()
	return s, nil
}

func (s *Server) peer(id uint64) *peer {
	for i := range s.peers {
		if s.peers[i].id == id {
			return &s.peers[i]
		}
	}
	return nil
}

func (s *Server) self() *peer { return s.peer(s.ID) }

// majority is the smallest number of servers of which any two sets have one in common.
func (s *Server) majority() int { return len(s.peers)/2 + 1 }

// reachedByMajority is the greatest value that a majority has reached.
func reachedByMajority[V int64 | uint64](s *Server, value func(*peer) V) V {
	var buf [9]V
	values := buf[:0]
	for i := range s.peers {
		v := value(&s.peers[i])
		at := len(values)
		values = append(values, v)
		for ; at > 0 && values[at-1] < v; at-- {
			values[at] = values[at-1]
		}
		values[at] = v // sorted, the greatest first
	}
	return values[s.majority()-1]
}

// Tick reports that one tick of the server's clock has passed. While its disk is busy a server
// starts no election: its requests could not be sent until the disk is done.
func (s *Server) Tick() {
	s.clock++
	s.sinceLeader++
	s.election.elapsed++
	if s.role == Leader {
		s.tickLeader()
	} else if s.election.elapsed >= s.election.timeout && !s.taken.saving {
		s.electionTimeout()
	}
	s.check()
}

// check asserts the invariants after every input.
func (s *Server) check() {
	last := s.log.last()
	if s.lastApplied > s.commitIndex || s.commitIndex > last {
		s.panicInvariant("P1: lastApplied %d, commitIndex %d, last index %d", s.lastApplied, s.commitIndex, last)
	}
	if s.commitIndex < s.checked.commit {
		s.panicInvariant("P1: commitIndex fell from %d to %d", s.checked.commit, s.commitIndex)
	}
	if s.currentTerm < s.checked.term {
		s.panicInvariant("P2: currentTerm fell from %d to %d", s.checked.term, s.currentTerm)
	}
	if s.currentTerm == s.checked.term && s.checked.vote != 0 && s.votedFor != s.checked.vote {
		s.panicInvariant("P2: voted for %d and then for %d", s.checked.vote, s.votedFor)
	}
	s.checked.term, s.checked.vote, s.checked.commit = s.currentTerm, s.votedFor, s.commitIndex
	if term := s.log.lastTerm(); term > s.currentTerm {
		s.panicInvariant("P3: the last entry is of term %d", term)
	}
	if s.role >= Candidate && s.votedFor != s.ID {
		s.panicInvariant("P6: a %v that voted for %d", s.role, s.votedFor)
	}
	if s.role != Leader {
		return
	}
	for i := range s.peers {
		if p := &s.peers[i]; p.id != s.ID && (p.matchIndex >= p.nextIndex || p.nextIndex > last+1) {
			s.panicInvariant("P7: server %d has match %d, next %d, last index %d", p.id, p.matchIndex, p.nextIndex, last)
		}
	}
}

// panicInvariant stops the server: with a broken invariant it could damage the data of others.
func (s *Server) panicInvariant(format string, args ...any) {
	detail := fmt.Sprintf(format, args...)
	panic(fmt.Sprintf("paper: server %d, %v in term %d: invariant %s", s.ID, s.role, s.currentTerm, detail))
}

// Status is the state that tests and visualizations show.
type Status struct {
	ID, Term, VotedFor, Leader uint64
	Role                       Role
	CommitIndex, LastApplied   uint64
	FirstIndex, LastIndex      uint64
	LastTerm, SnapshotTerm     uint64
}

// Status returns the current state.
func (s *Server) Status() Status {
	return Status{
		ID: s.ID, Term: s.currentTerm, VotedFor: s.votedFor, Leader: s.leader, Role: s.role,
		CommitIndex: s.commitIndex, LastApplied: s.lastApplied,
		FirstIndex: s.log.first(), LastIndex: s.log.last(), LastTerm: s.log.lastTerm(), SnapshotTerm: s.log.snapshot.Term,
	}
}

// TicksLeft returns the time until the election timer runs out. A leader has no such timer: 0.
func (s *Server) TicksLeft() int {
	if s.role == Leader {
		return 0
	}
	return max(0, s.election.timeout-s.election.elapsed)
}

// EachPeer calls f with nextIndex and matchIndex of every other server, at a leader.
func (s *Server) EachPeer(f func(id, nextIndex, matchIndex uint64)) {
	for i := range s.peers {
		if p := &s.peers[i]; s.role == Leader && p.id != s.ID {
			f(p.id, p.nextIndex, p.matchIndex)
		}
	}
}

// EntryAt returns the entry at index; false if the log does not have it, or has compacted it.
func (s *Server) EntryAt(index uint64) (Entry, bool) {
	if index < s.log.first() || index > s.log.last() {
		return Entry{}, false
	}
	return s.log.entries[index-s.log.first()], true
}
