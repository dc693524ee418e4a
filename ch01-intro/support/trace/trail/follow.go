package trail

import (
	"slices"

	"insideetcd/ch01-intro/hop"
)

// Follow returns the hops that belong to one call, in chronological order. It finds them by
// following the links between IDs. For example, suppose that call 7 is proposed with request ID 52,
// and that the apply loop finds ID 52 in the entry with term 2 and index 9. Then all hops that
// mention that entry, on any member, belong to call 7.
func Follow(hops []hop.Hop, call uint64) []hop.Hop {
	known := knownIDs{
		call:      call,
		requests:  map[uint64]bool{},
		terms:     map[uint64]uint64{},
		rounds:    map[[2]uint64]bool{},
		revisions: map[int64]bool{},
	}

	// Keep scanning until a pass finds no new IDs.
	for before := -1; before < known.count(); {
		before = known.count()
		for _, h := range hops {
			if known.match(h.IDs) {
				known.add(h.IDs)
			}
		}
	}

	hops = slices.DeleteFunc(slices.Clone(hops), func(h hop.Hop) bool { return !known.match(h.IDs) })
	// The sort is stable because a coarse clock can give several hops the same time.
	slices.SortStableFunc(hops, func(a, b hop.Hop) int { return a.At.Compare(b.At) })
	return relevantHops(hops)
}

// relevantHops removes the hops that a request's response does not depend on. For example, every member
// applies the request's log entry, but this matters only on the member that returns the result to the
// client. In addition, the hops that send an entry to several followers are merged into one hop.
func relevantHops(hops []hop.Hop) []hop.Hop {
	asked, follows := map[string]bool{}, map[string]bool{}
	for _, h := range hops {
		asked[h.Member] = asked[h.Member] || h.Call != 0
		follows[h.Member] = follows[h.Member] || h.Step == hop.Received
	}

	hops = slices.DeleteFunc(hops, func(h hop.Hop) bool {
		switch h.Step {
		case hop.Applying, hop.Stored, hop.Applied:
			return !asked[h.Member]
		case hop.Counted:
			return true
		case hop.Saving, hop.Committed:
			return !asked[h.Member] && follows[h.Member]
		}
		return false
	})

	return slices.CompactFunc(hops, func(a, b hop.Hop) bool {
		a.Peer = b.Peer
		return a.Member == b.Member && a.Step == b.Step && a.IDs == b.IDs
	})
}

// knownIDs is the set of IDs that are known to belong to a call.
type knownIDs struct {
	call      uint64
	requests  map[uint64]bool
	terms     map[uint64]uint64  // maps an entry's index to its term
	rounds    map[[2]uint64]bool // keyed by term and round
	revisions map[int64]bool
}

func (n knownIDs) count() int {
	return len(n.requests) + len(n.terms) + len(n.rounds) + len(n.revisions)
}

func (n knownIDs) match(of hop.IDs) bool {
	term, hasEntry := n.terms[of.Index]
	switch {
	case of.Call != 0:
		return of.Call == n.call // several readers may share one ReadIndex request
	case of.Request != 0 && n.requests[of.Request]:
		return true
	case of.Round != 0:
		return n.rounds[[2]uint64{of.Term, of.Round}]
	case hasEntry && (of.Term == 0 || of.Term == term):
		return true
	}
	return n.revisions[of.Revision]
}

func (n knownIDs) add(of hop.IDs) {
	if of.Request != 0 {
		n.requests[of.Request] = true
	}
	if of.Round != 0 {
		n.rounds[[2]uint64{of.Term, of.Round}] = true
	}
	if of.Index != 0 && of.Term != 0 {
		n.terms[of.Index] = of.Term
	}
	if of.Revision != 0 {
		n.revisions[of.Revision] = true
	}
}
