package demo

import (
	"encoding/json"
	"fmt"
	"io"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"insideetcd/ch01-intro/support/lang"
)

// A demo's picture must agree with its printed output. Every message must be drawn on the channel that the
// output names, and must be drawn as having arrived if and only if the receiver has called Process with it.
func TestTheMessagesAreDrawnAsPrinted(t *testing.T) {
	for _, play := range []func(*world){playTransporter, playPeer, playPipeline, playWriter, playSnapshot} {
		var out strings.Builder
		var picture lang.Picture
		synctest.Test(t, func(t *testing.T) {
			require.NoError(t, inWorld(play)(lang.Story{Out: &out, In: lang.English, Picture: &picture}))
			time.Sleep(time.Hour) // let delayed requests finish, in virtual time
		})
		require.NotEmpty(t, picture.Frames)
		for _, f := range picture.Frames {
			var l frame
			require.NoError(t, json.Unmarshal(f.State, &l))
			for _, m := range l.Messages {
				// A printed line has the sender, the receiver, the message and then the channel in brackets. A
				// batch of messages is printed as a count and a type, such as "3 × MsgApp".
				sent := fmt.Sprintf(`S%d → S%d  (%s.*|%d × %s  )\[%s\]`,
					l.From.ID, l.To.ID, m.Text, m.Count, m.Type, m.Channel)
				require.Regexp(t, sent, out.String(), f.Name)
				processed := slices.Contains(l.To.Calls, "Process("+m.Text+")")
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
	for _, f := range picture.Frames {
		require.NotEmpty(t, f.Sentence.EN, f.Name)
	}
	return picture.Frames
}

// The picture shows a handler's checks as a list of steps. A request must be drawn as reaching the last step
// if and only if its response has the status 200 or 204.
func TestOnlyAnAcceptedRequestPassesAllSteps(t *testing.T) {
	for _, play := range []func(*world){playPipelineHandler, playStreamHandler, playSnapshotHandler} {
		for _, f := range framesOf(t, play) {
			var in inspection
			r := frame{Details: &in}
			require.NoError(t, json.Unmarshal(f.State, &r))
			require.Equal(t, strings.HasPrefix(r.Response, "20"), in.Reached == len(in.Steps)-1, f.Name)
			require.GreaterOrEqual(t, in.Reached, 0, f.Name)
		}
	}
}

// There is one frame for each choice of channels to cut, and its Details list those channels. Each frame
// shows a snapshot, an append and a heartbeat, which must be drawn as lost if and only if their channel is
// cut.
func TestAMessageIsLostOnlyOnACutChannel(t *testing.T) {
	for _, f := range framesOf(t, func(w *world) { drawCuts(w.Picture) }) {
		var l frame
		require.NoError(t, json.Unmarshal(f.State, &l))
		require.Len(t, l.Messages, 3, f.Name)
		for _, m := range l.Messages {
			want := "arrived"
			if slices.Contains(l.Details.([]any), any(m.Channel)) {
				want = "lost"
			}
			require.Equal(t, want, m.Fate, "%s: %+v", f.Name, m)
		}
	}
}

func TestEveryFrameIsTheSameOnEachRun(t *testing.T) {
	for _, play := range []func(*world){playTransporter, playPeer, playStall, playPipeline, playReader, playSnapshot} {
		require.Equal(t, framesOf(t, play), framesOf(t, play))
	}
}

// Each frame shows the bytes of one write to a stream in hexadecimal, divided into labeled fields. The sizes
// of the fields must add up to the number of bytes.
func TestTheFieldsCoverEachWrite(t *testing.T) {
	for _, f := range framesOf(t, playWriter) {
		var write struct {
			Hex    string
			Fields []field
		}
		require.NoError(t, json.Unmarshal(f.State, &frame{Details: &write}))

		size := 0
		for _, part := range write.Fields {
			size += part.Size
		}
		require.Len(t, strings.Fields(write.Hex), size, f.Name)
	}
}
