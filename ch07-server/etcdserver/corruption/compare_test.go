package corruption

import (
	"errors"
	"testing"

	"github.com/stretchr/testify/require"

	"insideetcd/ch01-intro/ids"
)

// If the members' hashes differ, an alarm is raised for each member that disagrees with the majority. Without a
// majority, the alarm is for ID 0, which means the whole cluster.
//
// Each letter is one member's hash, and the first member does the comparison. A capital letter cannot be compared,
// because that member has compacted at a different revision. A "-" is a member that reported no hash.
func TestHashesShowWhichMembersDiffer(t *testing.T) {
	for _, c := range []struct {
		name, hashes     string
		want             string // = equal, ! different, ? unknown
		differingMembers []ids.ID
	}{
		{"all equal", "aaa", "===", nil},
		{"one differs from the majority", "aab", "==!", []ids.ID{3}},
		{"the one that compares differs", "baa", "!==", []ids.ID{1}},
		{"it is not known which of two is right", "ab", "!!", []ids.ID{0}},
		{"a member that does not respond does not count", "ab-", "!!?", []ids.ID{0}},
		{"two of five are not a majority", "aab--", "!!!??", []ids.ID{0}},
		{"three different ones", "abc", "!!!", []ids.ID{0}},
		{"a single hash proves nothing", "a--", "???", nil},
		{"another compact revision is unknown, and no alarm", "aaB", "==?", nil},
		{"no comparable hashes", "aBB", "???", nil},
		{"a majority without one member", "aa-", "==?", nil},
	} {
		t.Run(c.name, func(t *testing.T) {
			var hashes []memberHash
			for i, letter := range c.hashes {
				h := memberHash{
					member: ids.ID(i + 1), sum: uint32(letter) | 0x20, compactRevision: int64(letter & 0x20),
				}
				if letter == '-' {
					h.err = errors.New("away")
				}
				hashes = append(hashes, h)
			}
			findings := compareHashes(hashes[0], hashes[1:], len(hashes))
			got := ""
			for _, f := range findings {
				got += map[verdict]string{unknown: "?", equal: "=", different: "!"}[f.verdict]
			}
			require.Equal(t, c.want, got, c.name)
			require.Equal(t, c.differingMembers, differingMembers(findings), c.name)
		})
	}
}
