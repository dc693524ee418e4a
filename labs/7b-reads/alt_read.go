//go:build ignore

// This is an alternative solution to lab 7B, which `go run ./labs verify` uses to prove that the tests
// accept more than one correct answer.
package etcdserver

// awaitAnswer waits for the response to any of the given ReadIndex requests. If it receives a response
// to some other request, this version calls itself again instead of looping.
func (r *readers) awaitAnswer(
	attempts []uint64, retry <-chan time.Time, leaderChanged <-chan struct{}, deadline context.Context,
) (index uint64, answered bool, err error) {
	select {
	case rs := <-r.raft.readStateC:
		if !slices.Contains(attempts, requestIDOf(rs.RequestCtx)) {
			return r.awaitAnswer(attempts, retry, leaderChanged, deadline)
		}
		index, answered = rs.Index, true
	case <-retry:
	case <-leaderChanged:
		readIndexesFailed.Inc()
		err = ErrLeaderChanged
	case <-deadline.Done():
		err = ErrStopped
		if r.callers.running.Err() == nil {
			slowReadIndexes.Inc()
			err = ErrTimeout
		}
	}
	return index, answered, err
}
