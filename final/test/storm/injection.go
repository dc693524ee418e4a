package storm

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"time"
)

// An Injection is a single occurrence of a [Fault]. It holds the random choices that were made for that
// occurrence.
type Injection struct {
	*round
	*rand.Rand
	duration time.Duration // how long the fault should last
	victim   *member       // the member to attack
	other    *member       // a different member, unless the cluster has only one

	isSingleLoss bool // whether the loss of the victim is the only fault, and the majority rule applies
}

// chooseFaults returns the different faults for a round. Processes get up to three. A simulation has time for
// many more rounds, so it also tries rounds with more faults, with none, and with just the loss of a member.
func (s *storm) chooseFaults(random *rand.Rand) (faults []Fault) {
	count := 1 + random.IntN(3)
	if s.simulation != nil {
		count = []int{0, 1, 2, 3, 3, 4, 5, 7}[random.IntN(8)]
	}

	order := random.Perm(len(s.Faults))
	loss := slices.IndexFunc(order, func(i int) bool { return s.Faults[i].losesMember })
	if s.simulation != nil && loss >= 0 && random.IntN(7) == 0 {
		return []Fault{s.Faults[order[loss]]}
	}
	for _, i := range order[:min(count, len(order))] {
		f := s.Faults[i]
		if len(faults) == 0 || (!f.isAlone && !faults[0].isAlone) {
			faults = append(faults, f)
		}
	}
	return faults
}

// isSingleLoss reports whether the loss of one member is the only fault in a round.
func isSingleLoss(faults []Fault) bool { return len(faults) == 1 && faults[0].losesMember }

// injectFaults injects the faults of one round at random times, so that they may overlap. Once they are
// all over, it returns a description of each one that took place.
func (r *round) injectFaults(ctx context.Context, random *rand.Rand, faults []Fault) ([]string, error) {
	if len(faults) == 0 {
		sleep(ctx, seconds(max(r.leases.ttl, r.heldLeases.ttl))+2*time.Second)
	}

	descriptions := make([]string, len(faults))
	errs := make([]error, len(faults))
	favorite := r.members[random.IntN(len(r.members))]
	var all sync.WaitGroup
	for i, f := range faults {
		in := r.newInjection(random)
		in.isSingleLoss = isSingleLoss(faults) && r.isPunctual()
		all.Go(func() {
			sleep(ctx, time.Duration(300+in.IntN(1000*len(faults)))*time.Millisecond)
			event := in.aim(ctx, favorite)
			r.Log.Info("a fault begins", "fault", f.Name, "victim", in.victim.Name, "event", event)

			var affected string
			affected, errs[i] = f.Do(ctx, in)
			r.Log.Info("a fault ends", "fault", f.Name, "affected", affected)
			if affected != "" {
				descriptions[i] = f.Name + " " + affected
			}
		})
	}
	all.Wait()

	return slices.DeleteFunc(descriptions, func(d string) bool { return d == "" }), errors.Join(errs...)
}

// newInjection returns an Injection with a source of random numbers of its own, which is seeded from random.
func (r *round) newInjection(random *rand.Rand) *Injection {
	return &Injection{round: r, Rand: rand.New(rand.NewPCG(random.Uint64(), 0))}
}

// setVictim sets the member to attack, and picks another member at random.
func (in *Injection) setVictim(m *member) {
	n := len(in.members)
	distance := 1 + in.IntN(max(1, n-1))
	in.victim, in.other = m, in.members[(slices.Index(in.members, m)+distance)%n]
}

// millis returns a random duration between low and high milliseconds. Every order of magnitude in that range is
// equally likely.
func (in *Injection) millis(low, high float64) time.Duration {
	return time.Duration(low*math.Pow(high/low, in.Float64())) * time.Millisecond
}

// aim chooses the duration of the fault, and the members to attack. The victim is often the leader, and often the
// round's favorite, so that several faults hit the same member. In a simulation, aim may instead wait for an event
// in any member, which then becomes the victim. It returns that event, or "".
func (in *Injection) aim(ctx context.Context, favorite *member) (event string) {
	in.duration = in.millis(500, 8000)
	if in.isSingleLoss {
		in.duration = seconds(in.leases.ttl) + 2*electionTimeout // long enough for a lease to expire
	}

	var victim *member
	anyone := in.members[in.IntN(len(in.members))]
	switch choice := in.IntN(8); {
	case choice < 3:
		victim = favorite
	case choice < 5:
		victim = in.leader(ctx)
	case choice < 7 && in.simulation != nil:
		ctx, cancel := context.WithTimeout(ctx, 4*time.Second)
		defer cancel()
		var name string
		name, event = in.simulation.Await(ctx)
		victim = in.member(name)
	}

	in.setVictim(cmp.Or(victim, anyone))
	return event
}

// member returns the member with the given name, or nil if there is none.
func (s *storm) member(name string) *member {
	for _, m := range s.members {
		if m.Name == name {
			return m
		}
	}
	return nil
}

// hold waits for the duration of the fault. It then returns the description that [Fault.Do] needs,
// which names the affected members and the duration, as in "m1 2.5s".
func (in *Injection) hold(ctx context.Context, affected string) (string, error) {
	return in.during(ctx, affected, func(lasting context.Context) bool {
		<-lasting.Done()
		if in.isSingleLoss {
			in.awaitMajority(ctx, in.victim)
		}
		return true
	})
}

// during is like hold, but calls inject with a context that is done when the fault should be over. If inject
// reports that it could not inject the fault, the description is empty.
func (in *Injection) during(ctx context.Context, affected string, inject func(context.Context) bool) (string, error) {
	ctx, cancel := context.WithTimeout(ctx, in.duration)
	defer cancel()
	if !inject(ctx) {
		return "", nil
	}
	return fmt.Sprintf("%s %.1fs", affected, in.duration.Seconds()), nil
}

// claim reserves a member for a fault that takes it down, and reports whether that was possible. A member that has
// failed is left alone, because restarting it would hide the failure. The caller must unlock m.busy afterward.
func (s *storm) claim(m *member) bool { return s.cluster.Err(m.Name) == nil && m.busy.TryLock() }

// crash calls end to take down each of the victims, and restarts them after the duration of the fault.
func (in *Injection) crash(ctx context.Context, end func(name string), victims ...*member) (_ string, err error) {
	var names []string
	for _, m := range victims {
		if !in.claim(m) {
			continue
		}
		end(m.Name)
		names = append(names, m.Name)
		defer m.busy.Unlock()
		defer func() { err = errors.Join(err, in.cluster.Start(m.Name)) }()
	}

	if len(names) == 0 {
		return "", nil
	}
	return in.hold(ctx, strings.Join(names, "+"))
}
