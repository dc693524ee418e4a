//go:build ignore

// This is an alternative solution to lab 2D, which `go run ./labs verify` uses to prove that the tests
// accept more than one correct answer.
package paper

// confirmedRound returns the latest round of heartbeats that a majority has replied to. This version
// treats the leader as having replied to the current round, without recording such a reply.
func (s *Server) confirmedRound() uint64 {
	return reachedByMajority(s, func(p *peer) uint64 {
		if p.id == s.ID {
			return s.reading.round
		}
		return p.acked.Round
	})
}
