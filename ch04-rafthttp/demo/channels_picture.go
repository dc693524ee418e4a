package demo

import (
	"slices"
	"strings"
	"testing/synctest"
	"time"

	"insideetcd/ch01-intro/ids"
	pb "insideetcd/ch03-etcdraft/raftpb"
	"insideetcd/ch04-rafthttp/rafthttp"
)

// A frame is the state of the drawing "channels", which all demos of this chapter use. It describes what has
// happened between two members since the previous frame.
type frame struct {
	// View names the module in drawings/channels that draws the frame, and Details holds the values that only
	// this module needs.
	View    string `json:"view"`
	Details any    `json:"details,omitempty"`

	From     endpoint `json:"from,omitzero"`
	To       endpoint `json:"to,omitzero"`
	Open     []string `json:"open,omitempty"` // the channels that an append and a heartbeat would take now
	Messages []batch  `json:"messages,omitempty"`
	Request  string   `json:"request,omitempty"`
	Response string   `json:"response,omitempty"`
	Seconds  float64  `json:"seconds"`          // the time on the demo's clock
	Cut      bool     `json:"cut,omitempty"`    // whether the network is cut
	Broken   bool     `json:"broken,omitempty"` // whether a planted bug has done its damage
}

// An endpoint describes the sender or the receiver in a frame.
type endpoint struct {
	ID  uint64 `json:"id"`
	URL string `json:"url"`

	// Status says whether the member considers the other one "active", "inactive" or "unknown". It is "down" if
	// the member itself has stopped.
	Status string `json:"status"`

	Calls    []string `json:"calls"`    // the calls that the member's transport has made
	Received int      `json:"received"` // the number of bytes received of the latest database
}

// A batch describes Count consecutive messages that have the same type, size, channel and fate. ID, Text and Entry
// refer to the first of them.
type batch struct {
	ID      int    `json:"id"` // the position among all messages of the demo
	Count   int    `json:"count"`
	Type    string `json:"type"`
	Text    string `json:"text"`
	Term    uint64 `json:"term"`
	Entry   uint64 `json:"entry,omitempty"`
	MiB     int    `json:"mib,omitempty"`
	Channel string `json:"channel"`
	Fate    string `json:"fate"` // "waiting", "arrived" or "lost"
}

// A recorder is the part of a world that collects the next frame. The world's mutex guards flights and noted.
type recorder struct {
	frame    frame // holds the fields that the demo sets, which carry over from frame to frame
	captions captions
	flights  []*flight
	noted    []string  // the events since the previous frame
	began    time.Time // when the demo's clock started

	// ended is set after a broken frame, because the captions of later frames would not be true.
	ended bool
}

// A flight tracks a message that a stubMember has sent.
type flight struct {
	pb.Message
	channel  string
	arrived  bool
	reported bool                      // whether sending it caused a call to ReportUnreachable
	database *rafthttp.SnapshotMessage // nil unless the message is a snapshot
	finished bool                      // whether a frame has shown its final fate
}

// startPicture selects the first view and the captions of a demo's picture, and starts its clock.
func (w *world) startPicture(view string, c captions) {
	w.Drawing("channels", labels)
	w.frame.View = view
	w.captions = c
	w.began = time.Now()
}

// addFrame adds f to the picture. The args fill in the frame's caption.
func (w *world) addFrame(name string, f frame, args ...any) {
	if w.ended {
		return
	}

	key, _, _ := strings.Cut(name, " [")
	if f.Broken {
		key = "broken"
		w.ended = true
	}
	w.Draw(name, f, w.captions[key].With(args...))
}

// draw adds a frame that shows the messages from m to another member. The args fill in the frame's caption.
func (m *stubMember) draw(to *stubMember, name string, args ...any) {
	m.w.addFrame(name, m.capture(to), args...)
}

// capture returns what has happened between m and another member since the previous call.
func (m *stubMember) capture(to *stubMember) frame {
	synctest.Wait()
	w := m.w
	w.mu.Lock()
	defer w.mu.Unlock()

	f := w.frame
	f.From, f.To = m.endpoint(to.ID), to.endpoint(m.ID)
	f.Open = []string{m.Channel(to.ID, pb.MsgApp), m.Channel(to.ID, pb.MsgHeartbeat)}
	f.Seconds = time.Since(w.began).Seconds()

	for _, event := range w.noted {
		if request, response, ok := strings.Cut(event, " → "); ok {
			f.Request, f.Response = request, response
		}
	}
	w.noted = nil

	for id, sent := range w.flights {
		if !sent.finished {
			b := sent.batch(id, to)
			sent.finished = b.Fate != "waiting"
			f.add(b)
		}
	}
	return f
}

// add appends a message to the frame, as a part of the last batch if possible.
func (f *frame) add(b batch) {
	if n := len(f.Messages); n > 0 {
		last := &f.Messages[n-1]
		if last.Channel == b.Channel && last.Fate == b.Fate && last.Type == b.Type && last.MiB == b.MiB {
			last.Count++
			return
		}
	}
	f.Messages = append(f.Messages, b)
}

// endpoint describes m in relation to another member. The caller must hold the world's mutex.
func (m *stubMember) endpoint(other ids.ID) endpoint {
	e := endpoint{ID: uint64(m.ID), URL: url(m.ID), Status: "active", Calls: []string{}, Received: m.database.Len()}
	switch {
	case m.down:
		e.Status = "down"
	case m.Channel(other, pb.MsgHeartbeat) == rafthttp.ChannelNone:
		e.Status = "unknown"
	case m.ActiveSince(other).IsZero():
		e.Status = "inactive"
	}

	for _, event := range m.w.noted {
		if call, ok := strings.CutPrefix(event, "S"+m.ID.String()+": "); ok {
			e.Calls = append(e.Calls, call)
		}
	}
	return e
}

// trackMessage starts tracking a message that is about to be sent.
func (w *world) trackMessage(m pb.Message) *flight {
	w.mu.Lock()
	defer w.mu.Unlock()
	f := &flight{Message: m}
	w.flights = append(w.flights, f)
	return f
}

// arrives records that a message has been passed to its recipient's raft.
func (w *world) arrives(m pb.Message) {
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, f := range w.flights {
		if !f.arrived && !f.finished && f.To == m.To && f.Type == m.Type && f.Index == m.Index {
			f.arrived = true
			return
		}
	}
}

// batch returns a batch that contains only f.
func (f *flight) batch(id int, to *stubMember) batch {
	b := batch{
		ID:      id,
		Count:   1,
		Type:    f.Type.String(),
		Text:    describe(f.Message),
		Term:    f.Term,
		MiB:     f.Size() >> 20,
		Channel: f.channel,
		Fate:    "waiting",
	}
	if len(f.Entries) > 0 {
		b.Entry = f.Entries[0].Index
	}

	switch {
	case f.arrived:
		b.Fate = "arrived"
	case f.reported, to.down, f.channel == noChannel, f.database != nil && hasFailed(f.database):
		b.Fate = "lost"
	}
	return b
}

func hasFailed(s *rafthttp.SnapshotMessage) bool {
	select {
	case <-s.Done():
		return s.Err() != nil
	default:
		return false
	}
}

// hasNoted reports whether an event since the previous frame contains the text.
func (w *world) hasNoted(text string) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	return slices.ContainsFunc(w.noted, func(event string) bool { return strings.Contains(event, text) })
}
