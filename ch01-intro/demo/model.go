package demo

import (
	"bytes"
	"errors"
	"fmt"
	"strings"
	"time"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch01-intro/api/mvccpb"
	"insideetcd/ch01-intro/demo/board"
	"insideetcd/ch01-intro/model"
	v2 "insideetcd/ch01-intro/model/v2"
	"insideetcd/ch01-intro/support/lang"
)

// dataModel demonstrates etcd's data model, using package model. A store is a list of changes, and
// every other feature is a way of reading that list. Near the end, the demo applies one log to
// both a v3 and a v2 database. The counters of the two databases are easy to confuse, so they are
// shown side by side.
func dataModel(story lang.Story) error {
	store := model.New()
	picture := board.New(story, "request", twoClients, historyOf("etcd", store))
	generations(story, store, picture)
	transaction(story, store, picture)
	watch(story, store, picture)
	compaction(story, store, picture)
	leases(story, model.New())
	timeline(story)
	prefixes(story, model.New())
	return nil
}

func generations(story lang.Story, store *model.Store, picture *board.Board) {
	story.Title(changesTitle)
	picture.PointOut("size", "create_revision", "mod_revision", "version")
	picture.Draw(startsEmpty)
	do(store, put("size", "small"))
	picture.Draw(isCreated, call{Request: "put size small"})
	do(store, put("size", "large"))
	picture.Draw(isPutAgain, call{Client: 1, Request: "put size large"})
	do(store, del("size"))
	picture.Draw(isDeleted, call{Request: "del size"})
	do(store, put("size", "medium"))
	picture.Draw(isReborn, call{Client: 1, Request: "put size medium"})
	do(store, put("lang", "Go"))
	picture.Draw(isOtherKey, call{Request: "put lang Go"})
	drawReads(picture, store)

	requests := []string{"put size", "put size", "del size", "put size", "put lang"}
	grid(story, store, requests, "size", "lang")
	story.Detail().Explain(changesMeaning)

	at5, at6 := get(store, "size", 5), get(store, "size", 6)
	check(at5.Version == 1 && at5.CreateRevision == 5, "a put after a delete begins a generation")
	check(store.Rev() == 6 && at6.ModRevision == 5, "a put of another key moves the revision, not this key's mod_revision")
}

func transaction(story lang.Story, store *model.Store, picture *board.Board) {
	story.Title(txnTitle)
	picture.PointOut("lang", "mod_revision")
	for i, client := range []struct{ name, lang string }{{"first", "Rust"}, {"second", "Zig"}} {
		resp, err := store.Txn(&pb.TxnRequest{
			Compare: []*pb.Compare{modIs("lang", 6)},
			Success: []*pb.RequestOp{putOp("lang", client.lang), putOp("by", client.name)},
			Failure: []*pb.RequestOp{getOp("lang")},
		})
		must(err)
		story.Show("%-6s  succeeded %-5v  revision now %d", client.name, resp.Succeeded, store.Rev())
		request := fmt.Sprintf("if mod_revision = 6\nput lang %s, by %s", client.lang, client.name)
		picture.Draw(txnOutcomes[resp.Succeeded], txnCall(i, request, resp))
		check(resp.Succeeded == (client.name == "first"), "only the first transaction succeeds")
	}

	for _, change := range lastChanges(store, 2) {
		story.Show("%s", change)
	}
	story.Explain(txnMeaning)
	check(store.Rev() == 7 && value(store, "lang") == "Rust", "a transaction happens as a whole, or not at all")
}

func watch(story lang.Story, store *model.Store, picture *board.Board) {
	story.Title(watchTitle)
	w, err := store.Watch(&pb.WatchCreateRequest{Key: []byte("size"), StartRevision: 3, PrevKv: true})
	must(err)
	events, w, err := store.Events(w)
	must(err)

	for _, e := range events {
		story.Show("revision %d  %-6s  %-6v  before it: %v",
			e.Kv.ModRevision, e.Type, orDot(string(e.Kv.Value)), orDot(string(e.PrevKv.GetValue())))
	}
	drawWatch(picture, store, 3, events)
	check(len(events) == 3 && w.Next == 8, "a watch misses no event, and continues after the last one")
}

func compaction(story lang.Story, store *model.Store, picture *board.Board) {
	story.Title(compactionTitle)
	do(store, &pb.CompactionRequest{Revision: 5})
	picture.Draw(isCompacted, call{Request: "compact 5"}, call{Client: 1})

	_, err := store.Range(&pb.RangeRequest{Key: []byte("size"), Revision: 4})
	story.Show("read at 4    %v", err)
	check(errors.Is(err, model.ErrCompacted), "a read below the compact revision is refused")

	w, err := store.Watch(&pb.WatchCreateRequest{Key: []byte("size"), StartRevision: 3})
	must(err)
	_, _, err = store.Events(w)
	story.Show("watch from 3 %v", err)
	check(errors.Is(err, model.ErrCompacted), "a watch that would miss events is refused")

	story.Show("read now     size = %s, revision still %d", value(store, "size"), store.Rev())
	check(value(store, "size") == "medium" && store.Rev() == 7, "a compaction does not change the present data")
}

func leases(story lang.Story, store *model.Store) {
	story.Title(leaseTitle)
	do(store, &pb.LeaseGrantRequest{ID: 7, TTL: 10}, putLeased("host/a", 7), putLeased("host/b", 7))
	for _, second := range []time.Duration{6, 15, 16} {
		store.Advance(second * time.Second)
		if second == 6 {
			do(store, &pb.LeaseKeepAliveRequest{ID: 7})
		}
		left := store.LeaseTimeToLive(&pb.LeaseTimeToLiveRequest{ID: 7, Keys: true})
		keys := string(bytes.Join(left.Keys, []byte(" ")))
		story.Show("second %2d  TTL %2d  revision %d  keys: %s", second, left.TTL, store.Rev(), orDot(keys))
	}

	bothDeleted := value(store, "host/a") == "" && value(store, "host/b") == ""
	check(store.Rev() == 4 && bothDeleted, "the end of a lease deletes its keys at one revision")
	story.Explain(leaseMeaning)
}

// An interval is a range request, together with the number of keys that it should find.
type interval struct {
	asked, key, end string
	want            int
}

func prefixes(story lang.Story, store *model.Store) {
	story.Title(prefixTitle)
	do(store, put("web/b", ""), put("web2", ""), put("web/a/log", ""), put("web/a", ""))
	gets := []interval{
		{asked: "key web", key: "web", want: 0},
		{asked: "prefix web/", key: "web/", end: "web0", want: 3},
		{asked: "prefix web", key: "web", end: "wec", want: 4},
	}
	all := keysIn(store, "\x00", "\x00")
	for _, r := range gets {
		keys := keysIn(store, r.key, r.end)
		story.Show("%-11s  key %-4s  range_end %-4s  %v", r.asked, r.key, orDot(r.end), keys)
		story.Draw(r.asked, map[string]any{"keys": all, "key": r.key, "end": r.end, "found": keys}, areIntervals)
		check(len(keys) == r.want, "a prefix is an interval")
	}
}

// An entry is one element of a cluster's log. Every member executes the same entries in the same
// order.
type entry struct {
	term    uint64 // term of the leader that created the entry
	text    string
	request any // a v3 request, a setV2, or nil if the entry affects neither database
}

// setV2 is a request to set a file in the v2 tree.
type setV2 struct{ path, value string }

var log = []entry{
	{1, "the first member joins", nil},
	{2, "a leader begins: empty entry", nil},
	{2, "v3 put color = red", put("color", "red")},
	{2, "v2 set /color = red", setV2{"/color", "red"}},
	{2, "v3 put color = blue", put("color", "blue")},
	{3, "another leader: empty entry", nil},
	{3, "v3 put shape = round", put("shape", "round")},
	{3, "v3 delete color", del("color")},
	{3, "v3 put color = green", put("color", "green")},
}

// timeline applies an example Raft log to a v3 store and a v2 tree. After each entry, it prints the
// counters of both databases.
func timeline(story lang.Story) {
	story.Title(timelineTitle)
	story.Show("raft                                       v3        key color               v2     file /color")
	story.Show("index  term  entry                         revision  mod_revision  version   index  modifiedIndex")

	store, tree := model.New(), v2.New(0, time.Time{})
	picture := board.New(story, "entry", nil, eventsOf(tree), historyOf("v3", store))
	picture.Draw(areEmpty)
	for i, e := range log {
		rev, index := store.Rev(), tree.Index()
		execute(store, tree, e.request)
		color, file := get(store, "color", 0), getV2(tree, "/color")
		story.Show("%5d  %4d  %-28s %9d %13v %8v %7d %14v", i+1, e.term, e.text, store.Rev(),
			orDot(color.GetModRevision()), orDot(color.GetVersion()), tree.Index(), orDot(file.ModifiedIndex))
		drawEntry(picture, e)

		moved := store.Rev() - rev + int64(tree.Index()-index)
		check(moved <= 1 && (moved == 1) == (e.request != nil),
			"a change moves the number of its own database, and nothing else does")
	}

	check(value(store, "color") == "green" && *getV2(tree, "/color").Value == "red",
		"v2 and v3 do not see each other's writes")
	story.Explain(timelineMeaning)
}

func execute(store *model.Store, tree *v2.Tree, request any) {
	switch r := request.(type) {
	case nil:
	case setV2:
		_, err := tree.Set(r.path, v2.Write{Value: r.value})
		must(err)
	default:
		do(store, r)
	}
}

// getV2 returns the node at path, or an empty node if it does not exist.
func getV2(tree *v2.Tree, path string) *v2.Node {
	e, err := tree.Get(path, false)
	if refusal, ok := errors.AsType[*v2.Error](err); ok && refusal.Code == v2.KeyNotFound {
		return &v2.Node{}
	}
	must(err)
	return e.Node
}

// grid prints a table with the state of the keys at every revision. The changes argument holds one
// column heading per revision, starting with revision 2.
func grid(story lang.Story, store *model.Store, changes []string, keys ...string) {
	row := func(name string, cell func(rev int64) any) {
		var b strings.Builder
		for rev := int64(2); rev <= store.Rev(); rev++ {
			fmt.Fprintf(&b, "%10v", cell(rev))
		}
		story.Show("%-12s%s", name, &b)
	}

	row("revision", func(rev int64) any { return rev })
	row("", func(rev int64) any { return changes[rev-2] })
	for _, key := range keys {
		row(key, func(rev int64) any { return orDot(string(get(store, key, rev).GetValue())) })
		row("  create", func(rev int64) any { return orDot(get(store, key, rev).GetCreateRevision()) })
		row("  mod", func(rev int64) any { return orDot(get(store, key, rev).GetModRevision()) })
		row("  version", func(rev int64) any { return orDot(get(store, key, rev).GetVersion()) })
	}
}

// orDot returns v, or a dot if v is the zero value.
func orDot[T comparable](v T) any {
	var zero T
	if v == zero {
		return "·"
	}
	return v
}

func lastChanges(store *model.Store, n int) []string {
	lines := strings.Split(strings.TrimSpace(store.Timeline()), "\n")
	return lines[len(lines)-n:]
}

// get returns key as it was at revision rev, or its current state if rev is 0. It returns nil if the
// key did not exist.
func get(store *model.Store, key string, rev int64) *mvccpb.KeyValue {
	resp, err := store.Range(&pb.RangeRequest{Key: []byte(key), Revision: rev})
	must(err)
	if len(resp.Kvs) == 0 {
		return nil
	}
	return resp.Kvs[0]
}

func value(store *model.Store, key string) string { return string(get(store, key, 0).GetValue()) }

func put(key, value string) *pb.PutRequest {
	return &pb.PutRequest{Key: []byte(key), Value: []byte(value)}
}

func putLeased(key string, lease int64) *pb.PutRequest {
	return &pb.PutRequest{Key: []byte(key), Value: []byte("up"), Lease: lease}
}

func del(key string) *pb.DeleteRangeRequest { return &pb.DeleteRangeRequest{Key: []byte(key)} }

func modIs(key string, rev int64) *pb.Compare {
	return &pb.Compare{Key: []byte(key), Target: pb.Compare_MOD, TargetUnion: &pb.Compare_ModRevision{ModRevision: rev}}
}

func putOp(key, value string) *pb.RequestOp {
	return &pb.RequestOp{Request: &pb.RequestOp_RequestPut{RequestPut: put(key, value)}}
}

func getOp(key string) *pb.RequestOp {
	return &pb.RequestOp{Request: &pb.RequestOp_RequestRange{RequestRange: &pb.RangeRequest{Key: []byte(key)}}}
}

func do(store *model.Store, requests ...any) {
	for _, r := range requests {
		_, err := store.Do(r)
		must(err)
	}
}

// These are the explanations that dataModel prints, in the order in which they appear.
var (
	aboutModel   = lang.Text{EN: "revisions, transactions, watches and leases", ZH: "revision、交易、watch與租約"}
	changesTitle = lang.Text{
		EN: "1. A store is a list of changes. Each change gets the next revision, and every revision can be read:",
		ZH: "1. etcd儲存的是一連串變更。每次變更都有新的revision，而且每個revision的資料都可以讀取：",
	}
	changesMeaning = lang.Text{
		EN: "The revision belongs to the whole store: it increases when any key changes. The three numbers below a key belong to that key. The delete ended the first generation of the key size, so all three numbers start over at revision 5.",
		ZH: "revision屬於整個鍵空間：任何一個鍵改變，它都會增加。鍵下面的三個數字只屬於那個鍵。revision 4刪除size，結束了它的第一代；revision 5重新創建size，三個數字都重新計算。",
	}
	txnTitle = lang.Text{
		EN: "2. Two clients have read lang at mod_revision 6. Both now send: if it is still 6, put two keys.",
		ZH: "2. 兩個客戶端都讀到lang的mod_revision是6，也都送出交易：如果仍然是6，就寫入兩個鍵。",
	}
	txnMeaning = lang.Text{
		EN: "Only the first client succeeded. Both its puts have revision 7: a transaction has one revision, with sub revisions 0 and 1. The second client changed nothing, so it used no revision. It received the current value instead.",
		ZH: "只有第一個客戶端成功。它寫入的兩個鍵，revision都是7：一筆交易只有一個revision，其中的變更以sub revision 0和1區分。第二個客戶端沒有改變資料，所以revision沒有增加；它得到的是目前的值。",
	}
	watchTitle = lang.Text{
		EN: "3. A watch reads the same list, starting at a revision. This one starts at 3, which is in the past:",
		ZH: "3. watch從指定的revision開始，依序收到這些變更。這裡從過去的revision 3開始：",
	}
	compactionTitle = lang.Text{
		EN: "4. A list that only grows fills the disk. A compaction at 5 removes the history before revision 5:",
		ZH: "4. 變更只增不減，會占滿磁碟。在revision 5壓縮，就會刪除5之前的歷史，之後無法再讀取：",
	}
	leaseTitle = lang.Text{
		EN: "5. A lease deletes its keys when it expires. Two keys share a lease of 10 seconds, renewed once:",
		ZH: "5. 租約到期時，會刪除附在上面的鍵。兩個鍵共用一個10秒的租約，續約一次：",
	}
	leaseMeaning = lang.Text{
		EN: "No client deleted the keys. A process that dies stops renewing its lease, and the addresses that it had registered disappear.",
		ZH: "沒有客戶端刪除這些鍵。服務可以這樣註冊自己的位址：程式停止後不再續約，位址就會自動刪除。",
	}
	timelineTitle = lang.Text{
		EN: "6. One log, two databases: v3 and v2. Each line shows all the numbers after one entry:",
		ZH: "6. 一份日誌，兩個資料庫：v3與v2。每一行是套用一個條目之後的所有編號：",
	}
	timelineMeaning = lang.Text{
		EN: "Index and term belong to the log. The revision increases when a v3 key changes, the v2 index when the v2 tree changes. Entry 1 adds the first member, and entries 2 and 6 are the empty entries of new leaders. They change no data, so the index increases faster than the other numbers. mod_revision is a revision. version counts the writes of one generation, so it is the only number that can decrease. At entry 4 color was red in both databases. At the end v3 says green, and v2 still says red.",
		ZH: "索引與任期屬於日誌。v3的鍵改變時revision增加，v2的樹改變時v2的索引增加。條目1加入第一個成員，條目2和6是新Leader的空條目；這三個條目都不改變資料，所以索引比其他編號增加得快。mod_revision是最後一次寫入的revision；version是同一代中的寫入次數，所以只有version會變小。在條目4，兩個資料庫的color都是red；最後v3是green，v2仍然是red。",
	}
	prefixTitle = lang.Text{
		EN: "7. v3 has no directories. The keys are sorted, and a prefix is an interval of them:",
		ZH: "7. v3沒有目錄。鍵是排好順序的，前綴就是其中的一個區間：",
	}
)
