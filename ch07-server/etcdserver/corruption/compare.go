package corruption

import (
	"fmt"
	"slices"
	"strings"

	"insideetcd/ch01-intro/ids"
)

// verdict is the result of the comparison for one member.
type verdict int

const (
	unknown   verdict = iota // there is no hash, or none to compare it with
	equal                    // its data are the same as those of the others
	different                // its data differ
)

// memberHash is the hash of a member's history up to the requested revision.
type memberHash struct {
	member          ids.ID
	sum             uint32
	compactRevision int64
	err             error // why there is none
}

// finding is the verdict for one member, with its hash.
type finding struct {
	memberHash
	verdict
}

// compareHashes compares hashes of a cluster with that many members. Rules
//  1. A member without a hash is unknown.
//  2. A hash counts only if it has the same compact revision as own: otherwise it covers other
//     records.
//  3. If all hashes that count are equal, so are the members; a single one is unknown.
//  4. If not, the members that do not have the hash of a majority of all members are different.
//     Without such a majority all are different: it is not known which one is right.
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

// update combines two comparisons of the same hash of this member. It uses the later hash of each
// member, or the earlier one if the later one does not count.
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

// othersAgree reports whether at least two members other than this one have hashes that count, and all
// of those hashes are equal. This member's finding is the first.
func othersAgree(findings []finding) bool {
	var sums []uint32
	for _, f := range findings[1:] {
		if f.err == nil {
			sums = append(sums, f.sum)
		}
	}
	return len(sums) >= 2 && slices.Min(sums) == slices.Max(sums)
}

// differingMembers returns the members whose data differ from those of a majority; member 0 if some
// differ and there is no majority.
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

// of lists the findings of one kind.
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
