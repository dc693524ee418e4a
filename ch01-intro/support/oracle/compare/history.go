package compare

import (
	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch01-intro/model"
	"insideetcd/ch01-intro/support/oracle/draw"
	"math/rand/v2"
	"slices"
)

// A Step is the random seed from which one request or other action is generated. A sequence of steps
// is called a history.
type Step uint64

// History generates n steps from a seed.
func History(seed uint64, n int) []Step {
	random := rand.New(rand.NewPCG(seed, 1))
	steps := make([]Step, n)
	for i := range steps {
		steps[i] = Step(random.Uint64())
	}
	return steps
}

// These are the actions that a step can take other than sending a request.
type (
	watch      struct{ request *pb.WatchCreateRequest }
	watchCheck struct{} // compares the events of all watches
	cancel     struct{} // cancels the oldest watch

	// expiry grants a lease, attaches keys to it, and waits for it to expire.
	expiry struct {
		id   int64
		keys []string
	}
)

// draw generates the step's request or action, given the current state of the model.
func (step Step) draw(s *model.Store, o Options) any {
	random := rand.New(rand.NewPCG(uint64(step), 2))
	if o.Accounts { // generate no watches, because they would all share one stream and therefore one user
		return draw.Request(random, s, draw.Options{Accounts: true})
	}
	if o.Expiry && random.IntN(500) == 0 {
		key := func() string { return draw.Keys[random.IntN(len(draw.Keys))] }
		return expiry{id: 100 + random.Int64N(1<<40), keys: []string{key(), key()}}
	}

	switch n := random.IntN(100); {
	case n < 6:
		return watch{draw.Watch(random, s)}
	case n < 10:
		return watchCheck{}
	case n == 10:
		return cancel{}
	}
	return draw.Request(random, s, draw.Options{StoreOnly: o.StoreOnly})
}

// Shrink searches for a shorter list of steps on which the target still diverges from the model. It
// tries removing runs of steps, starting with long runs, and keeps a removal if the remaining steps
// still diverge. It calls diverges at most budget times, and returns the shortest list that it found
// along with that list's divergence.
func Shrink(steps []Step, first *Divergence, budget int, diverges func([]Step) *Divergence) ([]Step, *Divergence) {
	for size := (len(steps) + 1) / 2; size > 0; {
		isShorter := false
		for at := 0; at < len(steps) && budget > 0; {
			budget--
			shorter := slices.Concat(steps[:at], steps[min(at+size, len(steps)):])
			if d := diverges(shorter); d != nil {
				steps, first = shorter, d
				isShorter = true
			} else {
				at += size
			}
		}
		if budget <= 0 || (size == 1 && !isShorter) {
			break
		}
		size = max(1, size/2)
	}
	return steps, first
}
