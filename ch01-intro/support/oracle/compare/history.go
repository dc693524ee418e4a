package compare

import (
	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch01-intro/model"
	"insideetcd/ch01-intro/support/oracle/draw"
	"math/rand/v2"
	"slices"
)

// Step is one step of a history: a seed that determines the request.
type Step uint64

// History returns the steps of a seed.
func History(seed uint64, n int) []Step {
	random := rand.New(rand.NewPCG(seed, 1))
	steps := make([]Step, n)
	for i := range steps {
		steps[i] = Step(random.Uint64())
	}
	return steps
}

// What a step can do instead of a request.
type (
	watch      struct{ request *pb.WatchCreateRequest }
	watchCheck struct{} // at all watches
	cancel     struct{} // the oldest watch
	// expiry grants a lease, puts keys with it and waits for its end.
	expiry struct {
		id   int64
		keys []string
	}
)

// draw returns what is done in the step.
func (step Step) draw(s *model.Store, o Options) any {
	random := rand.New(rand.NewPCG(uint64(step), 2))
	if o.Accounts { // one stream has all watches, and one user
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

// Shrink looks for a shorter history that diverges too: it leaves out pieces, large ones first, and
// keeps a shorter history if it still diverges. It calls diverges at most budget times, and returns
// the shortest history with its divergence.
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
