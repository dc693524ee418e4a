package concurrency

import (
	"math/rand/v2"
	"testing"

	"github.com/stretchr/testify/require"
)

// waiter is a session in the simulated queue, with its latest view.
type waiter struct {
	view view
	done bool
}

// simQueue simulates the keys of a queue. Each key is represented by its create revision.
type simQueue struct {
	keys []int64 // ascending
	rev  int64
}

func (l *simQueue) join() int64 {
	l.rev++
	l.keys = append(l.keys, l.rev)
	return l.rev
}

// look returns the view that a transaction would read for the key with the create revision rev.
func (l *simQueue) look(rev int64) view {
	v := view{}
	for _, k := range l.keys {
		if k < rev {
			v.ahead = string(rune(k))
		}
		if k == rev {
			v.rev = rev
			return v
		}
	}
	return view{}
}

func (l *simQueue) has(ahead string) bool { return l.look(int64([]rune(ahead)[0])).rev != 0 }

func (l *simQueue) delete(rev int64) {
	for i, k := range l.keys {
		if k == rev {
			l.keys = append(l.keys[:i:i], l.keys[i+1:]...)
		}
	}
}

// TestAQueueHasOneOwner runs random histories in which waiters proceed at any speed and leases expire at any
// time. Only the waiter with the oldest key takes the lock, every waiter gets it eventually, and deleting a key
// causes at most one waiter to read the queue again (invariants P1, P2 and P4 in queue.go).
func TestAQueueHasOneOwner(t *testing.T) {
	for seed := range uint64(300) {
		random := rand.New(rand.NewPCG(seed, 0))
		line, waiters, looks, gone := &simQueue{}, make([]waiter, 8), 0, 0
		for left := len(waiters); left > 0; {
			w := &waiters[random.IntN(len(waiters))]
			if w.done {
				continue
			}
			if len(line.keys) > 0 && random.IntN(20) == 0 {
				line.delete(line.keys[random.IntN(len(line.keys))]) // A lease expires.
				gone++
			}
			switch w.view.next() {
			case join:
				w.view = line.look(line.join())
			case wait:
				if !line.has(w.view.ahead) {
					w.view = line.look(w.view.rev)
					if w.view.rev != 0 {
						looks++ // Count only the reads of waiters that are still in the queue.
					}
				}
			case own:
				// If the key is gone, the owner's lease has expired. Its fencing token protects against
				// that case.
				if seen := line.look(w.view.rev); seen.rev != 0 {
					require.Equal(t, line.keys[0], w.view.rev, "seed %d: P1: the owner must have the oldest key", seed)
				}
				line.delete(w.view.rev)
				gone++
				w.done = true
				left--
			}
		}
		require.LessOrEqual(t, looks, gone, "seed %d: P4: a deleted key causes at most one read", seed)
	}
}
