package demo

import (
	"encoding/json"
	"io"
	"testing"

	"github.com/stretchr/testify/require"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch03-etcdraft/demo/sequence"
)

func TestTheDrawnReadiesMatchTheNodes(t *testing.T) {
	var picture lang.Picture
	require.NoError(t, playCalls(lang.Story{Out: io.Discard, Picture: &picture}))
	var readies []string
	for _, frame := range picture.Frames {
		var f sequence.Frame
		require.NoError(t, json.Unmarshal(frame.State, &f))
		if f.Reply == "Advance" {
			readies = append(readies, f.Ask+"; "+f.Rows[0].Boxes[1].Text)
		}
	}
	require.Equal(t, []string{
		"Ready: Entries 3/t2; commit 2",
		"Ready: Committed 3/t2; commit 3",
		"Ready: MsgHeartbeat; commit 3",
		"Ready: ReadStates r1, index 3; commit 3",
		"Ready: MsgTimeoutNow; commit 3",
	}, readies)
}
