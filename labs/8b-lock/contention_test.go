package lock

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"insideetcd/ch08-client/clientv3/concurrency"
	"insideetcd/labs/internal/seeds"
)

// TestContention is the lab's checkpoint. Three to six sessions make random calls, and the owner of the lock
// sometimes loses its key.
func TestContention(t *testing.T) {
	// The seeds earn no points unless the lab's central rules hold, so check those first.
	TestAFormerOwnerCannotWrite(t)
	TestNoWriteWithoutAToken(t)
	TestUnlockOfALostLock(t)
	TestTryLockTakesOnlyAFreeLock(t)
	TestTryLockFindsItsOwnKey(t)
	TestWaitersGetTheLockInOrder(t)
	TestAWaiterLeavesTheMiddleOfTheQueue(t)
	TestAWaiterHasLostItsKey(t)
	TestFailuresWhileWaiting(t)

	seeds.Each(20, 8, func(seed uint64, _ int) {
		serve(t, func(s *server, a, b, c *user) {
			s.Tell("%s", seeds.Replay(seed))
			users := []*user{a, b, c}
			for i := range int64(seed % 4) {
				users = append(users, s.newUser(0xd+i))
			}
			r := s.play(rand.New(rand.NewPCG(seed, 0)), 50, users...)

			// Only the owner can write, and not a user that is waiting or has unlocked.
			for _, u := range users {
				expect(s, ruleFence, executedLabel, slices.Index(r.order, u) == 0, u.write())
			}
		})
	})
}

// A run is a model of what the lock should have done so far.
type run struct {
	*server
	order   []*user         // the queue, starting with the owner
	created map[*user]int64 // the create revision of each user's latest key
	tokens  []int64         // the fencing token of each owner so far
	fenced  int             // the number of writes that were not executed
	locked  int             // the number of TryLock calls that failed
}

// play makes random users act. After each step, it checks the queue and the state of every user in it.
func (s *server) play(rnd *rand.Rand, steps int, users ...*user) *run {
	r := &run{server: s, created: map[*user]int64{}}
	for range steps {
		r.act(users[rnd.IntN(len(users))], rnd.IntN(3))

		var keys []string
		for i, u := range r.order {
			keys = append(keys, fmt.Sprintf("jobs/%s@%d", u.name, r.created[u]))
			if i > 0 {
				u.expect(ruleQueue, waiting, 0)
				continue
			}
			u.expect(ruleQueue, ok, r.created[u])
			r.tokens = slices.Compact(append(r.tokens, r.created[u]))
		}
		expect(s, ruleQueue, queueLabel, keys, s.queue())
	}
	return r
}

// act makes u do one of up to three things, selected by choice. Which ones are possible depends on whether u is
// waiting, owns the lock, has lost it without noticing, or is idle.
func (r *run) act(u *user, choice int) {
	at := slices.Index(r.order, u)
	hasToken := u.FencingToken() != 0

	switch {
	case at > 0:
		if choice == 0 {
			u.cancel()
			u.expect(ruleWatch, context.Canceled, 0)
			r.order = slices.Delete(r.order, at, at+1)
		}
	case at == 0 && choice == 0:
		u.unlock()
		u.expect(ruleRelease, ok, 0)
		r.order = r.order[1:]
	case at == 0 && choice == 1:
		r.delete("jobs/" + u.name)
		r.notify()
		r.order = r.order[1:]
	case at == 0:
		expect(r, ruleFence, executedLabel, true, u.write())
	case hasToken && choice == 0:
		u.unlock()
		u.expect(ruleNotHeld, ok, 0)
	case hasToken:
		expect(r, ruleFence, executedLabel, false, u.write())
		r.fenced++
	case choice == 0 && len(r.order) > 0:
		u.tryLock()
		u.expect(ruleFree, concurrency.ErrLocked, 0)
		r.locked++
	default:
		r.order = append(r.order, u)
		r.created[u] = r.store.Rev() + 1
		if choice == 0 {
			u.tryLock()
		} else {
			u.lock()
		}
	}
}
