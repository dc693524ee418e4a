package lang

import (
	"encoding/json"
	"fmt"
)

// Picture is what the companion shows of a scene: a frame for each position of its handle. A scene draws it while it
// prints, so both tell of the same run. `go run ./ch06-storage mvcc -frames` prints it in place of the text.
type Picture struct {
	Drawing string          `json:"drawing"` // the module that draws a frame: final/companion/static/drawings/DRAWING.js
	Words   map[string]Text `json:"words"`   // of that module; "hint" says what the handle does
	Frames  []Frame         `json:"steps"`
	Failure string          `json:"failure,omitempty"` // that has ended the scene, as with a planted bug
}

// Frame is one moment of a picture.
type Frame struct {
	Name     string          `json:"name"`     // for the cues of a walk
	Sentence Text            `json:"sentence"` // what is true now
	State    json.RawMessage `json:"state"`    // plain values; a Text among them reaches the module in the reader's language
}

// Drawing names the module that draws the frames of this scene.
func (s Story) Drawing(name string, words map[string]Text) {
	if s.Picture != nil {
		s.Picture.Drawing, s.Picture.Words = name, words
	}
}

// Draw adds a frame with the state as it is now, if a picture is wanted.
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

// With puts values into both languages of a format.
func (t Text) With(args ...any) Text {
	return Text{EN: fmt.Sprintf(t.EN, args...), ZH: fmt.Sprintf(t.ZH, args...)}
}
