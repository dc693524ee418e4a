//go:build ignore

// Another solution of lab 7B. `go run ./labs verify` proves that it passes, too.
package etcdserver

// linearizableReadLoop leaves each round to a helper.
func (r *readers) linearizableReadLoop() {
	for {
		select {
		case <-r.callers.running.Done():
			return
		case <-r.wanted:
			changed := r.raft.leaderChangedNotify()
			round := r.next.Swap(newReadRound())
			err := r.catchUp(changed)
			round.question = r.question
			r.raft.cfg.Hop.At(hop.CaughtUp, hop.IDs{Request: round.question})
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

// awaitAnswer calls itself after an answer that does not count.
func (r *readers) awaitAnswer(
	attempts []uint64, retry <-chan time.Time, leaderChanged <-chan struct{}, deadline context.Context,
) (index uint64, answered bool, err error) {
	select {
	case rs := <-r.raft.readStateC:
		if !slices.Contains(attempts, questionOf(rs.RequestCtx)) {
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
