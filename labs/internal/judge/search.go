package judge

import (
	"math/rand/v2"
	"slices"

	"insideetcd/ch02-raft/sim"
)

// This file searches for bugs that nobody has anticipated. Faults at random times find few of them, because a cluster
// spends nearly all of its time exchanging heartbeats. The search does four things instead:
//
//   - It changes leaders all the time, and lets each work with a bare majority or less, so that the logs diverge and
//     no spare copy hides a mistake.
//   - It strikes just after a node has done something that is still rare in this run (moments.go).
//   - It keeps returning to the node that it struck last, because many bugs need two accidents at the same node.
//   - It uses a different mix of faults for each seed.
//
// A plan is a list of actions. Each has its own seed and chooses its nodes only when its turn comes, so a plan still
// makes sense after actions have been removed from it to minimize a failure.

// These are the kinds of action, apart from sim.Request. See [director.act] for what they do.
const (
	nominate = "nominate"
	elect    = "elect"
	rewire   = "rewire"
	proceed  = "proceed"
	lurk     = "lurk"
	load     = "load"
	idle     = "idle"
	probe    = "probe"
	haunt    = "haunt"
	stall    = "stall"
	cutPower = "cut power"
	blackout = "blackout"
)

// drawPlan generates the settings and the actions for the run with the given seed.
func (t trial) drawPlan(seed uint64) sim.Case {
	g := generator{Rand: rand.New(rand.NewPCG(seed, 1))}
	plan := sim.Case{
		Seed:  seed,
		Nodes: t.check.nodes[seed%uint64(len(t.check.nodes))],
		Rates: sim.Rates{ElectionTicks: 10, HeartbeatTicks: 2, Ordered: true, Torn: !g.oneIn(4)},
	}
	if t.Stage >= 5 { // the stage that introduces snapshots
		plan.Rates.CompactEvery = 12
	}

	var kinds []string
	switch {
	case t.check.faults:
		g.disturb(&plan.Rates)
		kinds = g.faults(t.Stage)
	case t.check.schedule == nil:
		for range 40 + g.IntN(80) {
			kinds = append(kinds, pick(g, sim.Request, sim.Request, sim.Request, proceed))
		}
	}

	for i, kind := range kinds {
		plan.Actions = append(plan.Actions, sim.Action{At: int64(i), Kind: kind, Arg: g.Uint64()})
	}
	return plan
}

// disturb chooses the settings of a run with faults. See [director.next] for their effects.
func (g generator) disturb(rates *sim.Rates) {
	rates.HeartbeatTicks = pick(g, 2, 3, 3)
	rates.Ordered = g.oneIn(3)
	rates.Loss = pick(g, 0, 0, 20, 100)
	rates.Repeat = pick(g, 0, 0, 20, 100)
	if rates.CompactEvery > 0 {
		rates.CompactEvery = pick[uint64](g, 3, 5, 5, 8, 20)
	}
}

// faults returns the kinds of the actions for a run with faults. They form episodes, in which a leader may be elected,
// gets some work, and is disturbed while it does that work.
func (g generator) faults(stage int) (kinds []string) {
	possible := []string{haunt, haunt, rewire}
	if stage >= 3 {
		possible = append(possible, probe)
	}
	if stage >= 4 {
		possible = append(possible, cutPower, cutPower, stall)
	}
	strikes := []string{pick(g, possible...), pick(g, possible...), pick(g, possible...), pick(g, possible...)}
	calm := pick(g, 1, 1, 2, 4) // the average number of episodes for which a leader lasts

	maybe := func(oneIn int, some ...string) {
		if g.oneIn(oneIn) {
			kinds = append(kinds, some...)
		}
	}
	for range 16 {
		if len(kinds) == 0 || g.oneIn(calm) {
			maybe(3, nominate) // a rival, whose requests for votes may turn up later
			maybe(1, nominate)
			maybe(4, pick(g, strikes...))
			maybe(1, elect)
			maybe(2, pick(g, strikes...))
			maybe(4, pick(g, strikes...))
		}
		maybe(2, rewire)
		if stage >= 3 {
			maybe(6, load)
			maybe(1, slices.Repeat([]string{sim.Request}, g.IntN(4))...)
		}
		for range g.IntN(3) {
			maybe(1, lurk, pick(g, strikes...))
		}
		maybe(2, pick(g, proceed, proceed, lurk))
		maybe(16, idle)
		if stage >= 4 {
			maybe(32, blackout)
		}
	}
	return kinds
}

// search performs the actions of the plan.
func search(d *director) {
	if !d.check.faults && d.Stage > 1 {
		d.settle()
	}
	for _, action := range d.plan.Actions {
		if d.hasFailed() {
			return
		}
		d.action = action.At
		d.Rand = rand.New(rand.NewPCG(action.Arg, 0))
		d.act(action.Kind)
	}
}

func (d *director) act(kind string) {
	switch kind {
	case sim.Request:
		d.sendRandom(d.anyLeader())
	case nominate:
		d.nominate()
	case elect: // Stop before the winner has told anyone.
		d.until(2, d.candidate.leads)
	case rewire:
		d.rewire()
	case proceed:
		d.wait(1 + d.IntN(2*d.plan.Rates.HeartbeatTicks))
	case lurk:
		d.lurk()
	case load: // Leave the nodes that are cut off far behind.
		for range 3 + d.IntN(8) {
			d.sendRandom(d.leader())
			d.wait(1)
		}
	case idle: // Let elections happen, and leases expire, on their own.
		d.clocks(d.members...)
		d.wait(d.timeouts(1 + d.IntN(3)))
	case probe:
		d.probe()
	case haunt:
		d.haunt(d.victim())
	case stall:
		d.slow(d.victim())
	case cutPower:
		d.restart(d.victim())
	case blackout:
		d.restart(d.members...)
	}
}

// victim returns the node to strike, which is usually the one that the search is focused on.
func (d *director) victim() *member {
	if d.oneIn(4) {
		d.focus = pick(d, d.members...)
	}
	return d.focus
}

// anyLeader usually returns the newest leader, but sometimes one that has been deposed, or any node.
func (d *director) anyLeader() *member {
	if other := pick(d, d.members...); d.oneIn(8) || other.leads() && d.oneIn(2) {
		return other
	}
	return d.leader()
}

// groupOf returns m together with other members, chosen at random.
func (d *director) groupOf(m *member, size int) []*member {
	others := slices.DeleteFunc(d.shuffled(), func(other *member) bool { return other == m })
	return append(others[:size-1], m)
}

// nominate makes a node campaign among a bare majority. It prefers nodes that ought to win, but also tries others.
func (d *director) nominate() {
	for _, m := range d.members {
		if d.oneIn(2) {
			d.fast(m)
		}
	}

	var candidate *member
	var voters []*member
	for range pick(d, 1, 8, 8, 8) {
		candidate = pick(d, d.members...)
		voters = d.groupOf(candidate, d.plan.Nodes/2+1)[:d.plan.Nodes/2]
		isInOffice := candidate.leads() && candidate == d.leader()
		if !isInOffice && !slices.ContainsFunc(voters, candidate.isBehind) {
			break
		}
	}

	d.fast(candidate)
	if d.Stage >= 6 || d.usesPreVote || d.oneIn(4) {
		d.forget(voters...)
	}
	d.campaign("candidate", candidate, voters...)
	d.candidate = candidate
	d.focus = pick(d, candidate, voters[0])
}

// rewire changes which links are open and whose clocks run.
func (d *director) rewire() {
	leader := d.anyLeader()
	d.clocks(leader)
	if d.oneIn(4) {
		d.clocks(d.members...)
	}

	if d.oneIn(6) {
		open := d.Uint64() | d.Uint64() // one bit for each direction of each link
		d.link(func(from, to *member) bool { return open>>(8*from.id+to.id)&1 == 1 })
		return
	}
	half := d.plan.Nodes / 2
	d.connect(d.groupOf(leader, pick(d, half, half, half+1, half+1, d.plan.Nodes))...)
}

// probe sends a read to every node that believes that it leads. It then tempts them to answer, with old replies.
func (d *director) probe() {
	for _, m := range d.members {
		if m.leads() || m == d.focus {
			d.send(m, everything)
			if d.oneIn(2) {
				d.haunt(m)
			}
		}
	}
}
