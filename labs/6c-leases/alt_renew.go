//go:build ignore

// This is an alternative solution to lab 6C, which `go run ./labs verify` uses to prove that the tests
// accept more than one correct answer.
package lease

func (s *lessor) mayRenew(now time.Time) bool {
	if s.core.primary && s.leadership != nil {
		return s.confirmedUntil.After(now)
	}
	return true
}
