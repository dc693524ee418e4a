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

	"golang.org/x/sync/errgroup"
)

// A Fault is something that can go wrong in a cluster, or something disruptive that an operator does.
type Fault struct {
	// Name identifies the fault. It must not contain spaces.
	Name string

	// Do injects the fault, and returns once it is over. The result describes in a few words which
	// members were affected, or is "" if the fault could not be injected. An error ends the storm.
	Do func(context.Context, *Injection) (string, error)

	// outage is the longest that the fault can block the renewal of a lease if it is the only one in its round,
	// or 0 if there is no such promise.
	outage time.Duration

	losesMember bool // whether the fault makes the victim unavailable, and does nothing else
	isAlone     bool // whether the fault must be the only one in its round
}

const (
	// failover is the longest that a client needs to get away from a member that is lost. The member takes up to
	// two election timeouts to notice that it has no leader, and up to four more to end the client's stream.
	failover = 7 * electionTimeout

	// leaderFailover is like failover, for a leader that is cut off. As in etcd, a follower that has forwarded a
	// renewal to it waits for the request timeout, even after a new leader has been elected.
	leaderFailover = 5*time.Second + 4*electionTimeout

	// silentFailover is like failover, for a member that does not even close its connections.
	silentFailover = pingInterval + pingTimeout + failover
)

// Faults lists the faults that any cluster may be asked for.
var Faults = []Fault{
	{Name: "kill", Do: kill, outage: failover, losesMember: true},
	{Name: "kill-many", Do: killMany},
	{Name: "pause", Do: pause},
	{Name: "partition", Do: partition, outage: leaderFailover, losesMember: true},
	{Name: "cut-link", Do: cutLink},
	{Name: "one-way", Do: oneWay},
	{Name: "slow-link", Do: slowLink},
	{Name: "slow-disk", Do: slowDisk},
	{Name: "compact", Do: compact, outage: failover},
	{Name: "defrag", Do: defrag, outage: failover},
	{Name: "backup", Do: backup, outage: failover},
	{Name: "transfer", Do: transfer, outage: failover},
	{Name: "rolling", Do: rolling, outage: failover},
	{Name: "replace", Do: replace},
	{Name: "empty-disk", Do: emptyDisk, isAlone: true},
}

// SimulatedFaults lists further faults for a [Simulation].
var SimulatedFaults = []Fault{
	{Name: "power-cut", Do: powerCut, outage: silentFailover, losesMember: true},
	Ambush,
	{Name: "lose-follower", Do: loseFollower, outage: failover, losesMember: true},
	{Name: "reset", Do: reset},
	{Name: "slow-apply", Do: slowApply},
	{Name: "cut-clients", Do: cutClients},
}

// An Injection is a single occurrence of a [Fault]. It holds the random choices that were made for that
// occurrence.
type Injection struct {
	*round
	*rand.Rand
	duration time.Duration // how long the fault should last
	victim   *member       // the member to attack
	other    *member       // a different member, unless the cluster has only one

	isSingleLoss bool // whether the loss of the victim is the only fault in a simulated round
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

// injectFaults injects the faults of one round at random times, so that they may overlap. Once they are
// all over, it returns a description of each one that took place.
func (r *round) injectFaults(ctx context.Context, random *rand.Rand, faults []Fault) ([]string, error) {
	if len(faults) == 0 {
		sleep(ctx, seconds(r.leases.ttl)+2*time.Second)
	}

	descriptions := make([]string, len(faults))
	errs := make([]error, len(faults))
	favorite := r.members[random.IntN(len(r.members))]
	var all sync.WaitGroup
	for i, f := range faults {
		in := r.newInjection(random)
		in.isSingleLoss = f.losesMember && len(faults) == 1 && r.simulation != nil
		all.Go(func() {
			sleep(ctx, 300*time.Millisecond+time.Duration(in.Float64()*float64(len(faults))*float64(time.Second)))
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

func kill(ctx context.Context, in *Injection) (string, error) {
	return in.crash(ctx, in.cluster.Kill, in.victim)
}

func powerCut(ctx context.Context, in *Injection) (string, error) {
	return in.crash(ctx, in.simulation.PowerCut, in.victim)
}

// killMany takes down two members or all of them in quick succession. In a simulation, they lose power.
func killMany(ctx context.Context, in *Injection) (string, error) {
	in.duration /= 4 // keep the outage short, because clients can do little while it lasts
	endOne, gap := in.cluster.Kill, time.Duration(in.IntN(3))*500*time.Millisecond
	if in.simulation != nil {
		endOne = in.simulation.PowerCut
	}
	end := func(name string) {
		endOne(name)
		sleep(ctx, gap)
	}

	if in.IntN(3) == 0 {
		return in.crash(ctx, end, in.victim, in.other)
	}
	return in.crash(ctx, end, in.members...)
}

// Ambush is a series of brief faults, each of which strikes a member at some event inside it. It needs a [Simulation].
var Ambush = Fault{Name: "ambush", Do: ambush}

func ambush(ctx context.Context, in *Injection) (string, error) {
	waiting, cancel := context.WithTimeout(ctx, 3*time.Second+in.duration)
	defer cancel()

	var strikes errgroup.Group
	for count := 0; ; count++ {
		name, event := in.simulation.Await(waiting)
		if waiting.Err() != nil {
			return fmt.Sprint(count, " times"), strikes.Wait()
		}

		brief := in.newInjection(in.Rand)
		brief.setVictim(in.member(name))
		brief.duration = in.millis(20, 2000)
		fault := briefFaults[in.IntN(len(briefFaults))]
		strikes.Go(func() error {
			in.Log.Info("a brief fault begins", "fault", fault.Name, "victim", name, "event", event)
			return errorOf(fault.Do(ctx, brief))
		})
	}
}

// briefFaults lists the faults of an ambush. Some appear twice to make them more likely.
var briefFaults = []Fault{
	{Name: "power-cut", Do: powerCut}, {Name: "power-cut", Do: powerCut}, {Name: "kill", Do: kill},
	{Name: "transfer", Do: transfer}, {Name: "transfer", Do: transfer},
	{Name: "kill-many", Do: killMany}, {Name: "partition", Do: partition}, {Name: "compact", Do: compact},
	{Name: "reset", Do: reset},
}

func pause(ctx context.Context, in *Injection) (string, error) {
	return in.during(ctx, in.victim.Name, func(ctx context.Context) bool { return in.cluster.Pause(ctx, in.victim.Name) })
}

// partition cuts a member off from all of its peers.
func partition(ctx context.Context, in *Injection) (string, error) {
	for _, m := range in.members {
		defer in.cluster.Cut(in.victim.Name, m.Name)()
		defer in.cluster.Cut(m.Name, in.victim.Name)()
	}
	return in.hold(ctx, in.victim.Name)
}

// loseFollower is like partition, but spares the leader.
func loseFollower(ctx context.Context, in *Injection) (string, error) {
	if in.victim == in.leader(ctx) {
		in.victim = in.other
	}
	return partition(ctx, in)
}

// cutLink cuts the link between two members, both of which can still reach the others.
func cutLink(ctx context.Context, in *Injection) (string, error) {
	victim, other := in.victim.Name, in.other.Name
	defer in.cluster.Cut(victim, other)()
	defer in.cluster.Cut(other, victim)()
	return in.hold(ctx, victim+"|"+other)
}

// reset keeps breaking a member's connections.
func reset(ctx context.Context, in *Injection) (string, error) {
	return in.repeatedly(ctx, func(context.Context) error {
		in.simulation.Reset(in.victim.Name)
		return nil
	})
}

func cutClients(ctx context.Context, in *Injection) (string, error) {
	defer in.simulation.CutClients(in.victim.Name)()
	return in.hold(ctx, in.victim.Name)
}

// oneWay blocks either all traffic from a member to its peers, or all traffic from its peers to it.
func oneWay(ctx context.Context, in *Injection) (string, error) {
	victim := in.victim.Name
	outgoing := in.IntN(2) == 0
	for _, m := range in.members {
		from, to := m.Name, victim
		if outgoing {
			from, to = to, from
		}
		heal := in.cluster.Cut(from, to)
		defer heal()
	}

	if outgoing {
		return in.hold(ctx, "from "+victim)
	}
	return in.hold(ctx, "to "+victim)
}

// slowLink delays all traffic between a member and its peers.
func slowLink(ctx context.Context, in *Injection) (string, error) {
	in.cluster.Slow(in.victim.Name, in.millis(20, 600))
	defer in.cluster.Slow(in.victim.Name, 0)
	return in.hold(ctx, in.victim.Name)
}

// slowDisk delays every sync of one member, or sometimes of two.
func slowDisk(ctx context.Context, in *Injection) (string, error) {
	delay, affected := in.millis(20, 4000), in.victim.Name
	var other sync.WaitGroup
	defer other.Wait()
	isShared := in.IntN(3) == 0
	if isShared {
		affected += "+" + in.other.Name
	}

	return in.during(ctx, affected, func(ctx context.Context) bool {
		if isShared {
			other.Go(func() { in.cluster.SlowDisk(ctx, in.other.Name, delay) })
		}
		return in.cluster.SlowDisk(ctx, in.victim.Name, delay)
	})
}

// slowApply slows down a member's apply loop, often so much that it stalls.
func slowApply(ctx context.Context, in *Injection) (string, error) {
	return in.during(ctx, in.victim.Name, func(ctx context.Context) bool {
		in.simulation.SlowApply(ctx, in.victim.Name, in.millis(5, 20_000))
		return true
	})
}
