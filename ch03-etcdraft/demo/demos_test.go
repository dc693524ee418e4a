package demo

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"insideetcd/ch01-intro/support/lang"
)

// A demo checks its own claims, and Play returns an error if one is false. Each demo must pass those
// checks, and must print the same text when it is played again.
func TestEachDemoHoldsAndPrintsTheSameTwice(t *testing.T) {
	for _, demo := range All {
		if demo.Tool != nil {
			continue // Such a demo is a command with its own flags, and has no Play.
		}
		t.Run(demo.Name, func(t *testing.T) {
			var first, second strings.Builder
			require.NoError(t, demo.Play(lang.Story{Out: &first}))
			require.NoError(t, demo.Play(lang.Story{Out: &second}))
			require.Equal(t, first.String(), second.String())
		})
	}
}
