package paper

import (
	"errors"
	"fmt"
	"slices"
)

// This file validates input from the network and from the disk.

// limit is an upper bound on terms and indexes. No real run can reach it, and values below it can be
// incremented without overflow.
const limit = 1 << 62

// wellFormed reports whether a correct server could have sent m to s. The check is needed because a
// network can corrupt messages, and a corrupt message must not crash the server.
func (s *Server) wellFormed(m Message) bool {
	if m.To != s.ID || m.From == s.ID || s.peer(m.From) == nil || m.Body == nil || m.Term >= limit {
		return false
	}

	kind := m.Body.Kind()
	begun := m.Term > 0 || kind == KindPreVote || kind == KindPreVoteReply // in term 0 there are only pre-votes
	return begun && m.Body.wellFormed(m)
}

func (b *RequestVote) wellFormed(m Message) bool {
	return isPosition(b.LastLogIndex, b.LastLogTerm, m.Term) && b.LastLogTerm < m.Term
}

func (b *PreVote) wellFormed(m Message) bool {
	return isPosition(b.LastLogIndex, b.LastLogTerm, m.Term)
}

func (b *AppendEntries) wellFormed(m Message) bool {
	if !isPosition(b.PrevLogIndex, b.PrevLogTerm, m.Term) || b.LeaderCommit >= limit {
		return false
	}
	return checkEntries(b.PrevLogIndex, b.PrevLogTerm, b.Entries, m.Term) == nil
}

func (b *InstallSnapshot) wellFormed(m Message) bool {
	return b.Snapshot.Index > 0 && isPosition(b.Snapshot.Index, b.Snapshot.Term, m.Term)
}

func (b *AppendEntriesReply) wellFormed(Message) bool {
	return b.MatchIndex < limit && b.PrevLogIndex < limit && b.ConflictIndex < limit &&
		(b.Success || b.ConflictIndex <= b.PrevLogIndex)
}

func (b *InstallSnapshotReply) wellFormed(Message) bool { return b.MatchIndex < limit }
func (b *ReadIndexReply) wellFormed(Message) bool       { return b.Index < limit }
func (*RequestVoteReply) wellFormed(Message) bool       { return true }
func (*PreVoteReply) wellFormed(Message) bool           { return true }
func (*ReadIndex) wellFormed(Message) bool              { return true }
func (*TimeoutNow) wellFormed(Message) bool             { return true }

// isPosition reports whether an entry with the given index and term can exist on a server. The now
// argument is the server's current term. The position before the first entry, (0, 0), is also accepted.
func isPosition(index, term, now uint64) bool {
	return index < limit && term <= now && (index == 0) == (term == 0)
}

// checkEntries returns an error unless entries can follow the entry with the given index and term in
// a server's log. The now argument is the highest term that an entry may have.
func checkEntries(index, term uint64, entries []Entry, now uint64) error {
	for _, e := range entries {
		index++
		if e.Index != index {
			return fmt.Errorf("found entry %d where entry %d was expected", e.Index, index)
		}
		if e.Term < term || e.Term == 0 {
			return fmt.Errorf("entry %d has term %d after term %d", e.Index, e.Term, term)
		}
		if e.Term > now {
			return fmt.Errorf("entry %d has term %d, but the term is at most %d", e.Index, e.Term, now)
		}
		term = e.Term
	}

	if index >= limit {
		return fmt.Errorf("index %d is out of range", index)
	}
	return nil
}

// validate returns an error if no correct server could have stored d. The zero Stored is valid.
func (d Stored) validate(servers []uint64) error {
	last := d.Snapshot.Index + uint64(len(d.Entries))
	switch {
	case d.CurrentTerm >= limit:
		return fmt.Errorf("term %d is out of range", d.CurrentTerm)
	case d.VotedFor != 0 && !slices.Contains(servers, d.VotedFor):
		return fmt.Errorf("the vote of term %d went to %d, which is not one of %v", d.CurrentTerm, d.VotedFor, servers)
	case d.VotedFor != 0 && d.CurrentTerm == 0:
		return fmt.Errorf("a vote for %d, but no term", d.VotedFor)
	case !isPosition(d.Snapshot.Index, d.Snapshot.Term, limit-1):
		return fmt.Errorf("no snapshot ends at index %d, term %d", d.Snapshot.Index, d.Snapshot.Term)
	case d.Applied < d.Snapshot.Index:
		return fmt.Errorf("entries up to %d are applied, but the snapshot ends at %d", d.Applied, d.Snapshot.Index)
	case d.Applied > last:
		return fmt.Errorf("entries up to %d are applied, but the log ends at %d: entries that were saved are lost", d.Applied, last)
	}
	return checkEntries(d.Snapshot.Index, d.Snapshot.Term, d.Entries, limit-1)
}

func (c Config) validate() error {
	switch {
	case !slices.Contains(c.Servers, c.ID):
		return fmt.Errorf("server %d is not one of %v", c.ID, c.Servers)
	case slices.Contains(c.Servers, 0):
		return errors.New("0 is not the ID of a server")
	case !slices.IsSorted(c.Servers) || len(slices.Compact(slices.Clone(c.Servers))) != len(c.Servers):
		return fmt.Errorf("servers %v are not sorted and distinct", c.Servers)
	case c.HeartbeatTicks < 1 || c.ElectionTicks <= c.HeartbeatTicks:
		return fmt.Errorf("the heartbeat interval (%d ticks) must be positive and less than the election timeout (%d ticks)",
			c.HeartbeatTicks, c.ElectionTicks)
	case c.Rand == nil:
		return errors.New("no source of randomness")
	case c.DriftPercent < 0 || c.DriftPercent > 50:
		return fmt.Errorf("a clock drift of %d percent is not between 0 and 50", c.DriftPercent)
	}
	return nil
}
