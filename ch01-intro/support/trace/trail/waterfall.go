package trail

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"insideetcd/ch01-intro/hop"
	"insideetcd/ch01-intro/support/lang"
)

// A Waterfall is one frame of the "waterfall" animation, which shows the path of a request with one row per
// goroutine. A Waterfall keeps the order of the request's steps (hops), but omits their times and the
// request's real ID, because the frames must come out the same in every run.
type Waterfall struct {
	Request  string `json:"request"`
	Hops     []Box  `json:"hops"`
	At       int    `json:"at"` // index of the latest hop that has happened
	Term     uint64 `json:"term,omitempty"`
	Code     *code  `json:"code,omitempty"` // source location of that hop
	Response string `json:"response,omitempty"`
}

// A Box is one step in a [Waterfall] diagram. It comes either from a hop.Hook or from the demo that
// draws the diagram.
type Box struct {
	Row    string   `json:"row"`
	Step   hop.Step `json:"step"`
	Label  string   `json:"label,omitempty"` // if set, replaces the name of the step
	Value  string   `json:"value,omitempty"` // ID, log position or revision to show with the step
	Broken bool     `json:"broken,omitempty"`

	// Sentence, if set, replaces the step's usual caption (see [Meaning]).
	Sentence lang.Text `json:"-"`

	code *code
}

// code has no line number, because editing a comment would then change the recorded frames.
type code struct {
	Function string `json:"function"`
	File     string `json:"file"`
}

// requestID is the placeholder that diagrams show instead of a request's real ID.
const requestID = "ID #1"

// Refused is the step in which a gRPC service rejects a request instead of passing it on.
const Refused hop.Step = "refused"

// WaterfallOf builds a [Waterfall] from the hops of one call to a single-member cluster. In such a cluster, each
// hop causes the next one.
func WaterfallOf(request string, hops []hop.Hop) Waterfall {
	w := Waterfall{Request: request}
	for _, h := range hops {
		if w.has(h.Step) { // a slow member may repeat its ReadIndex request
			continue
		}

		drawn := Box{Row: rowOf(h), Step: h.Step, code: &code{Function: h.Function, File: h.File}}
		switch h.Step {
		case hop.Proposed, hop.Applied:
			drawn.Value = requestID
		case hop.Appended:
			drawn.Value = fmt.Sprintf("t%d, index %d", h.Term, h.Index)
			w.Term = h.Term
		case hop.Stored:
			drawn.Value = fmt.Sprint("revision ", h.Revision)
		}
		w.Hops = append(w.Hops, drawn)
	}
	return w
}

// rowOf returns the name of the row in a [Waterfall] that represents the goroutine on which h happened.
func rowOf(h hop.Hop) string {
	if h.Member == "client" {
		return "client"
	}
	switch h.Goroutine {
	case "raft.(*node).run":
		return "node"
	case "etcdserver.(*raftNode).run":
		return "loop"
	case "etcdserver.(*raftNode).saveLoop":
		return "disk"
	case "etcdserver.(*EtcdServer).applyLoop":
		return "apply"
	case "etcdserver.(*readers).linearizableReadLoop":
		return "reads"
	}
	return "call"
}

// has reports whether w already contains the step.
func (w Waterfall) has(step hop.Step) bool {
	return slices.ContainsFunc(w.Hops, func(h Box) bool { return h.Step == step })
}

// DrawHops adds one animation frame per hop to the story. Each frame is named after its hop's step. If
// the name argument is not empty, it is used as a prefix for the frames' names.
func (w Waterfall) DrawHops(story lang.Story, name string) {
	for i, h := range w.Hops {
		w.At, w.Code = i, h.code
		w.draw(story, strings.TrimSpace(name+" "+string(h.Step)), cmp.Or(h.Sentence, Meaning(h.Step)))
	}
}

// DrawWhole adds a single frame that shows the whole path and the response. The frame is named after
// the request.
func (w Waterfall) DrawWhole(story lang.Story, response string, sentence lang.Text) {
	w.At = len(w.Hops) - 1
	w.Response = response
	w.draw(story, w.Request, sentence)
}

func (w Waterfall) draw(story lang.Story, name string, sentence lang.Text) {
	words := map[string]lang.Text{
		"hint": {
			EN: "An arrow between two goroutines is a channel, a queue or the network.",
			ZH: "goroutine之間的箭頭是channel、佇列或網路。",
		},
		"client":   {EN: "Client", ZH: "客戶端"},
		"call":     {EN: "Handler", ZH: "handler"},
		"reads":    {EN: "Read loop", ZH: "讀取迴圈"},
		"node":     {EN: "Raft node", ZH: "raft節點"},
		"loop":     {EN: "Raft loop", ZH: "raft迴圈"},
		"disk":     {EN: "WAL", ZH: "寫入WAL"},
		"apply":    {EN: "Apply loop", ZH: "套用迴圈"},
		"waits":    {EN: "blocks on its channel", ZH: "阻塞在自己的channel上"},
		"list":     {EN: "Wait list", ZH: "等待列表"},
		"database": {EN: "Database", ZH: "資料庫"},
		"pending":  {EN: "not in the file yet", ZH: "尚未寫入檔案"},
		"carries":  {EN: "carries " + requestID, ZH: "帶著" + requestID},
		"round":    {EN: "waits for a round", ZH: "等待這一輪"},
		"now":      {EN: "Now", ZH: "現在"},
		"code":     {EN: "Last hop", ZH: "最後一步"},
		"refused":  {EN: "refuse", ZH: "拒絕"},
		"held":     {EN: "held up", ZH: "被拖住"},
		"contents": {EN: "new and committed", ZH: "既是新條目，又已提交"},
		"response": {EN: "Response", ZH: "回覆"},

		"unreached": {EN: "not reached", ZH: "沒有到達"},
	}
	for step, s := range steps {
		if s.label.EN != "" {
			words[string(step)] = s.label
		}
	}
	story.Drawing("waterfall", words)
	story.Draw(name, w, sentence)
}
