package lang

import (
	"encoding/json"
	"fmt"
)

// A Picture is the animated version of a scene, which the companion (the web pages in
// final/companion) displays with a slider. A scene adds frames while it prints its text, so both
// describe the same run. To see the frames instead of the text, run a command such as
// `go run ./ch06-storage mvcc -frames`.
type Picture struct {
	// Drawing names the JavaScript module in final/companion/static/drawings that renders the frames.
	Drawing string `json:"drawing"`

	// Words holds the labels that the module needs. The one called "hint" explains the slider.
	Words map[string]Text `json:"words"`

	Frames []Frame `json:"steps"`

	// Failure is the error that ended the scene early, for example because of a planted bug.
	Failure string `json:"failure,omitempty"`
}

// A Frame is one step of a [Picture].
type Frame struct {
	Name     string `json:"name"`     // lets a walk refer to the frame
	Sentence Text   `json:"sentence"` // caption

	// State is the data to draw. Any Text in it reaches the module already in the reader's language.
	State json.RawMessage `json:"state"`
}

// Drawing sets the module that renders this scene's frames, and the labels that it uses.
func (s Story) Drawing(name string, words map[string]Text) {
	if s.Picture != nil {
		s.Picture.Drawing, s.Picture.Words = name, words
	}
}

// Draw adds a frame that captures the current value of state. It does nothing if s.Picture is nil.
func (s Story) Draw(name string, state any, sentence Text) {
	if s.Picture == nil {
		return
	}

	values, err := json.Marshal(state)
	if err != nil {
		panic(fmt.Sprintf("lang: cannot encode the state of frame %q as JSON: %v", name, err))
	}
	s.Picture.Frames = append(s.Picture.Frames, Frame{Name: name, Sentence: sentence, State: values})
}

// With uses t as a format string, and formats args into both languages.
func (t Text) With(args ...any) Text {
	return Text{EN: fmt.Sprintf(t.EN, args...), ZH: fmt.Sprintf(t.ZH, args...)}
}
