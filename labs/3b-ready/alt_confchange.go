//go:build ignore

// Another solution of lab 3B. `go run ./labs verify` proves that it passes, too.
package raft

// confChangeRefusal looks at the change first.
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
