package walk

import (
	"fmt"
	"io/fs"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"insideetcd/ch01-intro/support/lang"
)

// A Cue links a paragraph of a walk to a moment in an animation. The web pages in final/companion show
// that moment while the user is reading the paragraph. A cue is written after its paragraph, as an
// HTML comment in one of two forms:
//
//	<!-- cue: Two of three have entry 2. | replication 2 | S1 commits up to 2 | 2/t1 | first text … last text -->
//	<!-- cue: The oldest record stays. | mvcc | compact 5 | 2.0 | first text … last text -->
//
// The first form refers to a script from chapter 2, and the second to a frame of any other scene
// (see lang.Picture). The five parts, separated by "|", fill in Sentence, Script (followed by
// Paragraph, for a script), Event, Mark and Code. Trailing parts may be empty or omitted.
//
// Writing "mvcc without" instead of "mvcc" selects a run of the scene with a bug planted in the code,
// namely the bug that the enclosing section of the walk demonstrates. All cues for one bug must refer
// to the same scene. A Chinese walk has the same cues in the same order, but each of them gives only
// the sentence and its notes.
type Cue struct {
	Sentence  string   // caption for the moment
	Notes     []string // up to two labels for nodes, written after the sentence as in " // S5: can still win"
	Script    string   // name of the script or the scene
	Paragraph int      // paragraph of the script, as in go run ./ch02-raft replication 2
	Bug       string   // ID of the planted bug, if any

	// For a script, Event is text that appears in one of the paragraph's events, or empty to select
	// the end of the paragraph. For any other scene, it is the name of a frame.
	Event string

	// Mark is the thing to highlight. For a script it is a node, such as S1, or a log entry, such as
	// 2/t1 (index 2, term 1). For any other scene, its meaning depends on the animation.
	Mark string

	Code Span // lines of code to highlight; see Walk.LinesOf
	Line int  // line number of the comment
}

var (
	cueComment = regexp.MustCompile(`(?m)^<!-- cue: (.+) -->$`)
	cueMoment  = regexp.MustCompile(`^([\w-]+)(?: ([1-9]\d?))?( without)?$`)
	cueNote    = regexp.MustCompile(`^S\d: \S`)
	cueMark    = regexp.MustCompile(`^(S\d|\d+/t\d+|)$`)
)

// cues parses all the cues in the text of a walk.
func (r *reader) cues(text string) {
	for i, line := range strings.Split(text, "\n") {
		if m := cueComment.FindStringSubmatch(line); m != nil {
			r.walk.Cues = append(r.walk.Cues, r.cue(m[1], i+1))
		}
	}
}

// cue parses the contents of one cue comment.
func (r *reader) cue(text string, line int) Cue {
	var parts [5]string
	for n, part := range strings.SplitN(text, "|", len(parts)) {
		parts[n] = strings.TrimSpace(part)
	}
	c := Cue{Sentence: parts[0], Event: parts[2], Mark: parts[3], Line: line}
	c.Code.First, c.Code.Last, _ = strings.Cut(parts[4], " … ")

	if r.walk.In == lang.English {
		r.moment(&c, parts[1])
	} else if c.Sentence != text {
		r.add(line, "only the English cue names the moment: write the sentence alone")
	}

	notes := strings.Split(c.Sentence, " // ")
	c.Sentence = notes[0]
	if len(notes) > 1 {
		c.Notes = notes[1:]
	}
	if len(c.Notes) > 2 || slices.ContainsFunc(c.Notes, func(note string) bool { return !cueNote.MatchString(note) }) {
		r.add(line, `a cue has at most two notes, each for a node: " // S5: can still win"`)
	}
	return c
}

// moment parses the second part of a cue, such as "replication 2" or "mvcc without", into c.
func (r *reader) moment(c *Cue, text string) {
	m := cueMoment.FindStringSubmatch(text)
	if m == nil || m[2] == "" && c.Event == "" || m[2] != "" && !cueMark.MatchString(c.Mark) {
		r.add(c.Line, "a cue is: sentence | script paragraph | event | S1 or 2/t1 | first … last; or: sentence | scene | frame | mark | first … last")
		return
	}
	script, paragraph, withBug := m[1], m[2], m[3] != ""

	if withBug {
		var planted []string // the bugs in the last example before the cue
		for _, e := range r.walk.Examples() {
			if e.Line > 0 && e.Line < c.Line {
				planted = e.Planted()
			}
		}
		if len(planted) != 1 {
			r.add(c.Line, `a cue "without" needs one planted bug in its part`)
			return
		}
		c.Bug = planted[0]
	}
	c.Script = script
	c.Paragraph, _ = strconv.Atoi(paragraph)
}

// CueLines identifies the lines of code that a [Cue] highlights.
type CueLines struct {
	Stop        int // number of the [Stop] that shows the code, counting from 1
	First, Last int // line numbers in that stop's file
}

// LinesOf finds the lines of code that cue c highlights. If the cue is in the text of a [Stop], only
// that stop's declaration is searched. Otherwise LinesOf uses the first stop that contains the lines.
func (w Walk) LinesOf(top fs.FS, c Cue) (CueLines, error) {
	own := slices.IndexFunc(w.Stops, func(s Stop) bool {
		return s.Text.Line <= c.Line && c.Line <= s.Text.Line+strings.Count(s.Text.Markdown, "\n")
	})
	for i, s := range w.Stops {
		if own >= 0 && i != own {
			continue
		}
		d, err := w.Declaration(top, s)
		if err != nil {
			continue // this mistake is reported for the stop
		}
		if first, last, ok := d.Lines(c.Code); ok {
			return CueLines{Stop: i + 1, First: first, Last: last}, nil
		}
	}
	return CueLines{}, fmt.Errorf("%s:%d: the code has no lines %q … %q for this cue",
		w.File(), c.Line, c.Code.First, c.Code.Last)
}

// RecordingFile returns the path at which go generate stores a recorded animation. The name argument
// identifies the scene or the deliberately planted bug that the animation shows.
func RecordingFile(chapter, name string) string {
	return chapter + "/book/recordings/" + name + ".json"
}

// Figure returns the path of the image that shows the walk's first [Cue]. The image is generated by
// `bash .ci/run pictures`.
func (w Walk) Figure() string { return path.Dir(w.File()) + "/figures/" + w.ID + ".svg" }

// ReplaceCues replaces each cue comment in markdown with a string from the given function, which is
// called once per cue, in order.
func ReplaceCues(markdown string, with func() string) string {
	return cueComment.ReplaceAllStringFunc(markdown, func(string) string { return with() })
}
