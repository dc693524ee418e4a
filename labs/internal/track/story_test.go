package track

import (
	"testing"

	"github.com/stretchr/testify/require"
)

// Identical messages to several nodes are merged into one line that lists all of the recipients.
func TestTheExcerptShowsEachSentMessageOnce(t *testing.T) {
	f := Failure{Story: []Step{{Lines: []string{"tick", "→ S2 {}", "→ S3 {}", "→ S4 {}", "→ S5 []"}}, {}}}
	require.Equal(t, []string{"tick", "→ S2,S3,S4 {}", "→ S5 []"}, f.Short()[0].Lines)
}
