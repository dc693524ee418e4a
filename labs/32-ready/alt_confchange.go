//go:build ignore

// Another solution of lab 3.2. `go run ./labs verify` proves that it passes, too.
package raft

// confChangeRefusal looks at the change first, and has its own texts.
func (r *raft) confChangeRefusal(e pb.Entry) string {
	cc, err := decodeConfChange(e)
	if err == nil {
		_, _, err = r.nextConfig(cc)
	}
	if r.disableConfChangeValidation || err == nil && r.raftLog.applied >= r.pendingConfIndex {
		return ""
	}
	return "impossible, or too early"
}
