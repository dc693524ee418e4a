package demo

import (
	"io"
	"net/http"
	"slices"
	"strings"
	"time"

	"insideetcd/ch01-intro/support/lang"
)

// cuttable are the channels from S1 to S2, with their requests.
var cuttable = []struct{ channel, path string }{
	{"msgapp stream", "/raft/stream/msgapp/2"},
	{"message stream", "/raft/stream/message/2"},
	{"pipeline", "/raft"},
	{"snapshot", "/raft/snapshot"},
}

// drawCuts adds a frame for each choice of channels to cut. Each has a world of its own, which prints nothing.
func drawCuts(picture *lang.Picture) {
	if picture == nil {
		return
	}
	story := lang.Story{Out: io.Discard, Picture: picture}
	for choice := range 1 << len(cuttable) {
		must(inWorld(func(w *world) { sendWithCuts(w, choice) })(story))
	}
}

// sendWithCuts aborts all requests of the channels whose bits are set. So a stream that is cut is closed, as it is once
// its writer has noticed.
func sendWithCuts(w *world, choice int) {
	w.startPicture("routes", channelsCaptions)
	var paths []string
	cuts := []string{}
	for bit, c := range cuttable {
		if choice>>bit&1 == 1 {
			cuts = append(cuts, c.channel)
			paths = append(paths, c.path)
		}
	}
	w.frame.Details = cuts

	scissors := filter{before: func(r *http.Request) {
		if slices.Contains(paths, r.URL.Path) {
			panic(http.ErrAbortHandler)
		}
	}}
	one, two := w.start(1, scissors), w.start(2, scissors)
	w.connect(one, two)
	w.pass(time.Second)
	one.sendSnapshot(2, 10, zeros(1000), 1000)
	appendTakes, heartbeatTakes := one.sendQuietly(2, appendOf(11)), one.sendQuietly(2, heartbeat)
	one.draw(two, "cut ["+strings.Join(cuts, ", ")+"]", appendTakes, heartbeatTakes)
}
