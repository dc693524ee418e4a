package paper

import (
	"fmt"
	"slices"
)

// Role is the part that a server currently plays in the cluster (Raft §5.1). PreCandidate comes from
// §9.6 of Ongaro's dissertation.
type Role uint8

// These are the roles that a server can have. They also serve as the first index into the handlers
// table.
const (
	Follower Role = iota
	PreCandidate
	Candidate
	Leader
	roles
)

// String returns the name of the role.
func (r Role) String() string {
	return [...]string{"follower", "pre-candidate", "candidate", "leader"}[r]
}

// A Server is one member of a cluster. Its fields follow the "State" box in Figure 2 of the Raft
// paper. A Server is not safe for concurrent use.
//
// The following invariants are asserted either by the check method, which runs after every input, or
// at the point where they could be broken:
//
//	P1  lastApplied ≤ commitIndex ≤ the last index of the log, and the first two never decrease.
//	P2  currentTerm never decreases. Within a term, votedFor changes at most once, from 0 to a server.
//	P3  Terms never decrease along the log, and never exceed currentTerm.
//	P4  A committed entry is never discarded in favor of a conflicting one.
//	P5  A leader never truncates its log (Leader Append-Only, §5.3).
//	P6  A candidate or a leader has voted for itself.
//	P7  On a leader, matchIndex < nextIndex ≤ last index + 1 for every other server.
//	P8  commitIndex never exceeds what a majority has saved. The leader counts toward that majority
//	    only for the entries that it has saved itself.
type Server struct {
	Config

	// Persistent state on all servers. Changes are returned in Output.Save, and must be on disk
	// before the messages in Output.SendAfterSave are sent.
	currentTerm uint64  // latest term the server has seen
	votedFor    uint64  // candidate that received this server's vote in currentTerm, or 0
	log         raftLog // log entries, preceded by the latest snapshot (Raft §7)

	// Volatile state on all servers.
	commitIndex uint64 // highest index known to be committed
	lastApplied uint64 // highest index applied to the state machine

	// Volatile state on leaders. The figure's nextIndex[] and matchIndex[] are fields of the peer type,
	// which is also where a candidate records its votes. The peers include this server.
	peers     []peer
	termStart uint64 // index of the empty entry that this leader appended when it was elected

	// State that the figure does not list.
	role        Role
	leader      uint64 // leader of currentTerm, or 0 if it is not known
	election    timer
	sinceLeader int   // ticks since the server last heard from a leader, in any term
	clock       int64 // ticks since the server started
	reading     reads
	transfer    transferState
	out         Output // output that Take has not returned yet
	taken       taken
	checked     struct{ term, vote, commit uint64 } // values seen by the previous call to check
}

// A peer is what a candidate or leader knows about one server of the cluster.
type peer struct {
	id          uint64
	voteGranted bool

	nextIndex  uint64 // index of the next entry to send
	matchIndex uint64 // highest index that the peer is known to have saved

	probing bool  // whether the leader is still searching for the last entry that both logs share
	heardAt int64 // the leader's clock when the peer last replied in this term
	acked   Stamp // the newest [Stamp] that the peer has echoed in a reply
}

// never is a clock reading from long before the server started. It serves as the time of something
// that has not happened yet.
const never = -1 << 40

// Config holds the settings of a server. Times are measured in ticks of the server's own clock.
type Config struct {
	ID      uint64
	Servers []uint64 // IDs of all servers, sorted; the membership never changes

	// ElectionTicks is the minimum election timeout. A follower that hears from no leader campaigns
	// after a random time in [ElectionTicks, 2*ElectionTicks).
	ElectionTicks  int
	HeartbeatTicks int
	Rand           Rand

	// PreVote makes a server check that it could win before it starts an election
	// (dissertation §9.6).
	PreVote bool

	// CheckQuorum makes a leader step down when it loses contact with a majority (dissertation §6.2).
	// It also makes a server withhold its vote while it is hearing from a leader (dissertation §4.2.3).
	CheckQuorum bool

	// LeaseRead lets a leader serve reads without contacting the other servers while it holds a lease
	// (dissertation §6.4.1). Like CheckQuorum, it makes servers withhold their votes.
	LeaseRead bool

	// DriftPercent is the most that any clock in the cluster may run fast or slow. Leases are safe
	// only within this bound.
	DriftPercent int

	// Explain makes the server report the rules that it follows in Output.Rules.
	Explain bool
}

// Rand is a server's only source of randomness. It is implemented by *rand.Rand from math/rand/v2.
type Rand interface {
	IntN(n int) int
}

// Stored is the state that a server finds on disk when it starts. It is empty on the first start.
//
// Entries must follow the snapshot without a gap. If a crash interrupted the last save, some of
// them may have a term greater than CurrentTerm. Such entries were never acknowledged.
//
// Applied is the index of the last entry that the state machine has applied. Because only committed
// entries are ever applied, Applied also serves as the initial value of commitIndex, which is not stored.
type Stored struct {
	CurrentTerm, VotedFor uint64
	Snapshot              Snapshot
	Entries               []Entry
	Applied               uint64
}

// New returns a server that resumes from the state on disk. It returns an error if the configuration
// is invalid, or if no correct server could have written that state.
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
		// A crash interrupted the save that began this term, so the server never sent a vote in this term.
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

// majority returns the size of a quorum. Any two groups of this size have a server in common.
func (s *Server) majority() int { return len(s.peers)/2 + 1 }

// reachedByMajority returns the greatest v such that value(p) ≥ v for a majority of the servers.
func reachedByMajority[V int64 | uint64](s *Server, value func(*peer) V) V {
	// Sort the values in descending order, by insertion. The array avoids an allocation.
	var buf [9]V
	values := buf[:0]
	for i := range s.peers {
		v := value(&s.peers[i])
		at := len(values)
		values = append(values, v)
		for ; at > 0 && values[at-1] < v; at-- {
			values[at] = values[at-1]
		}
		values[at] = v
	}
	return values[s.majority()-1]
}

// Tick advances the server's clock by one tick. A server does not start an election while a save is
// in progress, because the server could not send its vote requests until the disk had finished anyway.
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

// check asserts the invariants of [Server]. It runs after every input.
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

// panicInvariant panics with a message about a broken invariant. A server that kept running in such a
// state could corrupt the data of the other servers.
func (s *Server) panicInvariant(format string, args ...any) {
	detail := fmt.Sprintf(format, args...)
	panic(fmt.Sprintf("paper: server %d, %v in term %d: invariant %s", s.ID, s.role, s.currentTerm, detail))
}

// Status summarizes the state of a server for tests and visualizations.
type Status struct {
	ID, Term, VotedFor, Leader uint64
	Role                       Role
	CommitIndex, LastApplied   uint64
	FirstIndex, LastIndex      uint64
	LastTerm, SnapshotTerm     uint64
}

// Status returns a summary of the server's current state.
func (s *Server) Status() Status {
	return Status{
		ID:           s.ID,
		Term:         s.currentTerm,
		VotedFor:     s.votedFor,
		Leader:       s.leader,
		Role:         s.role,
		CommitIndex:  s.commitIndex,
		LastApplied:  s.lastApplied,
		FirstIndex:   s.log.first(),
		LastIndex:    s.log.last(),
		LastTerm:     s.log.lastTerm(),
		SnapshotTerm: s.log.snapshot.Term,
	}
}

// TicksLeft returns the number of ticks until the election timer expires. It returns 0 on a leader,
// which has no election timer.
func (s *Server) TicksLeft() int {
	if s.role == Leader {
		return 0
	}
	return max(0, s.election.timeout-s.election.elapsed)
}

// Lease returns the server's clock and the period of its lease, in ticks. For any server but the
// leader, that is the period in which it has promised not to vote.
func (s *Server) Lease() (now, from, until int64) {
	if s.role != Leader {
		from = s.clock - int64(s.sinceLeader)
		return s.clock, from, from + int64(s.ElectionTicks)
	}

	from = reachedByMajority(s, func(p *peer) int64 {
		if p.id == s.ID {
			return s.clock
		}
		return p.acked.SentAt
	})
	if s.reading.noLease {
		return s.clock, from, from
	}
	return s.clock, from, from + s.leaseTicks()
}

// EachPeer calls f with the nextIndex and matchIndex of every other server. It does nothing unless s
// is the leader.
func (s *Server) EachPeer(f func(id, nextIndex, matchIndex uint64)) {
	for i := range s.peers {
		if p := &s.peers[i]; s.role == Leader && p.id != s.ID {
			f(p.id, p.nextIndex, p.matchIndex)
		}
	}
}

// EntryAt returns the entry at index. It returns false if the entry does not exist or has been
// compacted.
func (s *Server) EntryAt(index uint64) (Entry, bool) {
	if index < s.log.first() || index > s.log.last() {
		return Entry{}, false
	}
	return s.log.entries[index-s.log.first()], true
}
