package demo

import (
	"encoding/json"
	"fmt"
	"io"
	"regexp"
	"testing"

	"github.com/stretchr/testify/require"

	"insideetcd/ch01-intro/support/lang"
)

// Each frame is built from a snapshot of the store, and must agree with the store's response. If the response
// is a single file, the frame must show that file. The newest event in the frame's history must have the store's
// current index.
func TestTheV2PictureMatchesTheResponses(t *testing.T) {
	aFile := regexp.MustCompile(`^/\S+=\S+ \(created \d+, modified \d+\)$`)
	for _, play := range []func(lang.Story) error{playNode, playEvent, playHub, playStore} {
		var picture lang.Picture
		require.NoError(t, play(lang.Story{Out: io.Discard, Picture: &picture}))
		require.NotEmpty(t, picture.Frames)
		for _, frame := range picture.Frames {
			var f v2Frame
			require.NoError(t, json.Unmarshal(frame.State, &f))
			require.NotEmpty(t, frame.Sentence.EN, frame.Name)
			require.Empty(t, f.Broken, frame.Name) // Broken would name a part of the picture that is wrong.
			s := f.Stores[len(f.Stores)-1]         // The last store is the one that handled the request.
			var nodes []string
			for _, n := range s.Nodes {
				node := fmt.Sprintf("%s=%s (created %d, modified %d)", n.Path, n.Value, n.Created, n.Modified)
				nodes = append(nodes, node)
			}
			if aFile.MatchString(f.Response) {
				require.Contains(t, nodes, f.Response, frame.Name)
			}

			// The history is a ring of 1,000 slots, and s.Back is the next slot to be written.
			for _, slot := range s.Slots {
				if (slot.Slot+1)%1000 == s.Back {
					require.Equal(t, s.Index, slot.Index, "%s: the newest event is before Back", frame.Name)
				}
			}
		}
	}
}
