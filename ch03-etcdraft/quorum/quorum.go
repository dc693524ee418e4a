// Package quorum answers two questions about a set of voters: up to which index does a majority
// have the log, and has a majority granted its vote? In a joint configuration (Raft §6) two sets
// must agree.
//
// Example: five voters, and the index up to which each is known to have the log.
//
//	voter          1    2    3    4    5
//	index          9    5    7    ?    8        ? = not known, counts as 0
//	sorted         0    5    7    8    9
//	                         ▲ three of five have at least 7: committed index 7
//
// The same with voter 4 at 9 gives 8. All functions depend only on their arguments; package tracker
// has the votes and the indexes.
package quorum

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"slices"
	"strconv"
	"strings"
)

// Index is an index in the Raft log.
type Index uint64

// String returns the number, or ∞ for the committed index of an empty set of voters.
func (i Index) String() string {
	if i == math.MaxUint64 {
		return "∞"
	}
	return strconv.FormatUint(uint64(i), 10)
}

// AckedIndexer returns the index up to which the log of a voter is known to agree with the
// leader's.
type AckedIndexer interface {
	// AckedIndex returns false if nothing is known of the voter.
	AckedIndex(voterID uint64) (idx Index, found bool)
}

// VoteResult is what the votes cast so far decide.
type VoteResult uint8

const (
	VotePending VoteResult = 1 // the missing votes decide
	VoteLost    VoteResult = 2 // even with all missing votes there is no majority
	VoteWon     VoteResult = 3
)

var voteResultNames = map[VoteResult]string{VotePending: "VotePending", VoteLost: "VoteLost", VoteWon: "VoteWon"}

// String returns the constant's name.
func (v VoteResult) String() string {
	if name, ok := voteResultNames[v]; ok {
		return name
	}
	return "VoteResult(" + strconv.Itoa(int(v)) + ")"
}

// MajorityConfig is a set of voters; more than half of them decide. The empty set agrees to
// everything, so if one set of a JointConfig is empty, the other one decides.
type MajorityConfig map[uint64]struct{}

// maxStackVoters is the number of voters up to which CommittedIndex does not allocate.
const maxStackVoters = 9

// String shows the voters in ascending order: (1 2 3).
func (c MajorityConfig) String() string {
	words := make([]string, 0, len(c))
	for _, id := range c.Slice() {
		words = append(words, fmt.Sprint(id))
	}
	return "(" + strings.Join(words, " ") + ")"
}

// Slice returns the voters in ascending order.
func (c MajorityConfig) Slice() []uint64 { return slices.Sorted(maps.Keys(c)) }

// CommittedIndex returns the highest index that a majority is known to have.
func (c MajorityConfig) CommittedIndex(l AckedIndexer) Index {
	if len(c) == 0 {
		return math.MaxUint64
	}
	var array [maxStackVoters]Index
	indexes := array[:0]
	for id := range c {
		index, _ := l.AckedIndex(id) // 0 if nothing is known
		indexes = append(indexes, index)
	}
	slices.Sort(indexes)
	return indexes[len(indexes)-c.majority()]
}

// VoteResult returns what votes decide: true means yes, false no, and no entry that the voter has
// not answered. Votes of other nodes do not count.
func (c MajorityConfig) VoteResult(votes map[uint64]bool) VoteResult {
	if len(c) == 0 {
		return VoteWon
	}
	var yes, missing int
	for id := range c {
		switch vote, answered := votes[id]; {
		case !answered:
			missing++
		case vote:
			yes++
		}
	}
	switch {
	case yes >= c.majority():
		return VoteWon
	case yes+missing >= c.majority():
		return VotePending
	default:
		return VoteLost
	}
}

// majority is the smallest number of voters that is more than half.
func (c MajorityConfig) majority() int { return len(c)/2 + 1 }

// Describe draws the index of each voter as a bar, e.g. of voters 1 to 3 with the indexes 100, 103
// and an unknown one:
//
//	     idx
//	>    100    (id=1)
//	x>   103    (id=2)
//	?      0    (id=3)
func (c MajorityConfig) Describe(l AckedIndexer) string {
	if len(c) == 0 {
		return "no voters"
	}
	ids := c.Slice()
	index := func(id uint64) Index {
		i, _ := l.AckedIndex(id)
		return i
	}
	ranked := slices.Clone(ids)
	slices.SortStableFunc(ranked, func(a, b uint64) int { return cmp.Compare(index(a), index(b)) })

	var b strings.Builder
	fmt.Fprintf(&b, "%s    idx\n", strings.Repeat(" ", len(ids)))
	for _, id := range ids {
		bar := "?" + strings.Repeat(" ", len(ids))
		if _, known := l.AckedIndex(id); known {
			behind := slices.IndexFunc(ranked, func(o uint64) bool { return index(o) == index(id) })
			bar = strings.Repeat("x", behind) + ">" + strings.Repeat(" ", len(ids)-behind)
		}
		fmt.Fprintf(&b, "%s %5d    (id=%d)\n", bar, index(id), id)
	}
	return b.String()
}

// JointConfig has the voters of a configuration: [0] is the incoming set, [1] the outgoing one. In
// a joint configuration every decision needs a majority of each (Raft §6). Otherwise [1] is empty.
type JointConfig [2]MajorityConfig

// String shows both sets, or one if the configuration is not joint: (1 2 3)&&(1 2).
func (c JointConfig) String() string {
	if len(c[1]) == 0 {
		return c[0].String()
	}
	return c[0].String() + "&&" + c[1].String()
}

// IDs returns the voters of both sets.
func (c JointConfig) IDs() map[uint64]struct{} {
	ids := make(map[uint64]struct{}, len(c[0])+len(c[1]))
	for _, half := range c {
		for id := range half {
			ids[id] = struct{}{}
		}
	}
	return ids
}

// Contains reports whether id is in one of the sets.
func (c JointConfig) Contains(id uint64) bool {
	_, in := c[0][id]
	_, out := c[1][id]
	return in || out
}

// CommittedIndex returns the highest index that majorities of both sets have.
func (c JointConfig) CommittedIndex(l AckedIndexer) Index {
	return min(c[0].CommittedIndex(l), c[1].CommittedIndex(l))
}

// VoteResult is won if both sets are won, and lost as soon as one is lost.
func (c JointConfig) VoteResult(votes map[uint64]bool) VoteResult {
	in, out := c[0].VoteResult(votes), c[1].VoteResult(votes)
	switch {
	case in == VoteLost || out == VoteLost:
		return VoteLost
	case in == VoteWon && out == VoteWon:
		return VoteWon
	default:
		return VotePending
	}
}
