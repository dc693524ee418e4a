//go:build ignore

// Another solution of lab 3B. `go run ./labs verify` proves that it passes, too.
package tracker

// IsPaused relies on ResetState, which clears the fields of the other states.
func (pr *Progress) IsPaused() bool {
	return pr.State == StateSnapshot || pr.ProbeSent || pr.Inflights.Full()
}
