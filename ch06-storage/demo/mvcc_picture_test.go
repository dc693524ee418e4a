package demo

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// The key index in each of five frames must appear in the printed output, in the same order. In every frame,
// no record that is still needed may be gone, and the index must list exactly the records that are left.
func TestTheKeyIndexAndItsRecordsAreDrawnAsPrinted(t *testing.T) {
	frames, printed := framesOf[history](t, playMVCC)
	for _, name := range []string{"write 5", "restarted", "replayed", "compact 4", "compact 5"} {
		keys := frames[name].Keys
		line := fmt.Sprintf("key index: color %v, size %v ", keys["color"], keys["size"])
		_, rest, found := strings.Cut(printed, line)
		require.True(t, found, "%s: %v", name, keys)
		printed = rest
	}
	for name, f := range frames {
		kept := map[string][]string{}
		for _, r := range f.Records {
			require.False(t, r.Gone && r.Needed, "%s: %s", name, r.Rev)
			if !r.Gone {
				kept[r.Key] = append(kept[r.Key], r.Rev)
			}
		}
		for key, generations := range f.Keys {
			require.Equal(t, slices.Concat(generations...), kept[key], "%s: the index has the records of %s", name, key)
		}
	}
}

func TestTheRecordsDrawnAsFoundAreWhatAReadReturns(t *testing.T) {
	frames, printed := framesOf[history](t, playMVCC)
	for rev := 2; rev <= 5; rev++ {
		var pairs []string
		for _, r := range frames[fmt.Sprint("read ", rev)].Records {
			if r.Found {
				pairs = append(pairs, r.Key+"="+r.Value)
			}
		}

		// The pattern ends with a word that is not a pair, so the printed line can have no further pairs.
		require.Regexp(t, fmt.Sprintf(`all keys at %d: %s [^= ]+ `, rev, strings.Join(pairs, " ")), printed)
	}
}
