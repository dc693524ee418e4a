package reads

import (
	"context"
	"math/rand/v2"
	"testing"

	"insideetcd/ch07-server/etcdserver"
	"insideetcd/labs/internal/seeds"
)

// TestRandomRounds is the lab's checkpoint. A round is one exchange in which the follower asks the leader for a
// read index. The test plays rounds with random retries, cancellations and leader changes, and starts new reads at
// every stage. In each round, f.playRound checks which reads have finished and with what result.
func TestRandomRounds(t *testing.T) {
	// The seeds earn no points unless the lab's central rules hold, so check those first.
	TestWhichTransactionsAreSerializable(t)
	TestAReadWaitsForItsIndex(t)
	TestLaterReadsShareTheNextRound(t)
	TestOnlyAResponseToTheCurrentRoundCounts(t)
	TestALeaderChangeFailsAnUnconfirmedRound(t)
	TestEveryWaitEnds(t)
	TestNoWakeUpIsLost(t)

	seeds.Each(8, 2, func(seed uint64, _ int) {
		follow(t, func(f *follower) {
			f.Tell("%s", seeds.Replay(seed))
			rnd := rand.New(rand.NewPCG(seed, 0))
			reads := []*read{}
			for range 10 {
				if len(reads) == 0 {
					reads = append(reads, f.read())
				}
				reads = f.playRound(rnd, reads)
			}
		})
	})
}

// playRound finishes a round that has just sent its first request on behalf of reads. It returns the reads that
// started in the meantime, which belong to the next round.
func (f *follower) playRound(rnd *rand.Rand, reads []*read) (next []*read) {
	first, retries := f.requests, rnd.IntN(3)

	// stillWaiting may start more reads, and then checks that none of this round's reads has returned.
	stillWaiting := func(rule string) {
		for rnd.IntN(3) == 0 {
			next = append(next, f.read())
		}
		f.expect(rule, errWaiting, reads...)
	}

	if rnd.IntN(4) == 0 {
		f.cancel(reads[0])
		f.expect(ruleStop, context.Canceled, reads[0])
		reads = reads[1:]
	}

	for range retries {
		f.pass(retryInterval)
		stillWaiting(ruleTime)
	}

	// A late response to an earlier round must be ignored.
	if first > 1 {
		f.answer(1+rnd.IntN(first-1), f.server.AppliedIndex())
		stillWaiting(ruleAnswer)
	}

	if rnd.IntN(4) == 0 {
		f.changeLeader()
		f.expect(ruleLeader, etcdserver.ErrLeaderChanged, reads...)
	} else {
		applied, lag := f.server.AppliedIndex(), rnd.Uint64N(4)
		f.answer(first+rnd.IntN(retries+1), applied+lag)
		for i := range lag {
			stillWaiting(ruleApplied)
			f.applyUpTo(applied + i + 1)
		}
		f.expect(ruleApplied, nil, reads...)
	}

	f.expect(ruleNext, errWaiting, next...)
	wantRequests := first + retries + min(1, len(next))
	expect(f, ruleShare, requestsLabel, wantRequests, f.requests)
	return next
}
