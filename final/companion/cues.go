package companion

import (
	"cmp"
	"encoding/json"
	"html/template"
	"net/url"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch01-intro/support/walk"
	"insideetcd/ch02-raft/demo/scenario"
	"insideetcd/final/companion/playground"
)

// moment is a step of a scene.
type moment struct {
	Scene string `json:"scene"`
	Step  int    `json:"step"`
}

// pane is what static/player.js needs to begin, for the template "pane".
type pane struct {
	Words map[string]string `json:"words"`
	First *moment           `json:"first"` // the moment to show first, or nil to start a new cluster
	Bugs  []bugRun          `json:"bugs"`

	// These fields are set only if the pane shows Raft.
	Scenes []sceneChoice `json:"scenes"`
	Rules  []ruleCode    `json:"-"`
}

func newPane(p *page) *pane {
	return &pane{Words: translateWords(paneWords, p.In), Bugs: []bugRun{}, Scenes: []sceneChoice{}}
}

// JSON returns the pane for a data attribute.
func translateWords(texts map[string]lang.Text, l lang.Language) map[string]string {
	words := map[string]string{}
	for key, text := range texts {
		words[key] = text.In(l)
	}
	return words
}

// JSON returns the pane as JSON, which the template puts into a data attribute.
func (r *pane) JSON() (string, error) {
	text, err := json.Marshal(r)
	return string(text), err
}

// cue is a walk.Cue that was found in its scene and in the code, for the template "cue".
type cue struct {
	moment
	Sentence, Mark string
	Notes          string // a line each
	Stop           string // whose code it shows; may be empty
	First, Last    int    // the lines to mark there
	Exact          bool   // it names an event, so the values of that step belong to its code
}

var playsScript = regexp.MustCompile(`^go run \./ch02-raft (\w+)(?: (\d+))?`)

// addPane puts the picture beside a walk that has cues. It begins with the script that the walk tries, or with its first cue.
func (c *companion) addPane(p *page, r *reading, english walk.Walk) {
	if len(english.Cues) == 0 {
		return
	}
	beginning := english.Cues[0]
	if m := playsScript.FindStringSubmatch(strings.Join(english.Try.Commands, "\n")); m != nil {
		paragraph, _ := strconv.Atoi(m[2]) // none is 0
		beginning = walk.Cue{Script: m[1], Paragraph: max(paragraph, 1)}
	}
	first, err := c.findMoment(english, beginning)
	if err != nil {
		return
	}
	r.Pane = newPane(p)
	r.Pane.First = &first
	r.Pane.Bugs = c.bugRuns(p, english)
	if !isFrames(first.Scene) {
		scripts := []string{beginning.Script}
		for _, written := range english.Cues {
			scripts = append(scripts, written.Script)
		}
		c.offerScripts(p, r.Pane, scripts)
	}
	p.Modules = slices.Insert(p.Modules, 0, "player.js")

	// The counts differ only while someone is editing the walk or its translation.
	if len(r.Cues) == len(english.Cues) {
		c.linkCues(p, r, english)
	}
}

// linkCues puts a link in the place of each cue. It leaves out those that cannot be played, as in the workspace of a lab.
func (c *companion) linkCues(p *page, r *reading, english walk.Walk) {
	n := -1
	nextLink := func() string {
		n++
		if n >= len(r.Cues) {
			return ""
		}
		found, err := c.findCue(english, english.Cues[n])
		if err != nil {
			return ""
		}

		found.Sentence = r.Cues[n].Sentence
		found.Notes = strings.Join(r.Cues[n].Notes, "\n")
		var link strings.Builder
		_ = p.template.ExecuteTemplate(&link, "cue", found) // writing to a strings.Builder never fails
		return link.String()
	}

	for i := range r.Sections {
		s := &r.Sections[i]
		s.Before = template.HTML(walk.ReplaceCues(string(s.Before), nextLink))
		s.HTML = template.HTML(walk.ReplaceCues(string(s.HTML), nextLink))
	}
}

// findCue finds the moment and the code of a cue.
func (c *companion) findCue(w walk.Walk, written walk.Cue) (cue, error) {
	at, err := c.findMoment(w, written)
	found := cue{moment: at, Mark: written.Mark, Exact: written.Event != ""}
	if err != nil || written.Code.First == "" {
		return found, err
	}
	lines, err := w.LinesOf(c.Project, written)
	found.Stop = stopID(lines.Stop)
	found.First, found.Last = lines.First, lines.Last
	return found, err
}

// find returns the moment of a cue.
func (c *companion) findMoment(w walk.Walk, written walk.Cue) (moment, error) {
	// Only chapter 2's scripts have paragraphs. Any other cue names a recorded frame.
	if written.Paragraph == 0 {
		scene := w.Chapter + "/" + cmp.Or(written.Bug, written.Script)
		step, err := c.findFrame(scene, written.Event)
		return moment{scene, step}, err
	}
	scene, err := scenario.SceneOf(written.Script, written.Paragraph)
	if err != nil {
		return moment{}, err
	}
	name := cmp.Or(written.Bug, scene.Name)
	run, isCached := c.played.Load(name)
	if !isCached {
		run, err = c.run(url.Values{"scene": {name}})
		if err != nil {
			return moment{}, err
		}
		c.played.Store(name, run)
	}
	step, err := run.(playground.Run).Find(written.Paragraph, written.Event)
	return moment{name, step}, err
}
