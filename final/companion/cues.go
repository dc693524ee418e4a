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
	Words  map[string]string `json:"words"`
	First  *moment           `json:"first"` // nil: a new cluster
	Bugs   []without         `json:"bugs"`
	Scenes []sceneChoice     `json:"scenes"` // of Raft,
	Rules  []ruleCode        `json:"-"`      // and so are these
}

func newPane(p *page) *pane {
	words := map[string]string{}
	for key, text := range paneWords {
		words[key] = text.In(p.In)
	}
	return &pane{Words: words, Bugs: []without{}, Scenes: []sceneChoice{}}
}

// JSON returns the pane for a data attribute.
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
	beginning, picture := english.Cues[0], newPane(p)
	if m := playsScript.FindStringSubmatch(strings.Join(english.Try.Commands, "\n")); m != nil {
		paragraph, _ := strconv.Atoi(m[2]) // none is 0
		beginning = walk.Cue{Script: m[1], Paragraph: max(paragraph, 1)}
	}
	first, err := c.find(english, beginning)
	if err != nil {
		return
	}
	picture.First, picture.Bugs = &first, c.withouts(p, english)
	if !isFrames(first.Scene) {
		scripts := []string{beginning.Script}
		for _, written := range english.Cues {
			scripts = append(scripts, written.Script)
		}
		c.offerScripts(p, picture, scripts)
	}
	r.Pane, p.Modules = picture, slices.Insert(p.Modules, 0, "player.js") // it MUST listen before read.js enters the first section
	if len(r.Cues) == len(english.Cues) {                                 // else one of the two is being edited
		c.linkCues(p, r, english)
	}
}

// linkCues puts a link in the place of each cue. It leaves out those that cannot be played, as in the workspace of a lab.
func (c *companion) linkCues(p *page, r *reading, english walk.Walk) {
	n := -1
	for i := range r.Sections {
		s := &r.Sections[i]
		nextLink := func() string {
			var link strings.Builder
			if n++; n < len(r.Cues) {
				if found, err := c.findCue(english, english.Cues[n]); err == nil {
					found.Sentence, found.Notes = r.Cues[n].Sentence, strings.Join(r.Cues[n].Notes, "\n")
					_ = p.template.ExecuteTemplate(&link, "cue", found) // a builder does not fail
				}
			}
			return link.String()
		}
		s.Before = template.HTML(walk.ReplaceCues(string(s.Before), nextLink))
		s.HTML = template.HTML(walk.ReplaceCues(string(s.HTML), nextLink))
	}
}

// findCue finds the moment and the code of a cue.
func (c *companion) findCue(w walk.Walk, written walk.Cue) (cue, error) {
	at, err := c.find(w, written)
	found := cue{moment: at, Mark: written.Mark, Exact: written.Event != ""}
	if err != nil || written.Code.First == "" {
		return found, err
	}
	lines, err := w.LinesOf(c.Project, written)
	found.Stop, found.First, found.Last = stopID(lines.Stop), lines.First, lines.Last
	return found, err
}

// find returns the moment of a cue.
func (c *companion) find(w walk.Walk, written walk.Cue) (moment, error) {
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
	run, known := c.played.Load(name)
	if !known {
		if run, err = c.run(url.Values{"scene": {name}}); err != nil {
			return moment{}, err
		}
		c.played.Store(name, run)
	}
	step, err := run.(playground.Run).Find(written.Paragraph, written.Event)
	return moment{name, step}, err
}
