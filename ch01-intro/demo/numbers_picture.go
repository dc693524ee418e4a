package demo

import (
	"fmt"
	"slices"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch01-intro/api/mvccpb"
	"insideetcd/ch01-intro/model"
	v2 "insideetcd/ch01-intro/model/v2"
	"insideetcd/ch01-intro/support/lang"
)

// A Sheet is the data behind the animation named "numbers". It is a table with one column per
// request, and one row for each value that is sampled after every request.
type Sheet struct {
	story     lang.Story
	Name      string      `json:"name"`    // prefix for the names of the sheet's frames
	Columns   [][2]string `json:"columns"` // a two-line heading for each column
	Rows      []*Row      `json:"rows"`
	At        int         `json:"at"`                  // the selected column, or -1 for none
	Compacted int         `json:"compacted,omitempty"` // number of leading columns that can no longer be read
}

// A Row tracks one value across the requests of a [Sheet].
type Row struct {
	Owner  string     `json:"owner"` // heading of the row's group: an entry in numberWords, or a key in the store
	Name   string     `json:"name"`
	Cells  []string   `json:"cells"`            // one per column, or "" where there is no value
	Broken []int      `json:"broken,omitempty"` // columns to mark as wrong
	Ask    func() any `json:"-"`                // samples the current value
}

// NewSheet returns a sheet with the given rows and no columns.
func NewSheet(story lang.Story, name string, rows ...[]*Row) *Sheet {
	story.Drawing("numbers", numberWords)
	return &Sheet{story: story, Name: name, Rows: slices.Concat(rows...)}
}

// Add adds a column for a request, fills it by sampling every row, and draws a frame of the animation.
// The frame's name is the sheet's name followed by the number of the column, counting from 1.
func (s *Sheet) Add(request, detail string, sentence lang.Text) {
	s.At = len(s.Columns)
	s.Columns = append(s.Columns, [2]string{request, detail})
	for _, r := range s.Rows {
		r.Cells = append(r.Cells, cell(r.Ask()))
	}
	s.story.Draw(fmt.Sprint(s.Name, " ", s.At+1), s, sentence)
}

func cell(v any) string {
	if text := fmt.Sprint(v); text != "0" {
		return text
	}
	return ""
}

// rowsOfKey returns one row for each of the named fields of a key.
func rowsOfKey(store *model.Store, key string, fields ...string) (rows []*Row) {
	for _, field := range fields {
		rows = append(rows, &Row{Owner: key, Name: field, Ask: func() any {
			return fieldOf(get(store, key, 0), field)
		}})
	}
	return rows
}

// fieldOf returns the named field of kv, which may be nil. The name must be one of allFields.
func fieldOf(kv *mvccpb.KeyValue, field string) any {
	switch field {
	case "create_revision":
		return kv.GetCreateRevision()
	case "mod_revision":
		return kv.GetModRevision()
	case "version":
		return kv.GetVersion()
	}
	return string(kv.GetValue())
}

var allFields = []string{"value", "create_revision", "mod_revision", "version"}

// rowsOfV3 returns rows for the store's revision and for the values of the given keys.
func rowsOfV3(store *model.Store, keys ...string) []*Row {
	rows := []*Row{{Owner: "v3", Name: "revision", Ask: func() any { return store.Rev() }}}
	for _, key := range keys {
		rows = append(rows, &Row{Owner: "v3", Name: key, Ask: func() any { return value(store, key) }})
	}
	return rows
}

// rowsOfV2 returns rows for the tree's index and for the values of the given files.
func rowsOfV2(tree *v2.Tree, paths ...string) []*Row {
	rows := []*Row{{Owner: "v2", Name: "index", Ask: func() any { return tree.Index() }}}
	for _, path := range paths {
		rows = append(rows, &Row{Owner: "v2", Name: path, Ask: func() any {
			if v := getV2(tree, path).Value; v != nil {
				return *v
			}
			return ""
		}})
	}
	return rows
}

// changeSheet returns the [Sheet] that illustrates the first four sections of the "model"
// demonstration. As long as every request changes a key, column i corresponds to revision i+2.
func changeSheet(story lang.Story, store *model.Store) *Sheet {
	return NewSheet(story, "request", rowsOfV3(store), rowsOfKey(store, "size", allFields...),
		rowsOfKey(store, "lang", "value", "mod_revision"), rowsOfKey(store, "by", "value", "mod_revision"))
}

func (s *Sheet) drawReads(store *model.Store) {
	for rev := int64(2); rev <= store.Rev(); rev++ {
		sentence := readsNothing.With(rev)
		if kv := get(store, "size", rev); kv != nil {
			sentence = readsValue.With(rev, kv.Value)
		}
		s.At = int(rev - 2)
		s.story.Draw(fmt.Sprint("read ", rev), s, sentence)
	}
}

// drawWatch draws the events that a watch on the key "size" received. It marks any revision at
// which the key changed but the watch got no event.
func (s Sheet) drawWatch(store *model.Store, from int64, events []*mvccpb.Event) {
	got := &Row{Owner: "watch", Name: "size", Cells: make([]string, len(s.Columns))}
	for _, e := range events {
		got.Cells[e.Kv.ModRevision-2] = e.Type.String()
	}

	sentence := watchGets.With(from, len(events))
	for rev := from; rev <= store.Rev(); rev++ {
		changed := get(store, "size", rev).GetModRevision() != get(store, "size", rev-1).GetModRevision()
		if changed && got.Cells[rev-2] == "" {
			got.Broken = append(got.Broken, int(rev-2))
			sentence = watchMisses.With(from, rev)
		}
	}

	s.At = int(from - 2)
	s.Rows = append(slices.Clone(s.Rows), got)
	s.story.Draw("watch", s, sentence)
}

func (s *Sheet) drawCompaction(store *model.Store) {
	for rev := int64(2); rev <= store.Rev(); rev++ {
		if _, err := store.Range(&pb.RangeRequest{Key: []byte("size"), Revision: rev}); err != nil {
			s.Compacted++
		}
	}
	s.Add("compact", fmt.Sprint(store.Compacted()), isCompacted)
}

// logSheet returns the [Sheet] that shows how each log entry affects store and tree. Its first two
// rows are the entry's term and index, which addEntry fills in.
func logSheet(story lang.Story, store *model.Store, tree *v2.Tree) *Sheet {
	raft := []*Row{{Owner: "raft", Name: "term"}, {Owner: "raft", Name: "index"}}
	color := rowsOfKey(store, "color", allFields...)
	return NewSheet(story, "entry", raft, rowsOfV3(store), color, rowsOfV2(tree, "/color"))
}

func (s *Sheet) addEntry(index int, e entry) {
	s.Rows[0].Ask = func() any { return e.term }
	s.Rows[1].Ask = func() any { return index }
	caption := captions[index-1]
	s.Add(caption.request, caption.detail, caption.sentence)
}

// drawIntervals draws a sheet with one column per key and one row per request, and marks the keys
// that each request finds.
func drawIntervals(story lang.Story, store *model.Store, gets []interval) {
	s := NewSheet(story, "keys")
	all := keysIn(store, "\x00", "\x00")
	for _, key := range all {
		s.Columns = append(s.Columns, [2]string{key})
	}

	for _, g := range gets {
		r := &Row{Owner: g.asked, Name: g.key, Cells: make([]string, len(all))}
		if g.end != "" {
			r.Name = fmt.Sprintf("[%s, %s)", g.key, g.end)
		}
		for _, key := range keysIn(store, g.key, g.end) {
			r.Cells[slices.Index(all, key)] = "✓"
		}
		s.Rows = append(s.Rows, r)
	}

	s.At = -1
	story.Draw("prefixes", s, areIntervals)
}

// drawWindow draws the sheet with two extra rows, which show what a watch receives if it starts at
// the first column. The v2 row shows the error, and the v3 row shows the values.
func (s Sheet) drawWindow(refusal *v2.Error, values []string) {
	failure := fmt.Sprint(refusal.Code, ": no history")
	inV2 := &Row{Owner: "v2", Name: "watch", Cells: []string{failure}, Broken: []int{0}}
	inV3 := &Row{Owner: "v3", Name: "watch", Cells: values}
	s.Rows = slices.Concat(s.Rows[:2], []*Row{inV2}, s.Rows[2:], []*Row{inV3})
	s.At = 0
	s.story.Draw("watch", s, isCleared)
}

var (
	readsValue   = lang.Text{EN: "A read at revision %d finds size = %s.", ZH: "在revision %d讀取，size是%s。"}
	readsNothing = lang.Text{EN: "A read at revision %d finds no size.", ZH: "在revision %d讀取，size不存在。"}
	watchGets    = lang.Text{
		EN: "A watch from revision %d gets all %d changes of size since then.",
		ZH: "從revision %d開始的watch，收到此後size的全部%d次變更。",
	}
	watchMisses = lang.Text{
		EN: "A watch from revision %d gets no event for the change at %d.",
		ZH: "從revision %d開始的watch，沒有收到revision %d的事件。",
	}
	isCompacted = lang.Text{
		EN: "After a compaction at 5, reads before 5 fail. It creates no revision.",
		ZH: "在5壓縮後，5之前無法再讀取。壓縮不產生revision。",
	}
	areIntervals = lang.Text{
		EN: "The keys are sorted, and a prefix is an interval of them.",
		ZH: "鍵是排好順序的，前綴就是其中的一個區間。",
	}
	isCreated = lang.Text{
		EN: "The first put creates revision 2, and the key size with version 1.",
		ZH: "第一個put產生revision 2，並建立size，version是1。",
	}
	isPutAgain = lang.Text{
		EN: "A second put changes mod_revision and version, but not create_revision.",
		ZH: "第二個put改變mod_revision和version，create_revision不變。",
	}
	isDeleted = lang.Text{
		EN: "A delete creates a revision too, and discards the key's numbers.",
		ZH: "刪除也產生一個revision，這個鍵的編號到此結束。",
	}
	isReborn = lang.Text{
		EN: "size is created again: create_revision 5, and version 1.",
		ZH: "再次建立size：create_revision是5，version是1。",
	}
	isOtherKey = lang.Text{
		EN: "Writing another key advances the revision, but leaves size alone.",
		ZH: "寫入另一個鍵：revision增加，size的編號都不變。",
	}
	txnOutcomes = map[bool]lang.Text{
		true: {
			EN: "lang is still at mod_revision 6, so both puts happen, at one revision.",
			ZH: "lang的mod_revision仍是6，所以兩個put都執行，共用一個revision。",
		},
		false: {
			EN: "lang is at 7 now. The second transaction changes nothing.",
			ZH: "lang的mod_revision已經是7，第二筆交易什麼也沒改變。",
		},
	}

	areEmpty   = lang.Text{EN: "Both databases are empty.", ZH: "兩個資料庫都是空的。"}
	isOnlyInV2 = lang.Text{
		EN: "v2 has /color. v3 has no such key, and its revision has not moved.",
		ZH: "v2有了/color；v3沒有這個鍵，revision也沒有增加。",
	}
	isInBoth = lang.Text{EN: "/job is written once to each database.", ZH: "兩個資料庫各寫入一次/job。"}
	isBuried = lang.Text{
		EN: "Another key is written 1000 times. /job does not change.",
		ZH: "另一個鍵寫入了1000次，/job沒有改變。",
	}
	isCleared = lang.Text{
		EN: "A watcher asks for the change of /job. Only v3 still has it.",
		ZH: "watcher請求/job的那次變更，只有v3還保留著。",
	}
	isOldAddress = lang.Text{EN: "In both databases the address is a:1.", ZH: "兩個資料庫中的位址都是a:1。"}
	isAddress    = lang.Text{EN: "v2 changes one key at a time. A reader now sees %s.", ZH: "v2一次只改一個鍵，現在讀到的是%s。"}
	isAtOnce     = lang.Text{EN: "v3 changes both keys at one revision.", ZH: "v3在同一個revision改變兩個鍵。"}
)

// captions holds the column heading and the explanatory sentence for each entry of the example log.
var captions = []struct {
	request, detail string
	sentence        lang.Text
}{
	{"add", "member", lang.Text{
		EN: "Entry 1 adds a member. It has an index, but creates no revision.",
		ZH: "條目1加入成員：它有索引，卻不產生revision。",
	}},
	{"empty", "entry", lang.Text{
		EN: "A leader begins term 2 with an empty entry. No database changes.",
		ZH: "Leader以空條目開始任期2，兩個資料庫都沒有改變。",
	}},
	{"v3 put", "color", lang.Text{
		EN: "The first v3 put has index 3, and creates revision 2.",
		ZH: "第一個v3 put的索引是3，產生的是revision 2。",
	}},
	{"v2 set", "/color", lang.Text{
		EN: "A v2 write uses the same log, but goes to a different database.",
		ZH: "v2的寫入經過同一份日誌，卻進入另一個資料庫。",
	}},
	{"v3 put", "color", lang.Text{
		EN: "In v3 color is blue now. In v2 it is still red.",
		ZH: "v3的color變成blue，v2的仍然是red。",
	}},
	{"empty", "entry", lang.Text{
		EN: "With a new leader, the term and index advance, but not the revision.",
		ZH: "換了Leader：任期和索引增加，revision不變。",
	}},
	{"v3 put", "shape", lang.Text{
		EN: "Writing shape advances the revision, but leaves color alone.",
		ZH: "寫入shape：revision增加，color的編號都不變。",
	}},
	{"v3 del", "color", lang.Text{EN: "color is deleted in v3. v2 keeps its own.", ZH: "v3刪除了color，v2的還在。"}},
	{"v3 put", "color", lang.Text{
		EN: "One put: term 3, index 9, revision 6, version 1.",
		ZH: "同一個put：任期3、索引9、revision 6、version 1。",
	}},
}

var numberWords = map[string]lang.Text{
	"hint": {
		EN: "A bar lasts until its number changes. Drag the handle along the requests.",
		ZH: "一個長條延續到它的值改變為止。把手可以沿著請求拖動。",
	},
	"raft":    {EN: "Raft log", ZH: "Raft日誌"},
	"v3":      {EN: "v3 store", ZH: "v3資料庫"},
	"v2":      {EN: "v2 store", ZH: "v2資料庫"},
	"key":     {EN: "v3 key {}", ZH: "v3的鍵{}"},
	"now":     {EN: "Now", ZH: "現在"},
	"read":    {EN: "Read at {}", ZH: "在{}讀取"},
	"watch":   {EN: "Watch", ZH: "監聽"},
	"from":    {EN: "Watch from here", ZH: "從這裡watch"},
	"refused": {EN: "reads are refused", ZH: "不能再讀取"},
}
