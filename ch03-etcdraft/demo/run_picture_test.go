package demo

import (
	"encoding/json"
	"fmt"
	"io"
	"testing"

	"github.com/stretchr/testify/require"

	"insideetcd/ch01-intro/support/lang"
)

// The picture must show each Ready that the node delivers, in order. In the demo, a leader commits the proposal
// "a", confirms the read r1 with heartbeats, and transfers leadership to S2.
func TestTheDrawnReadiesMatchTheNodes(t *testing.T) {
	var picture lang.Picture
	require.NoError(t, playCalls(lang.Story{Out: io.Discard, Picture: &picture}))
	var readies []string
	for _, frame := range picture.Frames {
		var f goroutines
		require.NoError(t, json.Unmarshal(frame.State, &f))
		if f.Via == "readyc" {
			readies = append(readies, fmt.Sprint(f.Ready, f.Log, " commit ", f.Commit))
		}
	}
	// Each line shows a Ready, the proposals in the log by index, and the commit index. 3/t2 is the entry with
	// index 3 and term 2.
	require.Equal(t, []string{
		"[Entries 3/t2] map[3:a] commit 2",
		"[Committed 3/t2] map[3:a] commit 3",
		"[Messages MsgHeartbeat → S2 MsgHeartbeat → S3] map[3:a] commit 3",
		"[ReadStates r1: index 3] map[3:a] commit 3",
		"[Messages MsgTimeoutNow → S2] map[3:a] commit 3",
	}, readies)
}

func TestTheDrawnMessagesDoNotDependOnTheScheduler(t *testing.T) {
	var first, second lang.Picture
	require.NoError(t, playHTTP(lang.Story{Out: io.Discard, Picture: &first}))
	require.NoError(t, playHTTP(lang.Story{Out: io.Discard, Picture: &second}))
	require.Equal(t, first, second)

	// Two pictures without messages would be equal too, so check for one message that must be drawn.
	require.Contains(t, string(first.Frames[3].State), `"MsgReadIndexResp":{"S1 S3":true}`)
}
