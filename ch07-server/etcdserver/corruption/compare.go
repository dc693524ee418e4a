package corruption

import (
	"fmt"
	"slices"
	"strings"

	"insideetcd/ch01-intro/ids"
)

// A verdict says whether one member's data matches that of the other members.
type verdict int

const (
	unknown   verdict = iota // the member has no usable hash, or there is nothing to compare it with
	equal                    // the member's data matches the others'
	different                // the member's data does not match
)

// memberHash is the hash of a member's history up to the requested revision.
type memberHash struct {
	member          ids.ID
	sum             uint32
	compactRevision int64
	err             error // the reason why there is no usable hash, or nil
}

// A finding is one member's hash, together with a verdict on whether it matches the other members'.
type finding struct {
	memberHash
	verdict
}

// compareHashes returns a finding for this member's own hash, followed by one for each of the other
// hashes. The members argument is the size of the cluster. The verdicts follow these rules:
//  1. If a member has no hash, its verdict is "unknown".
//  2. A hash counts only if it has the same compact revision as this member's hash. Otherwise it
//     covers different records, and the verdict is "unknown".
//  3. If at least two hashes count and they all match, those members get the verdict "equal".
//  4. If they do not all match, a hash that a majority of the cluster shares gets the verdict "equal",
//     and the rest get "different". Without a majority, there is no telling who is right.
func compareHashes(own memberHash, others []memberHash, members int) []finding {
	votes := map[uint32]int{}
	var findings []finding
	counted := 0
	for _, h := range append([]memberHash{own}, others...) {
		if h.err == nil && h.compactRevision != own.compactRevision {
			h.err = fmt.Errorf("compacted at revision %d, not at %d", h.compactRevision, own.compactRevision)
		}
		if h.err == nil {
			votes[h.sum]++
			counted++
		}
		findings = append(findings, finding{memberHash: h})
	}

	for i := range findings {
		f := &findings[i]
		switch {
		case f.err != nil || counted < 2:
			f.verdict = unknown
		case len(votes) == 1 || votes[f.sum] > members/2:
			f.verdict = equal
		default:
			f.verdict = different
		}
	}
	return findings
}

// update merges two rounds of comparison against the same local hash, and recomputes the verdicts.
// For each member it uses the later hash, or the earlier hash if the later one is unusable.
func update(earlier, later []finding) []finding {
	hashes := make([]memberHash, len(later))
	for i, f := range later {
		hashes[i] = f.memberHash
		j := slices.IndexFunc(earlier, func(e finding) bool { return e.member == f.member })
		if f.err != nil && j >= 0 {
			hashes[i] = earlier[j].memberHash
		}
	}
	return compareHashes(hashes[0], hashes[1:], len(hashes))
}

// othersAgree reports whether at least two other members have usable hashes, and all of those hashes
// are equal. The first finding is this member's own, and is ignored.
func othersAgree(findings []finding) bool {
	var sums []uint32
	for _, f := range findings[1:] {
		if f.err == nil {
			sums = append(sums, f.sum)
		}
	}
	return len(sums) >= 2 && slices.Min(sums) == slices.Max(sums)
}

// differingMembers returns the members whose data differs from the majority's. If there are
// differences but no majority, it returns the single ID 0, which stands for the cluster as a whole.
func differingMembers(findings []finding) []ids.ID {
	var odd []ids.ID
	isMajority := false
	for _, f := range findings {
		switch f.verdict {
		case different:
			odd = append(odd, f.member)
		case equal:
			isMajority = true
		}
	}
	if len(odd) > 0 && !isMajority {
		return []ids.ID{0}
	}
	return odd
}

// of returns the findings that have the given verdict.
func of(findings []finding, kind verdict) []finding {
	return slices.DeleteFunc(slices.Clone(findings), func(f finding) bool { return f.verdict != kind })
}

// String describes the finding for a log line.
func (f finding) String() string {
	if f.err != nil {
		return fmt.Sprintf("%s: %.200v", f.member, f.err)
	}
	return fmt.Sprintf("%s: hash %08x", f.member, f.sum)
}

func list(findings []finding) string {
	var texts []string
	for _, f := range findings {
		texts = append(texts, f.String())
	}
	return strings.Join(texts, ", ")
}
