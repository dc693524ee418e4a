package companion

import (
	"net/http"
	"net/url"
	"slices"
	"strings"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch01-intro/support/walk"
	"insideetcd/ch02-raft/demo"
	"insideetcd/ch02-raft/demo/scenario"
	"insideetcd/ch02-raft/sim/record"
	"insideetcd/final/companion/playground"
)

// fileScene is the scene name that selects the recording in Options.File. All other Raft scenes are named
// after a planted bug or after one of chapter 2's scenes.
const fileScene = "file"

// A sceneChoice is an item in the menu of scenes.
type sceneChoice struct {
	Name   string `json:"name"`
	Script string `json:"script"` // the section number and subject of the script that the scene belongs to
	Title  string `json:"title"`
}

// offerScripts fills the pane's menu with the scenes that belong to the given scripts of chapter 2. It also gives the
// pane the code that implements each rule of the Raft paper.
func (c *companion) offerScripts(p *page, pane *pane, scripts []string) {
	pane.Rules = c.ruleCodes(p)

	about := map[string]string{}
	for _, s := range demo.Scenes {
		about[s.Name] = "§" + s.Section + " " + s.About.In(p.In)
	}
	for _, s := range scenario.Scenes() {
		if slices.Contains(scripts, s.Script) {
			title := s.Paragraphs[0].Title.In(p.In)
			pane.Scenes = append(pane.Scenes, sceneChoice{Name: s.Name, Script: about[s.Script], Title: title})
		}
	}
	slices.SortStableFunc(pane.Scenes, func(a, b sceneChoice) int { return strings.Compare(a.Script, b.Script) })
}

// playground serves the page on which the reader can experiment with Raft.
func (c *companion) playground(p *page) {
	pane := newPane(p)
	c.offerScripts(p, pane, scenario.Names())

	p.Tab = "playground"
	p.Title = playgroundTitle.In(p.In)
	p.Modules = []string{"player.js"}
	p.Content = pane
	p.render(http.StatusOK, "playground")
}

// serveRun responds with the steps of the scene that the query describes, or with a plain-text error.
func (c *companion) serveRun(p *page) {
	text, err := c.runJSON(p.r.URL.Query(), p.In)
	if err != nil {
		http.Error(p.w, err.Error(), http.StatusBadRequest)
		return
	}
	p.w.Header().Set("Content-Type", "application/json")
	_, _ = p.w.Write(text)
}

// runJSON returns either the recorded frames of a scene or a playground.Run, as JSON in the given language.
func (c *companion) runJSON(query url.Values, l lang.Language) ([]byte, error) {
	if scene := query.Get("scene"); isFrames(scene) {
		frames, err := c.readFrames(scene)
		return translate(frames, l), err
	}
	run, err := c.run(query)
	if err != nil {
		return nil, err
	}
	return run.JSON(l)
}

// run returns the simulated Raft run that query describes. If the scene was recorded in advance, as
// scenes with a planted bug are, run returns that recording. Otherwise it runs the simulator.
func (c *companion) run(query url.Values) (playground.Run, error) {
	name := query.Get("scene")
	if name == fileScene && c.File != nil {
		return playground.Run{Recording: *c.File, Fixed: true}, nil
	}
	if c.Project != nil {
		if file, err := c.Project.Open(walk.RecordingFile("ch02-raft", name)); err == nil {
			defer file.Close()
			recording, err := record.Read(file)
			return playground.Run{Recording: recording, Fixed: true}, err
		}
	}
	return playground.Play(query)
}

var playgroundTitle = lang.Text{EN: "Raft playground", ZH: "Raft沙盒"}
