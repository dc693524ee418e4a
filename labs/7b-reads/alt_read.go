//go:build ignore

// This is an alternative solution to lab 7B, which `go run ./labs verify` uses to prove that the tests
// accept more than one correct answer.
package etcdserver

// linearizableReadLoop serves linearizable reads in rounds. All reads in a round share one read index.
// This version waits for that index in a separate method, catchUp.
func (r *readers) linearizableReadLoop() {
	for {
		select {
		case <-r.callers.running.Done():
			return
		case <-r.wanted:
			changed := r.raft.leaderChangedNotify()
			round := r.next.Swap(newReadRound())
			err := r.catchUp(changed)
			round.requestID = r.requestID
			r.raft.cfg.Hop.At(hop.CaughtUp, hop.IDs{Request: round.requestID})
			round.finish(err)
		}
	}
}

func (r *readers) catchUp(changed <-chan struct{}) error {
	index, err := r.confirmedIndex(changed)
	if err != nil {
		return err
	}
	return r.applied.wait(r.callers.running, index)
}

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
