//go:build ignore

// Another solution of lab 2D. `go run ./labs verify` proves that it passes, too.
package paper

// confirmedRound stores nothing for the leader itself.
func (s *Server) confirmedRound() uint64 {
	return reachedByMajority(s, func(p *peer) uint64 {
		if p.id == s.ID {
			return s.reading.round
		}
		return p.acked.Round
	})
}
