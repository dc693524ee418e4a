package demo

import (
	"fmt"
	"slices"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch06-storage/interval"
	"insideetcd/ch06-storage/mvcc"
)

// A watchFrame is one frame of the "watchers" picture. It shows the store's history, how far each
// watcher has gotten in that history, and the responses that are on their way to the client.
type watchFrame struct {
	Follower  bool  `json:"follower,omitempty"` // whether the store is the follower in the last part of the demo
	Rev       int64 `json:"rev"`
	Compacted int64 `json:"compacted"`
	Bytes     int   `json:"bytes"` // the size of the responses waiting in the stream
	Limit     int   `json:"limit"` // the number of bytes that the stream can hold

	History  []watchEvent `json:"history,omitempty"`
	Watchers []watchRow   `json:"watchers,omitempty"`
}

// A watchEvent describes a put. If Key is empty, it instead describes the response that cancels a
// watcher, and Rev is the compact revision.
type watchEvent struct {
	Key string `json:"key,omitempty"`
	Rev int64  `json:"rev"`

	MiB     int  `json:"mib,omitempty"`     // the size of the value
	Outside bool `json:"outside,omitempty"` // whether the key is outside the watched range
}

func (e watchEvent) String() string { return fmt.Sprintf("%s@%d", e.Key, e.Rev) }

// A watchRow describes one watcher. Every watcher in the demo watches the keys [a,c) from revision 2.
type watchRow struct {
	Name     string       `json:"name"`
	State    string       `json:"state"`
	Next     int64        `json:"next"`               // the revision that it needs next
	Waiting  []watchEvent `json:"waiting,omitempty"`  // events that are still in the stream
	Received []watchEvent `json:"received,omitempty"` // events that the client has taken
	Lost     []int64      `json:"lost,omitempty"`     // revisions that it skipped without an event or an error
	Twice    []int64      `json:"twice,omitempty"`    // revisions that it was sent more than once
}

// watchEventsOf extracts one watcher's events from a stream's responses.
func watchEventsOf(id mvcc.WatchID, responses []mvcc.WatchResponse) (events []watchEvent) {
	for _, r := range responses {
		if r.WatchID != id {
			continue
		}
		for _, e := range r.Events {
			events = append(events, watchEvent{Key: string(e.KV().Key()), Rev: e.KV().ModRevision()})
		}
		if r.CompactRevision != 0 {
			events = append(events, watchEvent{Rev: r.CompactRevision})
		}
	}
	return events
}

// watchPicture holds state that the "watchers" picture needs and that the store does not keep.
type watchPicture struct {
	follower bool
	history  []watchEvent         // every put so far, including those that have been compacted
	taken    []mvcc.WatchResponse // every response that the client has taken
	drawn    []string             // the names of the frames so far
}

// draw adds the frame for a step that has just finished. The frame is named after the step, with a
// number added if the step has occurred before, as in "sync 2".
func (w *watching) draw(step string) {
	w.recordNewPuts()

	name := step
	for n := 2; slices.Contains(w.drawn, name); n++ {
		name = fmt.Sprint(step, " ", n)
	}
	w.drawn = append(w.drawn, name)
	if w.follower {
		name = "follower " + name
	}

	f := w.frame(step == "take")
	w.story.Draw(name, f, f.sentence(step))
}

// recordNewPuts brings w.history up to date. It relies on each revision in the demo being a single
// put, starting with revision 2.
func (w *watching) recordNewPuts() {
	for rev := int64(len(w.history)) + 2; rev <= w.store.Rev(); rev++ {
		res, err := w.store.Range(interval.All(), mvcc.RangeOptions{Rev: rev})
		must(err)
		for _, kv := range res.KVs {
			if kv.ModRevision() == rev {
				w.history = append(w.history, watchEvent{
					Key:     string(kv.Key()),
					Rev:     rev,
					MiB:     len(kv.Value()) >> 20,
					Outside: !watchKeys.Contains(kv.Key()),
				})
			}
		}
	}
}

// frame returns a frame for the current state of the store and the stream.
func (w *watching) frame(hasTaken bool) watchFrame {
	stream := w.store.Describe(w.stream)
	f := watchFrame{
		Follower:  w.follower,
		Rev:       w.store.Rev(),
		Compacted: max(0, w.store.FirstRev()),
		Bytes:     stream.Bytes,
		Limit:     stream.Limit,
		History:   w.history,
	}

	// The stream forgets a canceled watcher as soon as its final response is taken. Show that watcher
	// one last time.
	if last := len(w.taken) - 1; hasTaken && last >= 0 && w.taken[last].CompactRevision != 0 {
		stream.Watchers = append(stream.Watchers, mvcc.WatcherState{ID: w.taken[last].WatchID, State: "gone"})
	}

	for _, watcher := range stream.Watchers {
		row := watchRow{
			Name:     fmt.Sprint("W", watcher.ID+1),
			State:    watcher.State,
			Next:     watcher.Next,
			Waiting:  watchEventsOf(watcher.ID, stream.Waiting),
			Received: watchEventsOf(watcher.ID, w.taken),
		}
		row.findFaults(w.history)
		f.Watchers = append(f.Watchers, row)
	}
	return f
}

// findFaults sets Lost and Twice by comparing the events sent to the watcher with the history of puts.
// Both fields stay empty unless one of the labs' deliberate bugs has been planted in the store.
func (row *watchRow) findFaults(history []watchEvent) {
	sent := map[string]int{}
	for _, e := range slices.Concat(row.Received, row.Waiting) {
		sent[e.String()]++
	}

	for _, put := range history {
		switch {
		case sent[put.String()] > 1:
			row.Twice = append(row.Twice, put.Rev)
		case sent[put.String()] == 0 && !put.Outside && put.Rev < row.Next:
			row.Lost = append(row.Lost, put.Rev)
		}
	}
}

// sentence returns the frame's caption, which describes what the step did to the newest watcher.
func (f watchFrame) sentence(step string) lang.Text {
	if len(f.Watchers) == 0 {
		return watchNone.With(f.Rev)
	}

	w := f.Watchers[len(f.Watchers)-1]
	switch {
	case w.Lost != nil:
		return watchLoses.With(w.Name, len(w.Lost))
	case w.Twice != nil:
		return watchRepeats.With(w.Name, len(w.Twice))
	}

	if text, found := watchSentences[[2]string{step, w.State}]; found {
		return text.With(w.Name, w.Next, f.Rev, f.Compacted)
	}

	// The step was a put.
	switch put := f.History[len(f.History)-1]; {
	case w.State == "victim" && w.Next == put.Rev:
		return watchOverflows.With(put, w.Name, w.Next)
	case w.State != "synced":
		return watchPassesBy.With(put, w.Name)
	case put.Outside:
		return watchIgnores.With(put, w.Name)
	default:
		return watchNotifies.With(put, w.Name)
	}
}

// watchSentences holds the captions for steps other than puts, keyed by the step and the watcher's
// state after that step. Each caption is a format string whose arguments are the watcher's name, its
// next revision, the store's revision and the compact revision.
var watchSentences = map[[2]string]lang.Text{
	{"watch", "unsynced"}: {
		EN: "%[1]s watches [a,c) from revision %[2]d, in the past: it is unsynced.",
		ZH: "%[1]s從revision %[2]d開始watch區間[a,c)。那已經過去了，所以它是unsynced。",
	},
	{"watch", "synced"}: {
		EN: "A new run, on a follower. %[1]s has missed nothing, so it is synced.",
		ZH: "在Follower上重新開始。%[1]s什麼都沒錯過，所以是synced。",
	},
	{"sync", "synced"}: {
		EN: "The sync loop reads the events that %[1]s missed. It is now synced.",
		ZH: "後台迴圈從歷史讀出%[1]s缺少的事件，它成為synced。",
	},
	{"sync", "gone"}: {
		EN: "%[1]s needs %[2]d, but the history begins at %[4]d. It ends with an error.",
		ZH: "%[1]s需要revision %[2]d，歷史卻從%[4]d開始，所以它以錯誤結束。",
	},
	{"sync", "victim"}: {
		EN: "Not even the error for %[1]s fits into the stream. It waits as a victim.",
		ZH: "stream連給%[1]s的錯誤都放不下，它成為victim，繼續等待。",
	},
	{"take", "synced"}: {
		EN: "The client takes the responses, and has all events for %[1]s up to %[3]d.",
		ZH: "客戶端取走排隊的事件。%[1]s到revision %[3]d為止的事件都收到了。",
	},
	{"take", "unsynced"}: {
		EN: "The client makes room. %[1]s still needs %[2]d, so it is unsynced.",
		ZH: "客戶端取走事件，有空間了。%[1]s還需要%[2]d，所以是unsynced。",
	},
	{"take", "gone"}: {
		EN: "The client learns that %[1]s has ended. It must read its keys again.",
		ZH: "客戶端得知%[1]s已經結束，必須重新讀取它的鍵。",
	},
	{"compact", "synced"}: {
		EN: "A compaction at %[4]d does not harm %[1]s, which needs only %[2]d and later.",
		ZH: "在%[4]d壓縮不影響%[1]s，它不需要%[2]d之前的歷史。",
	},
	{"snapshot", "unsynced"}: {
		EN: "A snapshot brings the store to %[3]d. %[1]s is unsynced, and needs %[2]d.",
		ZH: "快照讓store跳到revision %[3]d。%[1]s成為unsynced，從%[2]d繼續。",
	},
}

var (
	watchNone = lang.Text{
		EN: "No watcher exists yet, but the history keeps revision %d.",
		ZH: "還沒有watcher。歷史保留著revision %d，之後的watcher也讀得到。",
	}
	watchNotifies = lang.Text{
		EN: "The write itself puts %s on the stream, because %s is synced.",
		ZH: "寫入本身就把%s放進stream，因為%s是synced。",
	}
	watchIgnores = lang.Text{
		EN: "%s is outside [a,c). %s gets no event, and stays synced.",
		ZH: "%s不在watch的區間內。%s不會收到事件，仍然是synced。",
	}
	watchOverflows = lang.Text{
		EN: "%s does not fit. %s becomes a victim at revision %d.",
		ZH: "stream放不下%s。%s在revision %d成為victim。",
	}
	watchPassesBy = lang.Text{
		EN: "%s goes only into the history. The write does not wait for %s.",
		ZH: "%s只寫進歷史，寫入不會等待%s。",
	}
	watchLoses = lang.Text{
		EN: "%s counts as synced, but has missed %d events and gets no error.",
		ZH: "%s被當成synced，卻遺失了%d個事件，也收不到錯誤。",
	}
	watchRepeats = lang.Text{EN: "%s gets %d of its events a second time.", ZH: "%s重複收到了%d個事件。"}
)

var watchWords = map[string]lang.Text{
	"hint": {
		EN: "Each watcher of [a,c) is drawn in the row for its state, below the revision that it needs next.",
		ZH: "每個watcher都watch區間[a,c)。它的高度表示狀態，左右的位置是它接下來需要的revision。",
	},
	"now":      {EN: "Now: {}", ZH: "現在：{}"},
	"history":  {EN: "History", ZH: "歷史"},
	"store":    {EN: "in the store", ZH: "在store中"},
	"follower": {EN: "of a follower", ZH: "在Follower上"},
	"compacted": {
		EN: "compacted: the events are gone, current values stay",
		ZH: "已壓縮：事件不在了，鍵目前的值還在",
	},
	"events gone": {EN: "compacted", ZH: "事件已壓縮"},
	"synced":      {EN: "served by writes", ZH: "由寫入通知"},
	"unsynced":    {EN: "reads the history", ZH: "從歷史中補讀"},
	"victim":      {EN: "waits for room", ZH: "等待空間"},
	"needs":       {EN: "needs {}", ZH: "需要{}"},
	"free":        {EN: "{} KiB free", ZH: "還有{} KiB"},
	"outside":     {EN: "ignored", ZH: "不關注"},
	"empty":       {EN: "nothing waiting", ZH: "沒有排隊的回覆"},
	"refused":     {EN: "no room", ZH: "再放不下"},
	"too large":   {EN: "no room for {} MiB", ZH: "放不下{} MiB"},
	"client":      {EN: "Client", ZH: "客戶端"},
	"received":    {EN: "has received", ZH: "已經收到"},
	"error":       {EN: "✕ {} ends with an error: compacted at {}", ZH: "✕ {}報錯結束：已壓縮到{}"},
	"short error": {EN: "{} ends: compacted", ZH: "{}結束：已壓縮"},
	"lost":        {EN: "lost", ZH: "遺失"},
	"twice":       {EN: "twice", ZH: "重複"},
}
