package walk

import (
	"fmt"
	"io/fs"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"insideetcd/ch01-intro/support/lang"
)

// A Cue links a paragraph of a walk to a moment in an animation. The web pages in final/course/companion play to
// that moment when the user reaches the paragraph, and stay there until the next cue. Before a section's first
// cue, they show the state from which it will play. A cue is written after its paragraph, as an HTML
// comment in one of two forms:
//
//	<!-- cue: Two of three have entry 2. | replication 2 | S1 commits up to 2 | 2/t1 | first text … last text -->
//	<!-- cue: The oldest record stays. | mvcc | compact 5 | 2.0 | first text … last text -->
//
// The first form refers to a script from chapter 2, and the second to a frame of any other demo
// (see lang.Picture). The five parts, separated by "|", fill in Sentence, Script (followed by
// Paragraph, for a script), Event, Mark and Code. Trailing parts may be empty or omitted. A demo of
// another chapter is written with its folder, as in "ch06-storage/mvcc".
//
// Writing "mvcc without" instead of "mvcc" selects a run of the demo with a bug planted in the code,
// namely the bug that a command in the same section plants. If there are several, it is the nearest one
// above the cue. All cues for one bug must refer to the same demo. A Chinese page has the same cues in
// the same order, but each of them gives only the sentence and its notes.
//
// Writing "figure:" instead of "cue:" also puts a still picture of the moment into the Markdown file,
// with the sentence as its caption.
type Cue struct {
	Sentence  string   // caption for the moment
	Notes     []string // up to two labels for nodes, written after the sentence as in " // S5: can still win"
	Chapter   string   // folder of the chapter that the script or the demo belongs to
	Script    string   // name of the script or the demo
	Paragraph int      // paragraph of the script, as in go run ./ch02-raft replication 2
	Bug       string   // ID of the planted bug, if any

	// For a script, Event is text that appears in one of the paragraph's events, or empty to select
	// the end of the paragraph. For any other demo, it is the name of a frame.
	Event string

	// Mark is the thing to highlight. For a script it is a node, such as S1, or a log entry, such as
	// 2/t1 (index 2, term 1). The name of a view may follow, as in "S1 lease"; the companion's
	// raftstage.js lists the views. For any other demo, the meaning depends on the animation.
	Mark string

	// Parts names the parts of the picture that the page hides, by their CSS classes. They are written after
	// the mark, as in "S1 +term -match". A part with a plus is hidden until the reader reaches this cue, and
	// a part with a minus is hidden on the whole page.
	Parts string

	Code Span // lines of code to highlight; see Walk.LinesOf
	Line int  // line number of the comment

	// Figure is the path of the still picture, or "" if the cue has none. The pictures are drawn by
	// `bash .ci/run pictures`.
	Figure string
}

var (
	// CueComment matches the comment that defines a [Cue].
	CueComment = regexp.MustCompile(`(?m)^<!-- (cue|figure): (.+) -->$`)

	cueMoment = regexp.MustCompile(`^([\w-]+)(?: ([1-9]\d?))?( without)?$`)
	cueNote   = regexp.MustCompile(`^S\d: \S`)
	cueParts  = regexp.MustCompile(`((^| )[+-][a-z][a-z-]*)+$`)
	cueMark   = regexp.MustCompile(`^(S\d|\d+/t\d+|)((^| )[a-z]+)?$`)
)

// cue parses the contents of one cue comment.
func (r *reader) cue(isFigure bool, text string, line int) {
	var parts [5]string
	for n, part := range strings.SplitN(text, "|", len(parts)) {
		parts[n] = strings.TrimSpace(part)
	}
	c := Cue{Sentence: parts[0], Event: parts[2], Code: parseSpan(parts[4]), Line: line}
	c.Mark = cueParts.ReplaceAllString(parts[3], "")
	c.Parts = strings.TrimSpace(cueParts.FindString(parts[3]))
	if isFigure {
		c.Figure = r.nextFigure()
	}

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
	r.walk.Cues = append(r.walk.Cues, c)
}

// nextFigure returns the path for the page's next figure. The figures of walk 2.2 are 2.2_1.svg,
// 2.2_2.svg and so on.
func (r *reader) nextFigure() string {
	n := 1
	for _, c := range r.walk.Cues {
		if c.Figure != "" {
			n++
		}
	}
	return fmt.Sprintf("%s/book/%s/figures/%s_%d.svg", r.walk.Chapter, r.walk.In, r.walk.ID, n)
}

// moment parses the second part of a cue, such as "replication 2" or "mvcc without", into c.
func (r *reader) moment(c *Cue, text string) {
	c.Chapter = r.walk.Chapter
	if chapter, rest, found := strings.Cut(text, "/"); found {
		c.Chapter, text = chapter, rest
	}

	m := cueMoment.FindStringSubmatch(text)
	if m == nil || m[2] == "" && c.Event == "" || m[2] != "" && !cueMark.MatchString(c.Mark) {
		r.add(c.Line, "a cue is: sentence | script paragraph | event | S1 or 2/t1 | first … last; or: sentence | demo | frame | mark | first … last")
		return
	}
	script, paragraph, withBug := m[1], m[2], m[3] != ""

	if withBug {
		section := r.walk.SectionAt(c.Line)
		for _, run := range r.walk.Runs {
			isCandidate := run.Planted() != "" && r.walk.SectionAt(run.Line) == section
			if isCandidate && (run.Line < c.Line || c.Bug == "") {
				c.Bug = run.Planted()
			}
		}
		if c.Bug == "" {
			r.add(c.Line, `a cue "without" needs a command in its section that plants a bug`)
		}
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
	own := w.SectionAt(c.Line).Stop
	for i, s := range w.Stops {
		if own != 0 && own != i+1 {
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
// identifies the demo or the deliberately planted bug that the animation shows.
func RecordingFile(chapter, name string) string {
	return chapter + "/book/recordings/" + name + ".json"
}
