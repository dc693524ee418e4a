package companion

import (
	"encoding/json"
	"fmt"
	"io/fs"
	"regexp"
	"slices"
	"strings"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/final/course/walk"
)

// Outside of chapter 2, an animated picture shows a fixed series of frames. The demos that produce those frames need
// virtual time, files or a planted bug, so they cannot run while an HTTP request is being served. Instead, go generate
// records them in advance.

// isFrames reports whether the named demo is a fixed series of recorded frames, as opposed to a run of chapter 2's
// Raft simulator. A demo made of frames has a name that begins with its chapter, as in ch06-storage/mvcc.
func isFrames(demo string) bool { return strings.Contains(demo, "/") }

// readFrames returns the recording of a demo, as JSON.
func (c *companion) readFrames(demo string) ([]byte, error) {
	chapter, name, _ := strings.Cut(demo, "/")
	if c.Project != nil {
		if text, err := fs.ReadFile(c.Project, walk.RecordingFile(chapter, name)); err == nil {
			return text, nil
		}
	}
	return nil, fmt.Errorf("there is no demo %.40q; go generate ./... records the demos that cues refer to", demo)
}

// findFrame returns the index of the named frame in a demo.
func (c *companion) findFrame(demo, name string) (int, error) {
	text, err := c.readFrames(demo)
	if err != nil {
		return 0, err
	}
	var picture lang.Picture
	if err := json.Unmarshal(text, &picture); err != nil {
		return 0, err
	}

	i := slices.IndexFunc(picture.Frames, func(f lang.Frame) bool { return f.Name == name })
	if i < 0 {
		return 0, fmt.Errorf("demo %s has no frame %q", demo, name)
	}
	return i, nil
}

// anyText matches the JSON encoding of a lang.Text.
var anyText = regexp.MustCompile(`\{"EN":("(?:[^"\\]|\\.)*"),"ZH":("(?:[^"\\]|\\.)*")\}`)

// translate replaces each lang.Text in a picture's JSON with a plain string in the given language.
func translate(picture []byte, l lang.Language) []byte {
	return anyText.ReplaceAllFunc(picture, func(both []byte) []byte {
		m := anyText.FindSubmatch(both)
		return []byte(lang.Text{EN: string(m[1]), ZH: string(m[2])}.In(l))
	})
}
