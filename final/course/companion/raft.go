package companion

import (
	"net/http"
	"net/url"
	"slices"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch02-raft/demo/scenario"
	"insideetcd/ch02-raft/sim/record"
	"insideetcd/final/course/companion/playground"
	"insideetcd/final/course/walk"
)

// fileDemo is the demo name that selects the recording in Options.File. All other Raft demos are named
// after a planted bug or after one of chapter 2's demos.
const fileDemo = "file"

// A demoChoice is an item in the menu of demos.
type demoChoice struct {
	Name  string `json:"name"`
	Topic string `json:"topic"`
	Title string `json:"title"`
}

// offerScripts fills the pane's menu with the demos that belong to the given scripts of chapter 2. It also gives the
// pane the code that implements each rule of the Raft paper.
func (c *companion) offerScripts(p *page, pane *pane, scripts []string) {
	pane.Rules = c.ruleCodes(p)

	for _, topic := range demoTopics {
		for _, s := range scenario.Demos() {
			if slices.Contains(topic.scripts, s.Script) && slices.Contains(scripts, s.Script) {
				title := s.Paragraphs[0].Title.In(p.In)
				pane.Demos = append(pane.Demos, demoChoice{Name: s.Name, Topic: topic.name.In(p.In), Title: title})
			}
		}
	}
}

// demoTopics divides the scripts of chapter 2 into the groups of the menu.
var demoTopics = []struct {
	name    lang.Text
	scripts []string
}{
	{lang.Text{EN: "Electing a leader", ZH: "選舉Leader"}, []string{"election", "sizes"}},
	{lang.Text{EN: "Replicating writes", ZH: "複製日誌"}, []string{"replication"}},
	{lang.Text{EN: "When a write is committed", ZH: "何時才算提交"}, []string{"figure8", "forget"}},
	{lang.Text{EN: "Network failures", ZH: "網路故障"}, []string{"partition", "minority", "prevote"}},
	{lang.Text{EN: "Snapshots", ZH: "快照"}, []string{"snapshot"}},
	{lang.Text{EN: "Reads", ZH: "讀取"}, []string{"linearizable", "readonly"}},
	{lang.Text{EN: "Transferring leadership", ZH: "轉移Leader"}, []string{"transfer"}},
}

// playground serves the page on which the reader can experiment with Raft.
func (c *companion) playground(p *page) {
	pane := newPane(p)
	c.offerScripts(p, pane, scenario.Names())

	p.Title = playgroundTitle.In(p.In)
	p.Modules = []string{"player.js"}
	p.Content = pane
	p.render(http.StatusOK, "playground")
}

// serveRun responds with the steps of the demo that the query describes, or with a plain-text error.
func (c *companion) serveRun(p *page) {
	text, err := c.runJSON(p.r.URL.Query(), p.In)
	if err != nil {
		http.Error(p.w, err.Error(), http.StatusBadRequest)
		return
	}
	p.w.Header().Set("Content-Type", "application/json")
	_, _ = p.w.Write(text)
}

// runJSON returns either the recorded frames of a demo or a playground.Run, as JSON in the given language.
func (c *companion) runJSON(query url.Values, l lang.Language) ([]byte, error) {
	if demo := query.Get("demo"); isFrames(demo) {
		frames, err := c.readFrames(demo)
		return translate(frames, l), err
	}
	run, err := c.run(query)
	if err != nil {
		return nil, err
	}
	return run.JSON(l)
}

// run returns the simulated Raft run that query describes. If the demo was recorded in advance, as
// demos with a planted bug are, run returns that recording. Otherwise it runs the simulator.
func (c *companion) run(query url.Values) (playground.Run, error) {
	name := query.Get("demo")
	if name == fileDemo && c.File != nil {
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
