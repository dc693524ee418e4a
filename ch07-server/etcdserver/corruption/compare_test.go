package corruption

import (
	"errors"
	"testing"

	"github.com/stretchr/testify/require"

	"insideetcd/ch01-intro/ids"
)

// Each letter is one member's hash, in upper case if the member has compacted at a different revision, and "-"
// is a member that reported no hash. The first member does the comparison. The last column lists the members to
// raise an alarm for, where ID 0 means the whole cluster, because no majority agrees.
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
