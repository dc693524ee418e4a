package demo

import (
	"cmp"
	"encoding/json"
	"maps"
	"slices"
	"time"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch06-storage/v2store"
)

// A v2Frame is one frame of the "v2" or "v2log" picture. It shows one or more stores, just after the
// last store in the list has handled a request.
type v2Frame struct {
	Request  lang.Text    `json:"request"`
	Response string       `json:"response,omitempty"`
	Stores   []v2State    `json:"stores"`
	Watchers []*v2Watcher `json:"watchers,omitempty"`
	Broken   string       `json:"broken,omitempty"` // the part to mark as wrong; see v2Picture.expect

	v2Details
}

// v2Details holds the facts about a request that cannot be seen in the store itself.
type v2Details struct {
	Listed   []string `json:"listed,omitempty"`  // the paths in a listing
	Missing  string   `json:"missing,omitempty"` // a path that could not be read
	Client   v2Client `json:"client,omitzero"`
	SyncTime float64  `json:"syncTime,omitempty"` // the leader's time in a SYNC entry
}

// A v2Client describes a client that has attempted a compare-and-swap.
type v2Client struct {
	Name     string `json:"name"`
	Path     string `json:"path"`
	Expected uint64 `json:"expected"`
	Won      bool   `json:"won"`
}

// A v2State describes one store.
type v2State struct {
	Name  string   `json:"name,omitempty"`
	Clock *clock   `json:"clock,omitempty"`
	Index uint64   `json:"index"`
	InHub int      `json:"inHub"` // the number of watchers
	Nodes []v2Node `json:"nodes"` // all nodes, with each directory before its children
	Slots []v2Slot `json:"slots"` // some slots of the event history's ring buffer, most important first
	Front int      `json:"front"` // the slot of the oldest event
	Back  int      `json:"back"`  // the slot that will be written next
}

// A v2Node describes a file or a directory.
type v2Node struct {
	Path     string  `json:"path"`
	Dir      bool    `json:"dir,omitempty"`
	Value    string  `json:"value,omitempty"`
	Created  uint64  `json:"created"`
	Modified uint64  `json:"modified"`
	Expires  float64 `json:"expires,omitempty"` // in seconds since the start of the demo
}

// A v2Slot describes one slot in the ring buffer of past events, and the event in that slot.
type v2Slot struct {
	Slot    int     `json:"slot"`
	Index   uint64  `json:"index,omitempty"` // 0 if the slot is empty
	Action  string  `json:"action,omitempty"`
	Path    string  `json:"path,omitempty"`
	Value   *string `json:"value,omitempty"`
	Refresh bool    `json:"refresh,omitempty"`
}

// A v2Watcher describes a watcher and what its client has just read.
type v2Watcher struct {
	Name      string   `json:"name"`
	Path      string   `json:"path"`
	Recursive bool     `json:"recursive,omitempty"`
	Stream    bool     `json:"stream,omitempty"`
	Got       []uint64 `json:"got,omitempty"` // the indexes of the first and last events read
	Closed    bool     `json:"closed,omitempty"`

	source v2store.Watcher
}

// read returns the events that are waiting for the watcher, and remembers them for the next frame.
func (w *v2Watcher) read() (events []*v2store.Event) {
	events, w.Closed = drain(w.source)
	w.Got = nil
	if len(events) > 0 {
		w.Got = []uint64{events[0].Index(), events[len(events)-1].Index()}
	}
	return events
}

// A v2Member is a store that appears in the picture.
type v2Member struct {
	name  string
	clock *clock // nil if the picture should not show a clock
	store v2store.Store
}

// A v2Picture prints the steps of a v2 demo, and draws a frame for each step.
type v2Picture struct {
	lang.Story
	sentences map[string]lang.Text // the caption for each frame, by name
	members   []v2Member
	watchers  []*v2Watcher
	v2Details        // drawn in the next frame only
	recent    int    // how many of the newest events to draw, or 0 to leave out the history
	broken    string // what to mark as wrong, after a check by [v2Picture.expect] has failed
	ended     bool   // whether such a failure has been drawn; drawing then stops, as later captions would be wrong
}

func newV2Picture(story lang.Story, sentences map[string]lang.Text, recent int) *v2Picture {
	story.Drawing("v2", v2Words)
	return &v2Picture{Story: story, sentences: sentences, recent: recent}
}

// show prints a request and its response, and adds a frame for them to the picture.
func (p *v2Picture) show(frame, request, response string) {
	show(p.Story, request, response)
	p.draw(frame, request, response)
}

// showWatchers is like [v2Picture.show], but for a response that lists which watchers got which
// events. It leaves the response out of the frame, because the picture already shows each watcher's
// events next to the watcher.
func (p *v2Picture) showWatchers(frame, request, response string) {
	show(p.Story, request, response)
	p.draw(frame, request, "")
}

// expect checks a condition that one of the labs' deliberate bugs might violate. If holds is false,
// the picture ends with the next frame, which shows the "damage" caption and marks the faulty part.
// The place argument identifies that part, and names a path, a watcher or an event.
func (p *v2Picture) expect(holds bool, place string) {
	if !holds {
		p.broken = place
	}
}

func (p *v2Picture) draw(frame, request, response string) {
	if p.Picture == nil || p.ended {
		return
	}

	label := lang.Text{EN: request, ZH: cmp.Or(v2Requests[request], request)}
	f := v2Frame{Request: label, Response: response, Watchers: p.watchers, Broken: p.broken, v2Details: p.v2Details}
	p.v2Details = v2Details{}
	for _, m := range p.members {
		f.Stores = append(f.Stores, m.state(p.recent))
	}

	sentence := p.sentences[frame]
	if p.broken != "" {
		sentence = p.sentences["damage"]
		p.ended = true
	}
	p.Draw(frame, f, sentence)
}

// state describes the member's store. The recent argument says how many of the newest events to
// include. To see the store's internals, the method decodes a snapshot, which contains the whole tree
// and the whole event history.
func (m v2Member) state(recent int) v2State {
	var saved struct {
		Root       savedNode
		WatcherHub struct{ EventHistory v2store.EventHistory }
	}
	var stats struct{ Watchers int }
	text, err := m.store.Save()
	must(err)
	must(json.Unmarshal(text, &saved))
	must(json.Unmarshal(m.store.JsonStats(), &stats))

	q := saved.WatcherHub.EventHistory.Queue
	s := v2State{
		Name:  m.name,
		Clock: m.clock,
		Index: m.store.Index(),
		InHub: stats.Watchers,
		Nodes: saved.Root.list(),
		Front: q.Front,
		Back:  q.Back,
	}
	if recent == 0 {
		return s
	}

	// Choose the slots in order of importance: the two ends of the queue, the newest events, the
	// last slot before the ring wraps around, and the second oldest event.
	slots := []int{q.Front, q.Back}
	for age := 1; age <= min(recent, q.Size); age++ {
		slots = append(slots, (q.Back-age+q.Capacity)%q.Capacity)
	}
	slots = append(slots, q.Capacity-1, q.Front+1)

	for _, at := range slots {
		slot := v2Slot{Slot: at}
		if e := q.Events[at]; e != nil {
			slot.Index = e.Index()
			slot.Action = e.Action
			slot.Path = e.Node.Key
			slot.Value = e.Node.Value
			slot.Refresh = e.Refresh
		}
		if !slices.ContainsFunc(s.Slots, func(other v2Slot) bool { return other.Slot == at }) {
			s.Slots = append(s.Slots, slot)
		}
	}
	return s
}

// A savedNode is a node as it appears in a snapshot's JSON.
type savedNode struct {
	Path, Value                 string
	CreatedIndex, ModifiedIndex uint64
	ExpireTime                  time.Time
	Children                    map[string]savedNode
}

// list returns n and all of its descendants, with each directory before its children.
func (n savedNode) list() []v2Node {
	node := v2Node{
		Path:     n.Path,
		Dir:      n.Children != nil,
		Value:    n.Value,
		Created:  n.CreatedIndex,
		Modified: n.ModifiedIndex,
	}
	if !n.ExpireTime.IsZero() {
		node.Expires = n.ExpireTime.Sub(second(0)).Seconds()
	}

	nodes := []v2Node{node}
	for _, name := range slices.Sorted(maps.Keys(n.Children)) {
		nodes = append(nodes, n.Children[name].list()...)
	}
	return nodes
}

// v2Requests translates the requests that are described in words, rather than by a command.
var v2Requests = map[string]string{
	"A: swap if index is 2":    "A：索引是2才寫入",
	"B: swap if index is 2":    "B：索引是2才寫入",
	"set /app/host again":      "再次set /app/host",
	"105 writes, client reads": "寫入105次之後，客戶端才讀取",
	"2 writes, client reads":   "寫入2次之後，客戶端再讀取",
}

var v2Words = map[string]lang.Text{
	"hint": {
		EN: "Step through the requests, and see what each does to the store.",
		ZH: "逐步播放，看每個請求帶來的改變。",
	},
	"request":   {EN: "Request", ZH: "請求"},
	"response":  {EN: "Result", ZH: "結果"},
	"tree":      {EN: "Tree", ZH: "樹"},
	"index":     {EN: "store index {}", ZH: "store索引{}"},
	"clock":     {EN: "clock {} s", ZH: "時鐘{}秒"},
	"expires":   {EN: "until {} s", ZH: "{}秒到期"},
	"absent":    {EN: "not in the tree", ZH: "不在樹中"},
	"indexes":   {EN: "created {}, modified {}", ZH: "創建於{}，修改於{}"},
	"hub":       {EN: "Watchers in the hub: {}", ZH: "hub中有{}個watcher"},
	"recursive": {EN: "recursive", ZH: "遞迴"},
	"once":      {EN: "once", ZH: "單次"},
	"got":       {EN: "gets {}", ZH: "收到{}"},
	"event":     {EN: "event {}", ZH: "事件{}"},
	"closed":    {EN: "ended", ZH: "已結束"},
	"history":   {EN: "History", ZH: "歷史"},
	"ring": {
		EN: "a ring of 1000 slots",
		ZH: "1000個槽位的環形佇列",
	},
	"slot":  {EN: "slot {}", ZH: "槽位{}"},
	"Front": {EN: "Front: oldest", ZH: "Front：最舊"},
	"Back":  {EN: "Back: next", ZH: "Back：待寫入"},

	"listed":  {EN: "in the listing", ZH: "列出的節點"},
	"compare": {EN: "expects {}, finds {}", ZH: "條件是{}，實際是{}"},
	"won":     {EN: "“I own it”", ZH: "「歸我了」"},
	"refused": {EN: "refused", ZH: "被拒絕"},
	"log":     {EN: "Log", ZH: "日誌"},
	"events":  {EN: "Events", ZH: "事件"},
	"created": {EN: "created {}", ZH: "創建於{}"},
}

var nodeFrames = map[string]lang.Text{
	"host": {
		EN: "One write creates a file and two directories, all with index 1.",
		ZH: "一次寫入創建了一個檔案和兩個目錄，索引都是1。",
	},
	"owner": {
		EN: "The second write has index 2. The directory above it does not change.",
		ZH: "第二次寫入的索引是2，它上層的目錄不變。",
	},
	"note": {EN: "A name that begins with _ makes a hidden file.", ZH: "名稱以_開頭的檔案是隱藏的。"},
	"list": {
		EN: "The listing leaves out _note, although it is in the tree.",
		ZH: "_note在樹中，列出目錄時卻沒有它。",
	},
	"get note": {
		EN: "A client that knows the path can read the hidden file.",
		ZH: "知道路徑的客戶端，仍然讀得到隱藏的檔案。",
	},
	"below": {EN: "A file cannot have children.", ZH: "檔案之下不能有任何節點。"},
	"swap A": {
		EN: "owner was modified at 2, as A expects. Now it is modified at 4.",
		ZH: "owner的modified是2，符合A的條件；寫入後變成4。",
	},
	"swap B": {
		EN: "B expects 2 and finds 4. It is refused, and nothing changes.",
		ZH: "B的條件是2，實際卻是4：請求被拒絕，樹沒有改變。",
	},
	"session 0":   {EN: "The file stores when it expires: at second 5.", ZH: "檔案記下的是到期的時刻：第5秒。"},
	"session 4.5": {EN: "Half a second is left, which is rounded up to 1.", ZH: "還剩半秒，向上取整為1。"},
	"session 7": {
		EN: "At second 7 the file is still there: a read removes nothing.",
		ZH: "到了第7秒，檔案還在：讀取不會移除節點。",
	},
	"damage": {
		EN: "B overwrites A. Both believe that they are the owner.",
		ZH: "B覆蓋了A的值，兩者都以為自己是擁有者。",
	},
}

var eventFrames = map[string]lang.Text{
	"red": {
		EN: "A write changes the tree, and adds its event to the history.",
		ZH: "一次寫入改變了樹，也把它的事件加入歷史。",
	},
	"blue": {
		EN: "The tree now holds only blue, but event 1 still holds red.",
		ZH: "樹中只有blue，事件1記的仍然是red。",
	},
	"delete": {
		EN: "Deleting a directory is one event. It does not name the file.",
		ZH: "刪除目錄只有一個事件，其中沒有提到檔案。",
	},
	"from 2": {
		EN: "A watch from 2 gets blue from the history, although the file is gone.",
		ZH: "檔案已經不在了，從2開始的watch仍從歷史得到blue。",
	},
	"from 3": {
		EN: "A watch from 3 gets the deletion of the directory above its path.",
		ZH: "從3開始的watch，收到上層目錄被刪除的事件。",
	},
	"full": {EN: "Events 1001 and 1002 have overwritten events 1 and 2.", ZH: "事件1001和1002覆蓋了事件1和2。"},
	"late from 2": {
		EN: "The oldest event is now 3, so the watch from 2 is refused.",
		ZH: "現在最舊的事件是3，所以從2開始的watch被拒絕。",
	},
	"late from 3": {
		EN: "Event 3 is still in the ring, so the watch from 3 gets it.",
		ZH: "事件3還在環形佇列中，從3開始的watch仍然收得到。",
	},
	"damage": {
		EN: "Front points at event 1001. The watch is refused, although event 3 is there.",
		ZH: "Front指向事件1001。事件3還在，watch卻被拒絕。",
	},
}

var hubFrames = map[string]lang.Text{
	"watch": {
		EN: "Four watchers wait at two paths, which need not exist.",
		ZH: "四個watcher在兩個路徑上等待，路徑不必存在。",
	},
	"set": {
		EN: "A and B watch the file, and C everything under /app. They get event 1.",
		ZH: "A和B在檔案的路徑上，C涵蓋整個/app，三者都收到事件1。",
	},
	"again": {
		EN: "A ended after its first event. The streams B and C get event 2.",
		ZH: "A收到第一個事件就結束了；B和C是stream，收到事件2。",
	},
	"refresh": {
		EN: "A refresh takes an index and a slot, but no watcher gets it.",
		ZH: "refresh用掉一個索引和歷史中的一個槽位，但沒有watcher收到它。",
	},
	"hidden": {
		EN: "_note is hidden from the watchers above it, even from C.",
		ZH: "上層的watcher看不到_note，連C也收不到。",
	},
	"delete": {
		EN: "The deletion of /app also reaches B, which waits below it.",
		ZH: "刪除/app的事件，也送給了在它之下等待的B。",
	},
	"slow": {
		EN: "In a new store, E watches /n. Its client does not read yet.",
		ZH: "在新的儲存中，E在/n上等待，它的客戶端還沒有讀取。",
	},
	"105 writes": {
		EN: "E's channel holds 100 events. Event 101 did not fit, so E was closed.",
		ZH: "E的channel只能放100個事件；事件101放不下，E因此結束。",
	},
	"2 writes": {
		EN: "A new stream from 101 gets five events from the history, and two new ones.",
		ZH: "從101開始的新stream，收到歷史中的五個事件和兩個新事件。",
	},
	"damage": {
		EN: "The stream is open, but its client has missed some events.",
		ZH: "stream還開著，客戶端卻沒有收到所有的事件。",
	},
}

var storeFrames = map[string]lang.Text{
	"create": {
		EN: "/0 and /1 have always been there. The first write has index 1.",
		ZH: "/0和/1一開始就存在，第一次寫入的索引是1。",
	},
	"exists": {
		EN: "create rejects an existing path. The index does not advance.",
		ZH: "create拒絕已經存在的路徑，不會用掉索引。",
	},
	"update": {
		EN: "update changes the node, but its created index stays 1.",
		ZH: "update修改原有的節點，created仍然是1。",
	},
	"set": {EN: "set replaces the node with a new one, created at 3.", ZH: "set換上一個新的節點，created是3。"},
	"unique": {
		EN: "A unique node is named after the index of its write.",
		ZH: "unique的節點以這次寫入的索引命名。",
	},
	"read only": {EN: "The namespace /1 cannot be deleted.", ZH: "命名空間/1不能刪除。"},
	"S1 A":      {EN: "On S1, client A takes the lock until second 5.", ZH: "在S1上，客戶端A取得鎖，第5秒到期。"},
	"S1 SYNC":   {EN: "The leader's time is second 4, so the lock stays.", ZH: "Leader的時間是第4秒，所以鎖還在。"},
	"S1 B":      {EN: "S1 refuses client B.", ZH: "S1拒絕了客戶端B。"},
	"S2 A": {
		EN: "S2 applies the same entries. Its clock already reads second 6.",
		ZH: "S2套用相同的條目，它的時鐘已經是第6秒。",
	},
	"S2 SYNC": {
		EN: "S2 goes by the time in the entry, not by its clock.",
		ZH: "S2依據的是條目中的時間，不是自己的時鐘。",
	},
	"S2 B": {
		EN: "S2 refuses client B, too. Both members have the same tree.",
		ZH: "S2也拒絕了客戶端B，兩個成員的樹相同。",
	},
	"recovered": {
		EN: "S1's snapshot gives S3 the tree, the history and the expiry.",
		ZH: "S3從S1的快照得到了樹、歷史和到期時間。",
	},
	"S3 SYNC": {
		EN: "SYNC 5s removes the lock on S3. S1 has not applied this entry yet.",
		ZH: "SYNC 5s移除了S3上的鎖；S1還沒有套用這個條目。",
	},
	"expired": {
		EN: "The expiry was a change like any other, with an index and an event.",
		ZH: "到期和其他改變一樣，有自己的索引和事件。",
	},
	"equal ends": {
		EN: "Twelve files have expired together, in the same order on both members.",
		ZH: "十二個檔案同時到期，在兩個成員上的順序相同。",
	},
	"damage": {
		EN: "The same entries have given the lock to A on S1, and to B on S2.",
		ZH: "條目相同，鎖在S1上屬於A，在S2上卻屬於B。",
	},
}
