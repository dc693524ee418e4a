// Package sequence has the frames of the picture sequence: who calls whom, in which order, and what each has afterwards.
// The scenes of chapters 3 and 8 draw it.
package sequence

import (
	"slices"

	"insideetcd/ch01-intro/support/lang"
)

// Party is a goroutine, a client or a member. It has a lane.
type Party struct {
	Name  lang.Text `json:"name"`
	Note  lang.Text `json:"note,omitzero"`
	Thick lang.Text `json:"thick,omitzero"` // what a thick lane means
}

// Named returns a party whose name is the same in all languages.
func Named(name string, note lang.Text) Party {
	return Party{Name: lang.Text{EN: name, ZH: name}, Note: note}
}

// Call is a request with its reply; either may be empty. Without To it is an event at From, which Note describes.
type Call struct {
	From  Party     `json:"-"`
	To    Party     `json:"-"`
	Ask   string    `json:"ask,omitempty"`
	Via   string    `json:"via,omitempty"` // such as a channel
	Reply string    `json:"reply,omitempty"`
	Note  lang.Text `json:"note,omitzero"`
	Lost  string    `json:"lost,omitempty"`  // "ask" or "reply" does not arrive; "party": From or its connection fails
	Wrong bool      `json:"wrong,omitempty"` // it breaks a rule
}

// Row is something that a party has.
type Row struct {
	Name  lang.Text `json:"name"`
	Boxes []Box     `json:"boxes,omitempty"`
}

// Box is a value in a row. A cue marks it by its text.
type Box struct {
	Text  string `json:"text"`
	Rev   int64  `json:"rev,omitempty"`
	Term  uint64 `json:"term,omitempty"`
	Look  string `json:"look,omitempty"` // memory, disk, committed or gone
	Wrong bool   `json:"wrong,omitempty"`
}

// Frame has one call. The drawing takes the earlier calls from the earlier frames.
type Frame struct {
	Call
	Parties []Party `json:"parties,omitempty"` // in the first frame of a diagram
	Ends    [2]int  `json:"ends"`              // the places of From and To among them; -1 is none
	Thick   []int   `json:"thick,omitempty"`
	Rows    []Row   `json:"rows"`
}

// Diagram draws calls between some parties. A scene may draw several, one after the other.
type Diagram struct {
	Thick []Party // whose lanes are thick from the next call on

	story   lang.Story
	parties []Party
	rows    func() []Row
	begun   bool
}

// New begins a diagram. It calls rows for each frame.
func New(story lang.Story, hint lang.Text, rows func() []Row, parties ...Party) *Diagram {
	story.Drawing("sequence", map[string]lang.Text{"hint": hint, "nothing": {EN: "nothing", ZH: "沒有"}})
	return &Diagram{story: story, parties: parties, rows: rows}
}

// Draw adds a call that has happened.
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
