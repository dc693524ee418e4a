package demo

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"insideetcd/ch01-intro/support/lang"
)

// A scene checks its own claims, and Play returns an error if one is false. Each scene must pass those
// checks, and must print the same text when it is played again.
func TestEachSceneHoldsAndPrintsTheSameTwice(t *testing.T) {
	for _, scene := range Scenes {
		if scene.Tool != nil {
			continue // Such a scene is a command with its own flags, and has no Play.
		}
		t.Run(scene.Name, func(t *testing.T) {
			var first, second strings.Builder
			require.NoError(t, scene.Play(lang.Story{Out: &first}))
			require.NoError(t, scene.Play(lang.Story{Out: &second}))
			require.Equal(t, first.String(), second.String())
		})
	}
}
