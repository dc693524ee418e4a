//go:build ignore

// This is an alternative solution to lab 2B, which `go run ./labs verify` uses to prove that the tests
// accept more than one correct answer.
package paper

// store adds the leader's entries to the log. It returns false if that would replace a committed entry.
// This version checks and appends the entries one at a time.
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
