//go:build ignore

// This is an alternative solution to lab 3B, which `go run ./labs verify` uses to prove that the tests
// accept more than one correct answer.
package tracker

// IsPaused reports whether the leader must stop sending entries to this member for now. This version
// does not switch on the state, because ResetState clears the fields that belong to the other states.
func (pr *Progress) IsPaused() bool {
	return pr.State == StateSnapshot || pr.ProbeSent || pr.Inflights.Full()
}
