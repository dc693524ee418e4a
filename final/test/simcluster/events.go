package simcluster

import (
	"context"
	"fmt"
	"math"
	"slices"
	"time"

	"insideetcd/ch01-intro/hop"
)

// These are steps that package hop does not mark.
const (
	syncingSnapshot   hop.Step = "syncing-snapshot"
	receivingDatabase hop.Step = "receiving-database"
	receivedDatabase  hop.Step = "received-database"
	installing        hop.Step = "installing"
	compacted         hop.Step = "compacted"
)

// events lists the steps at which a fault can strike. No goroutine holds a sync.Mutex at any of them. Otherwise a
// pause at that step could stop the clock, because virtual time stands still while a goroutine waits for a mutex.
var events = []hop.Step{
	hop.Proposed, hop.Appended, hop.Replicated, hop.Received, hop.Saving, hop.Saved, hop.Acknowledged,
	hop.Committed, hop.Applying, hop.Applied, hop.Confirming, hop.Confirmed, hop.Renewed,
	hop.Started, hop.Voted, hop.Candidate, hop.Leader, hop.Follower,
	syncingSnapshot, receivingDatabase, receivedDatabase, installing, compacted,
}

// A sighting says that a member has reached a step.
type sighting struct {
	member string
	step   hop.Step
}

// Await implements [storm.Simulation].
func (c *Cluster) Await(ctx context.Context) (member, event string) {
	select {
	case s := <-c.sightings:
		return s.member, string(s.step)
	case <-ctx.Done():
		return "", ""
	}
}

// reach may set off a fault that is waiting for an event, and then gives it time to strike. The more often a step
// has been reached, the less likely that is, so that a rare step gets at least as many faults as a frequent one.
func (p *process) reach(step hop.Step) {
	if p.alive.Err() != nil || !slices.Contains(events, step) {
		return
	}

	c := p.cluster
	c.mu.Lock()
	c.reached[step]++
	isChosen := c.random.Float64() < 10*math.Pow(float64(c.reached[step]), -1.5)
	hold := oneOf[time.Duration](c.random, 1, 1, 30, 300) * time.Millisecond
	c.mu.Unlock()
	if !isChosen {
		return
	}

	select {
	case c.sightings <- sighting{p.Name, step}:
		time.Sleep(hold)
	default: // no fault is waiting
	}
}

// hop is the server's [hop.Hook].
func (p *process) hop(step hop.Step, of hop.IDs) {
	if step == hop.Applying { // check before a fault gives the disk time to catch up
		p.checkDurable(position{of.Term, of.Index})
	}

	p.reach(step)
	switch step {
	case hop.Applying:
		if !p.hasApplied && of.Index <= p.recovered {
			time.Sleep(p.cluster.conditions.LoadTime)
		}
		p.hasApplied = true
		p.suffer(&p.slowApply)
		p.checkRaftWaits(position{of.Term, of.Index})
	case hop.Taken:
		time.Sleep(100 * time.Microsecond) // lets a request arrive while a watch stream has a backlog
	case hop.Applied:
		p.checkPeers(of.Index)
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

// A firstState is the state of the first member that applied an entry.
type firstState struct {
	state
	member string
	at     time.Time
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

	if got.Compacted != p.compactRevision {
		p.compactRevision = got.Compacted
		defer p.reach(compacted)
	}

	c := p.cluster
	c.mu.Lock()
	first, isKnown := c.states[index]
	if !isKnown {
		c.states[index] = firstState{got, p.Name, time.Now()}
	}
	c.mu.Unlock()

	// The first member may be the one that is wrong, in which case its clients have noticed already.
	if isKnown && got != first.state {
		c.violateAt(first.at, fmt.Errorf("after entry %d, %s is in the state %+v, but %s was in %+v",
			index, p.Name, got, first.member, first.state))
	}
}
