//go:build ignore

// Another solution of lab 2B. `go run ./labs verify` proves that it passes, too.
package paper

// store appends one entry at a time.
func (s *Server) store(entries []Entry) (ok bool) {
	for _, e := range entries {
		if term, has := s.log.term(e.Index); has && term != e.Term {
			if e.Index <= s.commitIndex {
				return false
			}
			s.fire(RuleAppendEntries3)
			s.cutFrom(e.Index)
		}
		if e.Index > s.log.last() {
			s.fire(RuleAppendEntries4)
			s.log.append(e)
		}
	}
	return true
}
