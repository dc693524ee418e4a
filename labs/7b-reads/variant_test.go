package reads

import (
	"math/rand/v2"
	"testing"
	"time"

	"insideetcd/ch07-server/etcdserver"
	"insideetcd/labs/internal/seeds"
)

// The numbers of the variant, see README.md. An assignment replaces the zeros.
var maxLag = 0
var waitMillis = 0

func TestAMemberThatIsFarBehind(t *testing.T) {
	gaveUp := etcdserver.ErrTimeout
	lag, patience := uint64(maxLag), time.Duration(waitMillis)*time.Millisecond
	if maxLag == 0 {
		gaveUp, lag, patience = errWaiting, 10, time.Second
	}
	seeds.Drawn(func(rnd *rand.Rand) {
		follow(t, func(f *follower) {
			applied := 4 + rnd.Uint64N(5)
			a, b, c := f.read(), f.read(), f.read()
			f.applyUpTo(applied)
			f.answer(1, applied-1)
			f.expect(ruleBehind, nil, a)

			f.pass(time.Duration(1+rnd.IntN(400)) * time.Millisecond)
			f.answer(2, applied+lag)
			f.pass(patience - time.Millisecond)
			f.expect(ruleBehind, errWaiting, b, c)
			f.pass(time.Millisecond)
			f.expect(ruleBehind, gaveUp, b, c)

			f.applyUpTo(applied + lag)
			d := f.read()
			f.answer(3, f.server.AppliedIndex()+lag+1)
			f.expect(ruleBehind, gaveUp, d)
		})
	})
}
