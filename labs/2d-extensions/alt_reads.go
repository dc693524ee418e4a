//go:build ignore

// This is an alternative solution to lab 2D, which `go run ./labs verify` uses to prove that the tests
// accept more than one correct answer.
package paper

// confirmedRound counts the leader as having acknowledged the current round, without storing that.
func (s *Server) confirmedRound() uint64 {
	return reachedByMajority(s, func(p *peer) uint64 {
		if p.id == s.ID {
			return s.reading.round
		}
		return p.acked.Round
	})
}
