package main

import (
	"encoding/json"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"insideetcd/labs/own/node"
)

// examples returns the events and effects that appear as examples in a Markdown file. The test fails if one of
// them does not decode into the protocol's types.
func examples(t *testing.T, file string) (events []node.Event, effects []node.Effect) {
	page, err := os.ReadFile(file)
	require.NoError(t, err)

	for _, line := range regexp.MustCompile(`(?m)^(in|out)  +(.*(?:\n  .*)*)`).FindAllStringSubmatch(string(page), -1) {
		require.True(t, json.Valid([]byte(line[2])), line[0])
		decoder := json.NewDecoder(strings.NewReader(line[2]))
		decoder.DisallowUnknownFields()

		if line[1] == "in" {
			var e node.Event
			require.NoError(t, decoder.Decode(&e), line[0])
			events = append(events, e)
		} else {
			var e node.Effect
			require.NoError(t, decoder.Decode(&e), line[0])
			effects = append(effects, e)
		}
	}
	return events, effects
}

// deliver sends an event to a node, completes the syncs that follow from it, and returns the node's responses.
func deliver(t *testing.T, p *node.Process, event node.Event) (responses []node.Response) {
	for queue := []node.Event{event}; len(queue) > 0; queue = queue[1:] {
		effects, mistake := p.Turn(queue[0])
		require.Nil(t, mistake)
		for _, e := range effects {
			if e.Respond != nil {
				responses = append(responses, *e.Respond)
			}
			if e.Disk != nil && e.Disk.Op == "sync" {
				queue = append(queue, node.Event{Synced: &e.Disk.ID})
			}
		}
	}
	return responses
}

// TestTheExamplesOfTheProtocol sends the requests in PROTOCOL.md to a cluster of one node, and expects the
// responses that the page shows.
func TestTheExamplesOfTheProtocol(t *testing.T) {
	events, effects := examples(t, "../PROTOCOL.md")
	chineseEvents, chineseEffects := examples(t, "../PROTOCOL.zh-TW.md")
	require.Equal(t, events, chineseEvents)
	require.Equal(t, effects, chineseEffects)

	var want, got []node.Response
	var rejected []int // the requests that went to a follower
	for _, e := range effects {
		switch {
		case e.Respond == nil:
		case e.Respond.Error == node.NotLeader:
			rejected = append(rejected, e.Respond.ID)
		default:
			want = append(want, *e.Respond)
		}
	}
	require.NotEmpty(t, want)

	self, err := os.Executable()
	require.NoError(t, err)
	p, err := node.Launch(exec.Command(self, "node"), node.Limits{Time: time.Minute, Bytes: 1 << 20, Effects: 100})
	require.NoError(t, err)
	defer p.Close()
	deliver(t, p, events[0])
	for range 2 * events[0].Start.ElectionTicks {
		deliver(t, p, node.Event{Tick: true})
	}

	for _, e := range events {
		if e.Request != nil && !slices.Contains(rejected, e.Request.ID) {
			got = append(got, deliver(t, p, e)...)
		}
	}
	require.Equal(t, want, got)
}
