package demo

import (
	"encoding/json"
	"fmt"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"insideetcd/ch01-intro/support/lang"
)

// Each frame must agree with its printed line on the current time, on the lease's expiry at the members S1 and
// S2, and on whether a renewal was refused. A member without the lease prints "gone". One that is not the
// primary prints "never", because only the primary expires leases.
func TestTheExpiriesDrawnAreThosePrinted(t *testing.T) {
	var out strings.Builder
	var picture lang.Picture
	require.NoError(t, playLessor(lang.Story{Out: &out, In: lang.English, Picture: &picture}))
	lines := regexp.MustCompile(`(?m)^ +(\S+s) .* S1 (\S+) +S2 (\S+)$`).FindAllStringSubmatch(out.String(), -1)
	require.Len(t, picture.Frames, len(lines))

	for i, frame := range picture.Frames {
		var f leaseFrame
		require.NoError(t, json.Unmarshal(frame.State, &f))
		drawn := []string{fmt.Sprintf("%.1fs", f.Now)}
		for _, m := range f.Members {
			switch {
			case !m.Knows:
				drawn = append(drawn, "gone")
			case !m.Primary:
				drawn = append(drawn, "never")
			default:
				drawn = append(drawn, fmt.Sprintf("%.1fs", m.Expiry))
			}
		}
		require.Equal(t, lines[i][1:], drawn, frame.Name)
		require.Equal(t, strings.Contains(lines[i][0], "no quorum"), f.Refused, frame.Name)
		require.Nil(t, f.Fault, frame.Name) // Fault would mark a lease that ends too early or too late.

		// A percent sign would be left over from a formatting mistake.
		require.Regexp(t, `^[^%]+$`, frame.Sentence.EN+frame.Sentence.ZH)
	}
}
