package watchgroups

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"insideetcd/labs/internal/seeds"
)

// The numbers of the variant, see README.md. An assignment replaces the zeros.
var skipped = 0
var behind = 0

func TestSlicesWithoutEvents(t *testing.T) {
	seeds.Drawn(func(rnd *rand.Rand) {
		for _, rest := range []int{max(0, behind-1), behind, behind + 1 + rnd.IntN(5)} {
			end := 20 + rnd.IntN(10)
			s := sliced(t, "+a!", end, rest)
			want := []string{fmt.Sprintf("W1 [+a@%d] rev %d", end, end+rest)}
			for _, distance := range []int{skipped - 1, skipped, end - 1} {
				s.watch("b", int64(end+1-distance))
				if skipped > 0 && distance >= skipped && rest >= behind {
					want = append(want, fmt.Sprintf("W%d progress rev %d", s.lastID, end))
				}
			}
			s.sync()
			s.expectTaken(ruleQuiet, want...)
			s.disk.remove()
		}
	})
	s := sliced(t, "+a!!", 20, 12)
	s.watch("b", 2)
	s.sync()
	s.sync()
	s.expectWatchers(ruleQuiet, 2, 0, 0)
}

// sliced returns a store whose first slice ends with a large put at revision end; rest revisions follow.
// W1 watches a from the beginning.
func sliced(t *testing.T, put string, end, rest int) *store {
	history := slices.Repeat([]string{"+z"}, end-1+rest)
	history[end-2] = put
	s := stored(t, history...)
	s.watch("a", 2)
	return s
}
