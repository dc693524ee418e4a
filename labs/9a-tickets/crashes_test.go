package tickets

import (
	"fmt"
	"iter"
	"math/rand/v2"
	"runtime/debug"
	"slices"
	"testing"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/labs/9a-tickets/office"
	"insideetcd/labs/internal/explain"
	"insideetcd/labs/internal/seeds"

	"github.com/stretchr/testify/require"
)

const (
	offices = 3
	rounds  = 12 // each round has one crash, and one new order for each office
)

// TestSalesSurviveCrashes sells seats at three offices concurrently, while members are killed and restarted. Every
// order must get one seat and keep it, and no seat may be sold twice or skipped.
func TestSalesSurviveCrashes(t *testing.T) {
	s := &sale{hall: hallOn(start(t, offices)), rnd: seeds.Trace(90)}
	s.Tell("%s", seeds.Replay(seeds.Own()))

	// The IDs are shuffled, so that the key of a new order is sometimes a prefix of an existing key.
	for ids := range slices.Chunk(s.rnd.Perm(rounds*offices), offices) {
		var customers []*customer
		for at, id := range ids {
			customers = append(customers, s.arrive(order("guest", id+1), at))
		}
		// One customer is impatient, and also takes the order to the next office.
		impatient := customers[s.rnd.IntN(offices)]
		customers = append(customers, s.arrive(impatient.order, (impatient.office+1)%offices))

		s.serve(customers)
		s.restart()
		s.check(customers)
	}

	for i, o := range s.sold {
		expect(s, ruleKept, seatLabel, i+1, s.ask("Seat", office.Office.Seat, &visit{order: o, office: i % offices}))
		expect(s, ruleOnce, seatLabel, i+1, s.sell(o, nil))
	}
	expect(s, ruleNext, seatLabel, len(s.sold)+1, s.sell(order("ann", 1), nil))

	// The members have all caught up by now, so a stale read would go unnoticed otherwise.
	s.fallBehind()
	expect(s, ruleFresh, seatLabel, len(s.sold)+1, s.seat(order("ann", 1), nil))
	s.behind = false

	// The rounds above never make a read fail, and rarely make an office start over many times.
	s.repeatOrders()
	s.sellAfterConflicts()
}

// A sale serves several customers concurrently. Their calls overlap, but only one request is sent at a time,
// and the seed decides whose it is. A seed therefore reproduces a failure, even though the cluster runs in real
// time.
type sale struct {
	*hall
	rnd  *rand.Rand
	sold []office.Order // the orders that have a seat, starting with seat 1
}

// A customer is a call of Sell that pauses before each request.
type customer struct {
	visit
	resume  func() (isWrite, paused bool) // runs the call until it pauses again or returns
	isWrite bool                          // whether the next request may change the store
	done    bool
	seat    int
}

// arrive calls Sell at an office, and runs the call up to its first request.
func (s *sale) arrive(o office.Order, at int) *customer {
	c := &customer{visit: visit{order: o, office: at, faults: faults{}}}
	// The call needs no stop function, because it runs to its end unless the test fails.
	c.resume, _ = iter.Pull(func(yield func(bool) bool) {
		defer func() {
			if p := recover(); p != nil {
				panic(fmt.Sprintf("%v\n%s", p, debug.Stack())) // iter.Pull would drop the stack
			}
		}()
		c.pause = func(isWrite bool) { yield(isWrite) }
		c.seat = s.ask("Sell", office.Office.Sell, &c.visit)
	})
	c.step()
	return c
}

// step sends the customer's next request, and runs the call until it pauses again or returns.
func (c *customer) step() {
	isWrite, paused := c.resume()
	c.isWrite, c.done = isWrite, !paused
}

// serve sends the customers' requests in a random order until all calls have returned. One of the first three
// writes is interrupted by a crash.
func (s *sale) serve(customers []*customer) {
	writes, crashAt := 0, 1+s.rnd.IntN(3)
	for slices.ContainsFunc(customers, func(c *customer) bool { return !c.done }) {
		c := customers[s.rnd.IntN(len(customers))]
		switch {
		case c.done:
		case s.members[c.office].isKilled():
			// This office waits for its member, while the others keep selling.
			if s.rnd.IntN(3) == 0 {
				s.restart()
			}
		default:
			if c.isWrite {
				writes++
				if writes == crashAt {
					c.faults[c.requests+1] = s.crash(c.office)
				}
			}
			c.step()
		}
	}
}

// crash returns a fault that kills an office's member, or sometimes all members. That happens either before
// the request arrives, or after it has been executed but before the office gets the response.
func (s *sale) crash(at int) fault {
	lose := []fault{s.loseRequest, s.loseResponse}[s.rnd.IntN(2)]
	victims := s.members[at : at+1]
	if s.rnd.IntN(4) == 0 {
		victims = s.members
	}

	return func(send func() error) error {
		err := lose(send)
		for _, m := range victims {
			m.Kill()
			s.Tell(lang.Text{EN: "%s is killed", ZH: "%s被強制結束"}, m.Name)
		}
		s.settle()
		return err
	}
}

// restart starts the members that were killed, and waits until they serve requests.
func (s *sale) restart() {
	for _, m := range s.members {
		if m.isKilled() {
			require.NoError(s.T, m.Start())
			s.Tell(lang.Text{EN: "%s restarts", ZH: "%s重新啟動"}, m.Name)
		}
	}
	s.settle()
}

// check checks the seats that the customers of one round were given, and adds their orders to s.sold.
func (s *sale) check(customers []*customer) {
	for _, c := range customers {
		expect(s, ruleKept, valueLabel(c.order), c.seat, s.stored(c.order.Key()))
	}

	slices.SortStableFunc(customers, func(a, b *customer) int { return a.seat - b.seat })
	for _, c := range customers {
		if c.seat >= 1 && c.seat <= len(s.sold) {
			label := explain.Sprintf(lang.Text{EN: "owner of seat %d", ZH: "%d號座位的訂單"}, c.seat)
			expect(s, ruleAlone, label, s.sold[c.seat-1].Key(), c.order.Key())
			continue
		}
		s.sold = append(s.sold, c.order)
		label := explain.Sprintf(lang.Text{EN: "seat of %s", ZH: "%s的座位"}, c.order.Key())
		expect(s, ruleNext, label, len(s.sold), c.seat)
	}
}
