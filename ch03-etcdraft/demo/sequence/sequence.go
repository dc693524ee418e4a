// Package sequence produces the frames of a sequence diagram, which the companion draws in a browser. The diagram
// shows who calls whom, in which order, and the state after each call. The demos of chapters 3 and 8 use this
// package.
package sequence

import (
	"slices"

	"insideetcd/ch01-intro/support/lang"
)

// A Party is a participant in a diagram, such as a goroutine, a client or a member. Each party is drawn as a line
// of its own, called a lane. A thick lane highlights a state of the party, such as being busy or being the leader.
type Party struct {
	Name  lang.Text `json:"name"`
	Note  lang.Text `json:"note,omitzero"`
	Thick lang.Text `json:"thick,omitzero"` // the legend that says what a thick lane means for this party
}

// Named returns a party whose name is the same in all languages.
func Named(name string, note lang.Text) Party {
	return Party{Name: lang.Text{EN: name, ZH: name}, Note: note}
}

// A Call is a request (Ask) from one party to another, together with its Reply. Either one may be empty. If To is
// not set, the Call represents an event that happens at From, and Note describes that event.
type Call struct {
	From  Party     `json:"-"`
	To    Party     `json:"-"`
	Ask   string    `json:"ask,omitempty"`
	Via   string    `json:"via,omitempty"`   // what carries the request, such as a channel
	Reply any       `json:"reply,omitempty"` // a string or a lang.Text
	Note  lang.Text `json:"note,omitzero"`

	// Lost is "ask" if the request does not arrive, "reply" if the reply does not arrive, and "party"
	// if From crashes or is disconnected.
	Lost string `json:"lost,omitempty"`

	// Wrong marks a call that violates a rule, which happens when a bug has been planted in the code.
	Wrong bool `json:"wrong,omitempty"`
}

// A Row is one line of state below the diagram, such as the entries on a disk.
type Row struct {
	Name  lang.Text `json:"name"`
	Boxes []Box     `json:"boxes,omitempty"`
}

// A Box is one value in a Row. A documentation page can highlight a box by referring to its Text.
type Box struct {
	Text  string `json:"text"`
	Rev   int64  `json:"rev,omitempty"`
	Term  uint64 `json:"term,omitempty"`
	Look  string `json:"look,omitempty"` // the style: "memory", "disk", "committed" or "gone"
	Wrong bool   `json:"wrong,omitempty"`
}

// A Frame adds one call to a diagram. The Frame holds only that call, because the browser gets the earlier calls
// from the earlier frames.
type Frame struct {
	Call
	Parties []Party `json:"parties,omitempty"` // set only in the first frame of a diagram
	Ends    [2]int  `json:"ends"`              // the indexes of From and To in Parties, or -1 if absent
	Thick   []int   `json:"thick,omitempty"`   // the indexes of the parties whose lanes are thick
	Rows    []Row   `json:"rows"`
}

// A Diagram records the calls among a fixed set of parties. A demo may draw several diagrams, one after another.
type Diagram struct {
	Thick []Party // the parties whose lanes will be thick in the following frames

	story   lang.Story
	parties []Party
	rows    func() []Row
	begun   bool
}

// New begins a diagram, with hint as its caption. The rows function supplies the state for each frame.
func New(story lang.Story, hint lang.Text, rows func() []Row, parties ...Party) *Diagram {
	story.Drawing("sequence", map[string]lang.Text{"hint": hint, "nothing": {EN: "nothing", ZH: "沒有"}})
	return &Diagram{story: story, parties: parties, rows: rows}
}

// Draw adds a frame that shows c, with sentence as its caption. It does nothing if the story is not being drawn.
func (d *Diagram) Draw(name string, c Call, sentence lang.Text) {
	if d.story.Picture == nil {
		return
	}

	f := Frame{
		Call: c,
		Ends: [2]int{slices.Index(d.parties, c.From), slices.Index(d.parties, c.To)},
		Rows: d.rows(),
	}
	if !d.begun {
		f.Parties = d.parties
		d.begun = true
	}
	for _, p := range d.Thick {
		f.Thick = append(f.Thick, slices.Index(d.parties, p))
	}
	d.story.Draw(name, f, sentence)
}
