package simcluster

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"insideetcd/ch01-intro/hop"
)

// These steps happen on a member's disk, where package hop does not see them.
const (
	syncingSnapshot hop.Step = "syncing-snapshot"
	installing      hop.Step = "installing"
)

// These are the steps at which a fault can strike. No goroutine holds a sync.Mutex at any of them. Otherwise a
// pause at that step could stop the clock, because virtual time stands still while a goroutine waits for a mutex.
var (
	commonEvents = []hop.Step{
		hop.Proposed, hop.Appended, hop.Replicated, hop.Received, hop.Saving, hop.Saved, hop.Acknowledged,
		hop.Committed, hop.Applying, hop.Applied, hop.Confirming, hop.Confirmed, hop.Renewed,
	}
	rareEvents = []hop.Step{hop.Started, hop.Voted, hop.Candidate, hop.Leader, hop.Follower, syncingSnapshot, installing}
)

// An ambush is a fault that is waiting for any of several steps.
type ambush struct {
	steps   []hop.Step
	hold    time.Duration // how long the goroutine that reaches a step is held there
	reached chan sighting
}

// A sighting says that a member has reached a step.
type sighting struct {
	member string
	step   hop.Step
}

// Await implements [storm.Simulation].
func (c *Cluster) Await(ctx context.Context, random *rand.Rand) (member, event string) {
	a := &ambush{
		steps:   []hop.Step{oneOf(random, commonEvents...)},
		hold:    oneOf[time.Duration](random, 1, 30, 300) * time.Millisecond,
		reached: make(chan sighting),
	}
	if random.IntN(3) > 0 {
		a.steps = []hop.Step{oneOf(random, rareEvents...), oneOf(random, rareEvents...)}
	}

	c.mu.Lock()
	c.ambushes = append(c.ambushes, a)
	c.mu.Unlock()
	defer func() {
		c.mu.Lock()
		defer c.mu.Unlock()
		c.ambushes = slices.DeleteFunc(c.ambushes, func(other *ambush) bool { return other == a })
	}()

	select {
	case s := <-a.reached:
		return s.member, string(s.step)
	case <-ctx.Done():
		return "", ""
	}
}

// reach sets off the faults that are waiting for a step, and gives them time to strike.
func (p *process) reach(step hop.Step) {
	if p.alive.Err() != nil {
		return
	}

	var hold time.Duration
	p.cluster.mu.Lock()
	for _, a := range p.cluster.ambushes {
		if slices.Contains(a.steps, step) {
			select {
			case a.reached <- sighting{p.Name, step}:
				hold = a.hold
			default: // another member was first
			}
		}
	}
	p.cluster.mu.Unlock()

	time.Sleep(hold)
}

// hop is the server's [hop.Hook].
func (p *process) hop(step hop.Step, of hop.IDs) {
	p.reach(step)
	switch step {
	case hop.Applying:
		p.suffer(&p.slowApply)
	case hop.Applied:
		p.checkState(of.Index)
	}
}

// A delay is a fault that makes each operation of some kind take longer. The zero value is no fault.
type delay struct {
	each time.Duration
	over <-chan struct{} // closed when the fault is over
}

// SlowApply implements [storm.Simulation].
func (c *Cluster) SlowApply(ctx context.Context, name string, each time.Duration) {
	c.impose(ctx, &c.member(name).slowApply, each)
}

// impose sets a delay until ctx is done.
func (c *Cluster) impose(ctx context.Context, d *delay, each time.Duration) {
	set := func(to delay) {
		c.mu.Lock()
		defer c.mu.Unlock()
		*d = to
	}
	set(delay{each, ctx.Done()})
	<-ctx.Done()
	set(delay{})
}

// suffer waits for as long as a delay demands.
func (p *process) suffer(d *delay) {
	p.cluster.mu.Lock()
	current := *d
	p.cluster.mu.Unlock()

	if current.each > 0 {
		select {
		case <-time.After(current.each):
		case <-current.over:
		}
	}
}

// A state sums up a member's stores in a few numbers that are cheap to get after every entry.
type state struct {
	Revision, Compacted int64
	AuthRevision        uint64
	Alarms              int
}

// checkState checks that the member is in the same state as the first member that applied the entry at index.
// While a member replays its log after a restart, its database is already further than that.
func (p *process) checkState(index uint64) {
	if p.alive.Err() != nil {
		return
	}
	s := p.server
	index = max(index, p.recovered)
	got := state{s.KV().Rev(), s.KV().FirstRev(), s.AuthStore().Revision(), len(s.Alarms())}

	c := p.cluster
	c.mu.Lock()
	want, isKnown := c.states[index]
	if !isKnown {
		c.states[index] = got
	}
	c.mu.Unlock()

	if isKnown && got != want {
		c.violate(fmt.Errorf("after entry %d, %s is in the state %+v, but another member was in %+v", index, p.Name, got, want))
	}
}
