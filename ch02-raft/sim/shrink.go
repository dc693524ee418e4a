package sim

import "slices"

// Shrunk is the smallest failing case that [Shrink] found.
type Shrunk struct {
	Case    Case
	Failure *Violation
	Runs    int // number of runs that the search took
}

// Shrink searches for a smaller case that violates the same invariant as c, using at most the given
// number of runs. It tries removing actions first, then servers, and then whole kinds of faults. The
// search is deterministic.
func Shrink(engine Engine, c Case, failure *Violation, runs int) Shrunk {
	return ShrinkWith(func(c Case) *Violation {
		r, _ := Run(engine, c) // an invalid case does not count as a failure
		return r.Failure
	}, c, failure, runs)
}

// ShrinkWith is like [Shrink], but calls run to execute each case.
func ShrinkWith(run func(Case) *Violation, c Case, failure *Violation, runs int) Shrunk {
	s := &shrinker{run: run, best: Shrunk{Case: c, Failure: failure}, runs: runs}
	s.dropRest()
	s.dropActions()
	s.dropServers()
	s.dropFaults()
	s.dropActions()
	s.dropRest()
	return s.best
}

type shrinker struct {
	run  func(Case) *Violation
	best Shrunk
	runs int
}

// try runs c, and adopts c as the best case if c still violates the same invariant as the best case so far.
func (s *shrinker) try(c Case) bool {
	if s.best.Runs >= s.runs {
		return false
	}
	s.best.Runs++
	failure := s.run(c)
	if failure == nil || failure.Invariant != s.best.Failure.Invariant {
		return false
	}
	s.best.Case, s.best.Failure = c, failure
	return true
}

// dropRest tries to remove the actions that come after the failure, and to stop all faults at the time
// of the failure.
func (s *shrinker) dropRest() {
	c, at := s.best.Case, s.best.Failure.At
	c.Actions = slices.DeleteFunc(slices.Clone(c.Actions), func(a Action) bool { return a.At > at })
	c.Rates.Ticks = min(c.Rates.Ticks, at/Tick+1)
	s.try(c)
}

// dropActions tries to remove all the actions at once, then each half of them, then each quarter, and
// so on down to single actions. A removal is kept if the case still fails without those actions.
func (s *shrinker) dropActions() {
	for size := len(s.best.Case.Actions); size > 0; size /= 2 {
		for from := 0; from < len(s.best.Case.Actions); {
			c := s.best.Case
			to := min(from+size, len(c.Actions))
			c.Actions = slices.Concat(c.Actions[:from], c.Actions[to:])
			if !s.try(c) {
				from = to
			}
		}
	}
}

// dropServers tries smaller clusters, starting with the smallest. Whether a failure recurs in a
// different cluster is a matter of chance, so dropServers tries several seeds for each size.
func (s *shrinker) dropServers() {
	for nodes := 1; nodes < s.best.Case.Nodes; nodes++ {
		for attempt := range uint64(8) {
			c := fit(s.best.Case, nodes)
			c.Seed += attempt
			if s.try(c) {
				return
			}
		}
	}
}

// fit adapts a case to a smaller cluster. Actions that affected the removed servers are reassigned to
// the remaining servers.
func fit(c Case, nodes int) Case {
	all := uint64(1)<<nodes - 1
	fold := func(id uint64) uint64 {
		if id == 0 {
			return 0
		}
		return (id-1)%uint64(nodes) + 1
	}

	c.Nodes, c.Spares = nodes, min(c.Spares, nodes-1)
	var kept []Action
	for _, a := range c.Actions {
		a.Node, a.Peer = fold(a.Node), fold(a.Peer)
		if a.Kind == Partition {
			a.Arg &= all
		}
		if a.Kind != Partition || a.Arg != 0 && a.Arg != all {
			kept = append(kept, a)
		}
	}
	c.Actions = kept
	return c
}

// dropFaults tries to disable each kind of fault and each optional feature in turn.
func (s *shrinker) dropFaults() {
	for _, off := range []func(*Rates){
		func(r *Rates) { r.Loss = 0 },
		func(r *Rates) { r.Repeat = 0 },
		func(r *Rates) { r.Late, r.LateMax = 0, 0 },
		func(r *Rates) { r.Ordered = true },
		func(r *Rates) { r.DelayMax = r.DelayMin },
		func(r *Rates) { r.Torn = false },
		func(r *Rates) { r.LoseTail = false },
		func(r *Rates) { r.SyncMin, r.SyncMax = 0, 0 },
		func(r *Rates) { r.ApplyMax = 0 },
		func(r *Rates) { r.InstallMax = 0 },
		func(r *Rates) { r.DriftPercent = 0 },
		func(r *Rates) { r.CompactEvery = 0 },
		func(r *Rates) { r.KeepEvery = 0 },
		func(r *Rates) { r.LeaseRead = false },
		func(r *Rates) { r.CheckQuorum = r.LeaseRead },
		func(r *Rates) { r.PreVote = false },
	} {
		c := s.best.Case
		off(&c.Rates)
		if c.Rates != s.best.Case.Rates {
			s.try(c)
		}
	}
}
