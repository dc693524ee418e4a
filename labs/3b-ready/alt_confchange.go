//go:build ignore

// This is an alternative solution to lab 3B, which `go run ./labs verify` uses to prove that the tests
// accept more than one correct answer.
package raft

// confChangeRefusal returns the reason for refusing a configuration change, or "" to accept it. This
// version validates the change first, and only then checks whether another change is pending.
func (r *raft) confChangeRefusal(e pb.Entry) string {
	cc, err := decodeConfChange(e)
	if err == nil {
		_, _, err = r.nextConfig(cc)
	}
	if applied := r.raftLog.applied; applied < r.pendingConfIndex {
		err = fmt.Errorf("another change may be pending at index %d, and only %d is applied", r.pendingConfIndex, applied)
	}
	if r.disableConfChangeValidation || err == nil {
		return ""
	}
	return err.Error()
}
