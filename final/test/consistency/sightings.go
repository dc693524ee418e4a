package consistency

import (
	"slices"
	"sort"
	"time"
)

// A sighting records the first time that any client saw a given revision or a later one.
type sighting struct {
	revision int64
	at       time.Duration
	witness  any
}

// See tells the checker that a client saw a revision at the given time. The witness is the
// [Operation.Source] of the operation whose response contained the revision, or nil.
func (c *Checker) See(revision int64, at time.Duration, witness any) {
	if revision <= c.HighestAt(at) {
		return
	}
	// The new sighting replaces any that happened later but did not show a higher revision.
	from := c.sightingsUntil(at)
	to := c.sightingsBelow(revision + 1)
	c.sightings = slices.Replace(c.sightings, from, to, sighting{revision, at, witness})
}

// HighestAt returns the highest revision that any client had seen by the given time.
func (c *Checker) HighestAt(at time.Duration) int64 {
	return c.sightings[max(c.sightingsUntil(at)-1, 0)].revision
}

// Highest returns the highest revision that any client has seen.
func (c *Checker) Highest() int64 { return c.HighestAt(Never) }

// firstSeen returns the earliest sighting of the given revision or a later one. The revision must not
// be greater than c.Highest().
func (c *Checker) firstSeen(revision int64) sighting { return c.sightings[c.sightingsBelow(revision)] }

// sightingsUntil returns the number of sightings at or before the given time.
func (c *Checker) sightingsUntil(at time.Duration) int {
	return sort.Search(len(c.sightings), func(i int) bool { return c.sightings[i].at > at })
}

// sightingsBelow returns the number of sightings of revisions below the given one.
func (c *Checker) sightingsBelow(revision int64) int {
	return sort.Search(len(c.sightings), func(i int) bool { return c.sightings[i].revision >= revision })
}
