// Package quorum answers two questions about a set of voters: how much of the log has a majority
// stored, and has a majority voted for a candidate? In a joint configuration there are two sets of
// voters, and each of them must agree (Raft §6).
//
// For example, here are five voters and the last index that each is known to have stored:
//
//	voter          1    2    3    4    5
//	index          9    5    7    ?    8        ? = not known, counts as 0
//	sorted         0    5    7    8    9
//	                         ▲ three of five have at least 7: committed index 7
//
// If voter 4 then acknowledged index 9, the committed index would become 8.
//
// The package keeps no state of its own. The votes and indexes are recorded by package tracker.
package quorum

import (
	"fmt"
	"maps"
	"math"
	"slices"
	"strconv"
	"strings"
)

// Index is an index in the Raft log.
type Index uint64

// String returns the index as a decimal number. It returns "∞" for math.MaxUint64, which is the
// committed index of an empty set of voters.
func (i Index) String() string {
	if i == math.MaxUint64 {
		return "∞"
	}
	return strconv.FormatUint(uint64(i), 10)
}

// An AckedIndexer reports how much of the leader's log each voter has acknowledged.
type AckedIndexer interface {
	// AckedIndex returns the last index that the voter has acknowledged, or false if it is unknown.
	AckedIndex(voterID uint64) (idx Index, found bool)
}

// VoteResult is the state of an election, given the votes cast so far.
type VoteResult uint8

// The possible states of an election.
const (
	VotePending VoteResult = 1 // the outcome depends on votes that have not arrived yet
	VoteLost    VoteResult = 2 // a majority is impossible even if all remaining voters say yes
	VoteWon     VoteResult = 3 // a majority has said yes
)

var voteResultNames = map[VoteResult]string{VotePending: "VotePending", VoteLost: "VoteLost", VoteWon: "VoteWon"}

// String returns the constant's name.
func (v VoteResult) String() string {
	if name, ok := voteResultNames[v]; ok {
		return name
	}
	return "VoteResult(" + strconv.Itoa(int(v)) + ")"
}

// A MajorityConfig is a set of voters that makes decisions by majority. An empty set agrees to
// everything, so that a JointConfig with one empty half behaves just like its other half.
type MajorityConfig map[uint64]struct{}

// String lists the voters in ascending order, as in "(1 2 3)".
func (c MajorityConfig) String() string {
	words := make([]string, 0, len(c))
	for _, id := range c.Slice() {
		words = append(words, fmt.Sprint(id))
	}
	return "(" + strings.Join(words, " ") + ")"
}

// Slice returns the voters in ascending order.
func (c MajorityConfig) Slice() []uint64 { return slices.Sorted(maps.Keys(c)) }

// CommittedIndex returns the highest index that a majority of the voters has acknowledged. For an
// empty set it returns math.MaxUint64.
func (c MajorityConfig) CommittedIndex(l AckedIndexer) Index {
	if len(c) == 0 {
		return math.MaxUint64
	}

	indexes := make([]Index, 0, len(c))
	for id := range c {
		index, _ := l.AckedIndex(id) // 0 if nothing is known
		indexes = append(indexes, index)
	}

	slices.Sort(indexes)
	return indexes[len(indexes)-c.majority()]
}

// VoteResult returns the state of an election. The map holds true for each node that has voted yes and
// false for each that has voted no. Votes from nodes outside the set are ignored.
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

// majority returns the smallest number of voters that is more than half of the set.
func (c MajorityConfig) majority() int { return len(c)/2 + 1 }

// A JointConfig holds two sets of voters: the incoming set at index 0 and the outgoing set at index 1.
// While the membership is changing, every decision needs a majority in each set (Raft §6). At other
// times the outgoing set is empty.
type JointConfig [2]MajorityConfig

// String lists both sets, as in "(1 2 3)&&(1 2)", or only the first if the configuration is not joint.
func (c JointConfig) String() string {
	if len(c[1]) == 0 {
		return c[0].String()
	}
	return c[0].String() + "&&" + c[1].String()
}

// IDs returns the union of the two sets.
func (c JointConfig) IDs() map[uint64]struct{} {
	ids := make(map[uint64]struct{}, len(c[0])+len(c[1]))
	for _, half := range c {
		for id := range half {
			ids[id] = struct{}{}
		}
	}
	return ids
}

// Contains reports whether id is in either set.
func (c JointConfig) Contains(id uint64) bool {
	_, in := c[0][id]
	_, out := c[1][id]
	return in || out
}

// CommittedIndex returns the highest index that a majority of each set has acknowledged.
func (c JointConfig) CommittedIndex(l AckedIndexer) Index {
	return min(c[0].CommittedIndex(l), c[1].CommittedIndex(l))
}

// VoteResult returns the state of an election. The candidate has to win in both sets, so the election
// is lost as soon as it is lost in either set.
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
