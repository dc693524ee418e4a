package demo

import (
	"encoding/json"
	"fmt"
	"io"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"insideetcd/ch01-intro/support/lang"
)

// A message is drawn on the channel that the transport has named, and as arrived just when Process has got it.
func TestTheMessagesAreDrawnAsPrinted(t *testing.T) {
	for _, play := range []func(*world){playTransporter, playPeer, playPipeline, playWriter, playSnapshot} {
		var out strings.Builder
		var picture lang.Picture
		synctest.Test(t, func(t *testing.T) {
			require.NoError(t, inWorld(play)(lang.Story{Out: &out, In: lang.English, Picture: &picture}))
			time.Sleep(time.Hour) // of virtual time: delayed requests end
		})
		require.NotEmpty(t, picture.Frames)
		for _, f := range picture.Frames {
			var l link
			require.NoError(t, json.Unmarshal(f.State, &l))
			for _, m := range l.Messages {
				require.Regexp(t, fmt.Sprintf(`%d → %d .*%s.*%s.*\[%s\]`, l.From.ID, l.To.ID, m.Type, m.Entry, m.Channel), out.String(), f.Name)
				processed := regexp.MustCompile(`Process\(` + m.Type + ".*" + m.Entry + `\)`).MatchString(strings.Join(l.To.Calls, "\n"))
				require.Equal(t, processed, m.Fate == "arrived", "%s: %+v", f.Name, m)
			}
		}
	}
}

func framesOf(t *testing.T, play func(*world)) []lang.Frame {
	var picture lang.Picture
	synctest.Test(t, func(t *testing.T) {
		require.NoError(t, inWorld(play)(lang.Story{Out: io.Discard, Picture: &picture}))
		time.Sleep(time.Hour)
	})
	require.NotEmpty(t, picture.Frames)
	return picture.Frames
}

// A request is drawn at the last step just when it is accepted.
func TestOnlyAnAcceptedRequestPassesAllSteps(t *testing.T) {
	for _, play := range []func(*world){playPipelineHandler, playStreamHandler, playSnapshotHandler} {
		for _, f := range framesOf(t, play) {
			var r struct {
				Steps    []step
				Response string
				Reached  int
			}
			require.NoError(t, json.Unmarshal(f.State, &r))
			require.Equal(t, strings.HasPrefix(r.Response, "20"), r.Reached == len(r.Steps)-1, f.Name)
		}
	}
}

func TestAMessageIsLostOnlyOnACutChannel(t *testing.T) {
	for _, f := range framesOf(t, func(w *world) { drawCuts(w.Picture) }) {
		var l link
		require.NoError(t, json.Unmarshal(f.State, &l))
		require.Len(t, l.Messages, 3, f.Name)
		for _, m := range l.Messages {
			want := "arrived"
			if slices.Contains(l.Cuts, m.Channel) {
				want = "lost"
			}
			require.Equal(t, want, m.Fate, "%s: %+v", f.Name, m)
		}
	}
}
