package demo

import (
	"encoding/json"
	"io"
	"testing"

	"github.com/stretchr/testify/require"

	"insideetcd/ch01-intro/support/lang"
)

// The writes drawn in the tree, plus one meta page for each commit, must add up to the number of page writes
// that bbolt has counted.
func TestTheBtreePictureShowsEveryPageThatBboltWrote(t *testing.T) {
	var picture lang.Picture
	require.NoError(t, playBtree(lang.Story{Out: io.Discard, Picture: &picture}))
	require.Len(t, picture.Frames, len(btreeSentences))

	for _, frame := range picture.Frames {
		var f btreeFrame
		require.NoError(t, json.Unmarshal(frame.State, &f))
		require.EqualValues(t, f.Written, f.Commits+totalWrites(f.Root), frame.Name)
	}
}

func totalWrites(page btreePage) int {
	total := page.Writes
	for _, child := range page.Below {
		total += totalWrites(child)
	}
	return total
}
