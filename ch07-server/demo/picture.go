package demo

import (
	"fmt"
	"maps"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch01-intro/support/play"
	"insideetcd/ch06-storage/mvcc"
	"insideetcd/ch07-server/apply"
)

// facts holds the state of one frame. The drawing that receives the facts documents their names.
type facts map[string]any

// A caption describes one frame of a [film].
type caption struct {
	Request string // the label of the request, in one or two short lines
	EN, ZH  string // the sentence above the picture

	// Expect holds at most one fact, which the sentence relies on and a planted bug can change. If the
	// run contradicts it, the sentence is replaced, and the drawing shows that fact in red.
	Expect facts
}

// A film draws the picture of a demo, with one frame after each request. The frames are named
// "request 1", "request 2" and so on.
type film struct {
	story    lang.Story
	captions []caption
	observe  func() facts // reads the current state of the real packages
	notes    facts        // additional facts for the next frame
	drawn    int          // the number of captions that have been used
}

// newFilm returns a film for the named module in final/course/companion/static/drawings.
func newFilm(story lang.Story, drawing string, words map[string]lang.Text, captions []caption) *film {
	all := maps.Clone(commonWords)
	maps.Copy(all, words)
	story.Drawing(drawing, all)
	return &film{story: story, captions: captions, notes: facts{}}
}

// begin draws the state before the first request.
func (f *film) begin() {
	f.story.Draw("begin", f.observe(), beforeRequests)
}

// next draws the state after the next request. The result is empty if there is no response.
func (f *film) next(result string) {
	c := f.captions[f.drawn]
	f.drawn++

	state := f.observe()
	state["request"] = c.Request
	state["result"] = result
	maps.Copy(state, f.notes)
	clear(f.notes)

	sentence := lang.Text{EN: c.EN, ZH: c.ZH}
	for name, want := range c.Expect {
		if fmt.Sprint(state[name]) != fmt.Sprint(want) {
			state["wrong"] = name
			sentence = differs
		}
	}
	f.story.Draw(fmt.Sprint("request ", f.drawn), state, sentence)
}

// keysAt returns all v3 keys as they were at a revision, or as they are now if the revision is 0.
func keysAt(store mvcc.KV, revision int64) []facts {
	everything := &pb.RangeRequest{Key: []byte{0}, RangeEnd: []byte{0}, Revision: revision}
	keys := []facts{}
	found := play.Get(apply.Range(store, everything))
	for _, kv := range play.Get(found.Proto()).Kvs {
		keys = append(keys, facts{
			"name":     string(kv.Key),
			"value":    string(kv.Value),
			"revision": kv.ModRevision,
			"lease":    kv.Lease,
		})
	}
	return keys
}

var (
	beforeRequests = lang.Text{EN: "This is the state before the first request.", ZH: "這是第一個請求到來之前的狀態。"}
	differs        = lang.Text{
		EN: "Because of the planted bug, the part in red differs from a correct run.",
		ZH: "由於植入的缺陷，紅色的部分與正確的結果不同。",
	}
)

var commonWords = map[string]lang.Text{
	"hint": {
		EN: "Each step shows one request, and what it has changed.",
		ZH: "每一步顯示一個請求，以及它帶來的改變。",
	},
	"request":   {EN: "Request", ZH: "請求"},
	"response":  {EN: "Response", ZH: "回應"},
	"log":       {EN: "Log", ZH: "日誌"},
	"store":     {EN: "v3 store", ZH: "v3資料庫"},
	"applied":   {EN: "applied up to {}", ZH: "已套用到{}"},
	"refused":   {EN: "refused", ZH: "被拒絕"},
	"skipped":   {EN: "skipped", ZH: "跳過"},
	"again":     {EN: "executed again", ZH: "重複執行"},
	"compacted": {EN: "compacted", ZH: "已壓縮"},
}
