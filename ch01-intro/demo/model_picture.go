package demo

import (
	"fmt"
	"slices"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch01-intro/api/mvccpb"
	"insideetcd/ch01-intro/demo/board"
	"insideetcd/ch01-intro/model"
	v2 "insideetcd/ch01-intro/model/v2"
	"insideetcd/ch01-intro/support/lang"
)

// A call is what happens to one client in one frame of a picture.
type call = board.Call

// changesOf returns the changes that the events report.
func changesOf(events []*mvccpb.Event) (changes []board.Change) {
	for _, e := range events {
		changes = append(changes, board.Changes(e.Kv)...)
	}
	return changes
}

// historyOf lets a picture show the changes that store remembers, and the leases of its keys.
func historyOf(kind string, store *model.Store) board.Source {
	return func() board.Store {
		events := store.Remembered()
		changes := changesOf(events)
		for i, e := range events {
			changes[i].TTL = max(0, store.LeaseTimeToLive(&pb.LeaseTimeToLiveRequest{ID: e.Kv.Lease}).TTL)
		}
		return board.Store{Kind: kind, Revision: store.Rev(), Oldest: store.Compacted(), Changes: abridge(changes)}
	}
}

// eventsOf lets a picture show the events that a watcher can still get from tree.
func eventsOf(tree *v2.Tree) board.Source {
	return func() board.Store {
		s := board.Store{Kind: "v2", Revision: int64(tree.Index())}
		for index := int64(1); index <= s.Revision; index++ {
			e, err := tree.First(v2.Watch{Recursive: true, Since: uint64(index), CreatedAt: tree.Index()})
			if err != nil {
				s.Oldest = index + 1
				continue
			}
			s.Changes = append(s.Changes, board.Change{Key: e.Node.Key, Value: *e.Node.Value, Revision: index})
		}
		s.Changes = abridge(s.Changes)
		return s
	}
}

// abridge leaves out the middle of a history that is too long to draw.
func abridge(changes []board.Change) []board.Change {
	if len(changes) < 10 {
		return changes
	}
	return slices.Delete(changes, 2, len(changes)-1)
}

// txnCall describes a transaction and its outcome.
func txnCall(client int, request string, resp *pb.TxnResponse) call {
	response := fmt.Sprint("succeeded: ", resp.Succeeded)
	return call{Client: client, Request: request, Response: response, Refused: !resp.Succeeded}
}

// drawReads draws reads of the key "size" that go further and further into the past.
func drawReads(picture *board.Board, store *model.Store) {
	picture.PointOut("")
	for rev := store.Rev(); rev >= 2; rev -= 2 {
		read := call{Client: 1, Request: fmt.Sprint("get size --rev=", rev), ReadAt: rev}
		sentence := readsNothing.With(rev)
		if kv := get(store, "size", rev); kv != nil {
			read.Response, read.Holds = string(kv.Value), board.Changes(kv)
			sentence = readsValue.With(rev, kv.Value)
		}
		picture.Draw(sentence, read)
	}
}

// drawWatch draws the events that a watch on the key "size" received, and any that it missed.
func drawWatch(picture *board.Board, store *model.Store, from int64, events []*mvccpb.Event) {
	watch := call{Client: 1, Request: fmt.Sprint("watch size --rev=", from), WatchFrom: from}
	sentence := watchGets.With(from, len(events))
	for _, change := range changesOf(store.Remembered()) {
		if change.Key != "size" || change.Revision < from {
			continue
		}
		if !slices.Contains(changesOf(events), change) {
			change.Missed, watch.Wrong = true, true
			sentence = watchMisses.With(from, change.Revision)
		}
		watch.Holds = append(watch.Holds, change)
	}

	picture.PointOut("")
	picture.Draw(sentence, watch)
}

// drawEntry draws the next entry of the example log, after it has been applied.
func drawEntry(picture *board.Board, e entry) {
	applied := call{Client: len(picture.Log), Store: 1, Request: e.text}
	text := lang.Text{EN: "v3 write", ZH: "v3寫入"}
	switch e.request.(type) {
	case nil:
		applied.Request, text = "", noData
	case setV2:
		applied.Store, text = 0, lang.Text{EN: "v2 write", ZH: "v2寫入"}
	}

	picture.Log = append(picture.Log, board.Entry{Term: e.term, Text: text})
	picture.PointOut("color", "version")
	picture.Draw(captions[applied.Client], applied)
}

var (
	clientOfEach = []lang.Text{{EN: "v2 client", ZH: "v2客戶端"}, {EN: "v3 client", ZH: "v3客戶端"}}
	twoClients   = []lang.Text{{EN: "Client A", ZH: "客戶端A"}, {EN: "Client B", ZH: "客戶端B"}}
	noData       = lang.Text{EN: "no data", ZH: "無資料"}
	startsEmpty  = lang.Text{EN: "An empty store is at revision 1.", ZH: "空的儲存，revision是1。"}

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
		ZH: "第一個put產生revision 2，並創建size，version是1。",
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
		ZH: "再次創建size：create_revision是5，version是1。",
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
	seesAddress  = lang.Text{EN: "the address is %s", ZH: "位址是%s"}
	isAtOnce     = lang.Text{EN: "v3 changes both keys at one revision.", ZH: "v3在同一個revision改變兩個鍵。"}
)

// captions holds the sentence for each entry of the example log.
var captions = []lang.Text{
	{
		EN: "Entry 1 adds a member. It has an index, but creates no revision.",
		ZH: "條目1加入成員：它有索引，卻不產生revision。",
	},
	{
		EN: "A leader begins term 2 with an empty entry. No database changes.",
		ZH: "Leader以空條目開始任期2，兩個資料庫都沒有改變。",
	},
	{
		EN: "The first v3 put has index 3, and creates revision 2.",
		ZH: "第一個v3 put的索引是3，產生的是revision 2。",
	},
	{
		EN: "A v2 write uses the same log, but goes to a different database.",
		ZH: "v2的寫入經過同一份日誌，卻進入另一個資料庫。",
	},
	{
		EN: "In v3 color is blue now. In v2 it is still red.",
		ZH: "v3的color變成blue，v2的仍然是red。",
	},
	{
		EN: "With a new leader, the term and index advance, but not the revision.",
		ZH: "換了Leader：任期和索引增加，revision不變。",
	},
	{
		EN: "Writing shape advances the revision, but leaves color alone.",
		ZH: "寫入shape：revision增加，color的編號都不變。",
	},
	{EN: "color is deleted in v3. v2 keeps its own.", ZH: "v3刪除了color，v2的還在。"},
	{
		EN: "One put: term 3, index 9, revision 6, version 1.",
		ZH: "同一個put：任期3、索引9、revision 6、version 1。",
	},
}
