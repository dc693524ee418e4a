package demo

import (
	"encoding/json"
	"io"
	"testing"

	"github.com/stretchr/testify/require"

	"insideetcd/ch01-intro/demo/board"
	"insideetcd/ch01-intro/support/lang"
)

// boardsOf plays a demo and returns the board of each frame, keyed by the frame's name.
func boardsOf(t *testing.T, play func(lang.Story) error) map[string]board.Board {
	var picture lang.Picture
	require.NoError(t, play(lang.Story{Out: io.Discard, Picture: &picture}))

	boards := map[string]board.Board{}
	for _, frame := range picture.Frames {
		var b board.Board
		require.NoError(t, json.Unmarshal(frame.State, &b))
		boards[frame.Name] = b
	}
	return boards
}

// Two instances register with leases of 10 seconds, and only web/a renews its lease, at second 6. The frame
// "discovery 1" shows the time that each lease has left at that moment, and "discovery 3" shows that web/b
// has expired.
func TestThePictureShowsALeaseRunningOut(t *testing.T) {
	boards := boardsOf(t, uses)

	require.Equal(t, []board.Change{
		{Key: "web/a", Revision: 2, Version: 1, TTL: 10},
		{Key: "web/b", Revision: 3, Version: 1, TTL: 4},
	}, boards["discovery 1"].Stores[0].Changes)
	require.Contains(t, boards["discovery 3"].Stores[0].Changes, board.Change{Key: "web/b", Revision: 4, Deleted: true})
}

// The demo writes /job once and then /other 1000 times, to both v2 (stores[0]) and v3 (stores[1]). Since v2
// keeps only 1000 events, its history now begins with /other at index 2, whereas v3 still has /job.
func TestThePictureShowsThatOnlyV2ForgetsAChange(t *testing.T) {
	stores := boardsOf(t, compareV2WithV3)["window 2"].Stores

	require.EqualValues(t, 2, stores[0].Oldest)
	require.Equal(t, "/other", stores[0].Changes[0].Key)
	require.Equal(t, "/job", stores[1].Changes[0].Key)
}
