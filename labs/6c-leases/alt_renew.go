//go:build ignore

// Another solution of lab 6C. `go run ./labs verify` proves that it passes, too.
package lease

func (s *lessor) mayRenew(now time.Time) bool {
	if s.core.primary && s.leadership != nil {
		return s.confirmedUntil.After(now)
	}
	return true
}
