package lang

import (
	"encoding/json"
	"fmt"
	"slices"
)

// A Picture is the animated version of a demo. The web pages in final/course/companion
// display a Picture with a slider that steps through its frames. A demo adds frames while it prints
// its text, so the frames and the text describe the same run. To see the frames instead of the text,
// run a command such as `go run ./ch06-storage mvcc -frames`.
type Picture struct {
	// Drawing names the JavaScript module in final/course/companion/static/drawings that renders the frames.
	Drawing string `json:"drawing"`

	// Words holds the labels that the JavaScript module needs. The label "hint" explains the slider.
	Words map[string]Text `json:"words"`

	Frames []Frame `json:"steps"`

	// Failure is the error that ended the demo early, for example because a bug was planted on purpose.
	Failure string `json:"failure,omitempty"`
}

// A Frame is one step of an animation (see [Picture]).
type Frame struct {
	Name     string `json:"name"`     // lets a walk (a guided reading) refer to the frame
	Sentence Text   `json:"sentence"` // caption

	// State is the data to draw. Any Text in it is replaced by the version in the user's language
	// before the data reaches the JavaScript code that draws the frame.
	State json.RawMessage `json:"state"`
}

// Drawing names the JavaScript module that renders the story's frames, and sets the labels that the
// module uses. It does nothing if s.Picture is nil.
func (s Story) Drawing(name string, words map[string]Text) {
	if s.Picture != nil {
		s.Picture.Drawing, s.Picture.Words = name, words
	}
}

// Draw adds a frame to the story's animation. The frame captures the current value of state, and has
// sentence as its caption. Draw does nothing if s.Picture is nil.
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

// With uses the English and Chinese versions of t as format strings for args, and returns the formatted Text.
// An argument that is itself a Text is inserted in the matching language.
func (t Text) With(args ...any) Text {
	english, chinese := slices.Clone(args), slices.Clone(args)
	for i, arg := range args {
		if text, ok := arg.(Text); ok {
			english[i], chinese[i] = text.EN, text.ZH
		}
	}
	return Text{EN: fmt.Sprintf(t.EN, english...), ZH: fmt.Sprintf(t.ZH, chinese...)}
}
