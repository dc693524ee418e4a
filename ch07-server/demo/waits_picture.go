package demo

import (
	"cmp"
	"slices"
	"sync"
	"time"

	"insideetcd/ch01-intro/support/lang"
)

// A bar is something that takes time: a request, a sync, or a round of ReadIndex. Its times are in
// milliseconds since the last reset of the timeline.
type bar struct {
	Lane string `json:"lane"`
	Text string `json:"text"`
	From int64  `json:"from"`
	To   int64  `json:"to"`
}

// A timeline collects bars, and prints and draws them. It is safe for concurrent use.
type timeline struct {
	story lang.Story

	mu    sync.Mutex
	start time.Time
	bars  []bar
}

// begin starts a bar in a lane, and returns the function that ends the bar and gives it its text.
func (t *timeline) begin(lane string) func(string) {
	from := time.Now()
	return func(text string) {
		t.mu.Lock()
		defer t.mu.Unlock()
		t.bars = append(t.bars, bar{lane, text, from.Sub(t.start).Milliseconds(), time.Since(t.start).Milliseconds()})
	}
}

// reset lets the cluster finish its work, empties the timeline, and returns the bars that it had.
func (t *timeline) reset() []bar {
	time.Sleep(time.Second)
	t.mu.Lock()
	defer t.mu.Unlock()

	bars := t.bars
	t.bars, t.start = nil, time.Now()
	return bars
}

// show prints the bars since the last reset, and draws them as one frame. If isStale is true, the last
// request has returned an old value.
func (t *timeline) show(frame string, title lang.Text, isStale bool) {
	bars := t.reset()
	slices.SortFunc(bars, func(a, b bar) int {
		return cmp.Or(cmp.Compare(a.From, b.From), cmp.Compare(a.Lane, b.Lane))
	})

	t.story.Title(title)
	for _, b := range bars {
		t.story.Show("%-9s %3d to %3d ms  %s", b.Lane, b.From, b.To, b.Text)
	}
	t.story.Draw(frame, facts{"bars": bars, "isStale": isStale}, title)
}

var waitsWords = map[string]lang.Text{
	"hint":  {EN: "Three real members run in virtual time.", ZH: "三個真正的成員在虛擬時間中運行。"},
	"m1":    {EN: "m1 (leader)", ZH: "m1（Leader）"},
	"round": {EN: "m2: read loop", ZH: "m2：讀取迴圈"},
	"nth":   {EN: "round {}", ZH: "第{}輪"},
	"notes": {EN: "notes the index", ZH: "記下索引"},
}
