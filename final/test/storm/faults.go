package storm

import (
	"context"
	"fmt"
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
	// requestTimeout is how long a member waits for the result of a request.
	requestTimeout = 5*time.Second + 2*electionTimeout

	// failover is the longest that a client needs to get away from a member that is lost. The member takes up to
	// two election timeouts to notice that it has no leader, and up to four more to end the client's stream.
	failover = 7 * electionTimeout

	// leaderFailover is like failover, for a leader that is cut off. As in etcd, a follower that has forwarded a
	// renewal to it waits for the request timeout, even after a new leader has been elected.
	leaderFailover = requestTimeout + 2*electionTimeout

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

func ambush(ctx context.Context, in *Injection) (description string, _ error) {
	waiting, cancel := context.WithTimeout(ctx, 3*time.Second+in.duration)
	defer cancel()

	var strikes errgroup.Group
	for count := 1; ; count++ {
		name, event := in.simulation.Await(waiting)
		if waiting.Err() != nil {
			return description, strikes.Wait()
		}
		description = fmt.Sprint("×", count)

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
	return in.during(ctx, in.victim.Name, func(ctx context.Context) bool {
		return in.cluster.Pause(ctx, in.victim.Name)
	})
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

// SlowLeader delays every sync of the leader, for long enough that a lease could expire. The disk does not stall,
// so renewed leases have to survive.
var SlowLeader = Fault{Name: "slow-leader", Do: slowLeader, outage: failover, isAlone: true}

func slowLeader(ctx context.Context, in *Injection) (string, error) {
	leader, delay := in.leader(ctx), in.millis(150, 400) // at the upper end, the leader hands over
	if leader == nil {
		return "", nil
	}
	in.duration = seconds(in.leases.ttl) + 2*electionTimeout
	return in.during(ctx, leader.Name, func(ctx context.Context) bool {
		return in.cluster.SlowDisk(ctx, leader.Name, delay)
	})
}

// slowApply slows down a member's apply loop, often so much that it stalls. If the queues are short, the stall
// may outlast the request timeout, after which a member with a full queue rejects proposals and stops leading.
func slowApply(ctx context.Context, in *Injection) (string, error) {
	delay := in.millis(5, 20_000)
	if in.ShedsLoad && in.IntN(2) == 0 {
		in.duration += requestTimeout
		delay = in.duration
	}

	return in.during(ctx, in.victim.Name, func(ctx context.Context) bool {
		in.simulation.SlowApply(ctx, in.victim.Name, delay)
		return true
	})
}
