package reads

import (
	"testing"

	"insideetcd/ch07-server/etcdserver"
	"insideetcd/labs/internal/explain"
	"insideetcd/labs/internal/seeds"
)

// TestTrace prints the trace that this lab's questions are about. The last line of its output holds the answers.
func TestTrace(t *testing.T) {
	follow(t, func(f *follower) {
		loud := f.T
		rnd := seeds.Trace(73)
		commit := uint64(3)
		f.T = explain.Silent(loud)
		someReads := func() {
			for range 1 + rnd.IntN(4) {
				f.read()
			}
		}
		later := func() uint64 {
			commit += 1 + rnd.Uint64N(5)
			return commit
		}

		f.read()
		f.pass(retryInterval)
		someReads()
		f.answer(1, later())
		someReads()
		f.applyUpTo(later())
		f.answer(2, commit) // request 2 belongs to the first round
		someReads()
		f.answer(3, later())
		f.changeLeader() // the round already has its index
		someReads()
		f.applyUpTo(later())
		someReads()
		f.changeLeader()
		f.answer(5, later())
		someReads()

		results := map[error]int{}
		for _, r := range f.reads {
			results[r.err]++
		}
		explain.Ask(loud, f.Text(), f.reads[0].applied, f.reads[1].applied,
			results[nil], results[etcdserver.ErrLeaderChanged], results[errWaiting])
	})
}
