package demo

import (
	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch01-intro/support/play"
	"insideetcd/ch06-storage/v2store"
)

// observe returns the facts that all pictures of a state machine share.
func (m machine) observe() facts {
	applied := m.Applied()
	return facts{"term": applied.Term, "index": applied.Index, "applied": applied.Index, "revision": m.KV().Rev()}
}

// revisionsFilm shows which entries create a revision, and what they do to the keys and to lease 7.
func revisionsFilm(story lang.Story, m machine, captions []caption) *film {
	f := newFilm(story, "revisions", revisionsWords, captions)
	f.observe = func() facts {
		state := m.observe()
		state["keys"] = keysAt(m.KV(), 0)
		state["compacted"] = m.KV().FirstRev()
		if m.Lessor().Lookup(7) != nil {
			state["lease"] = 7
		}
		return state
	}
	f.begin()
	return f
}

// v2Film shows what entries do to the v2 tree. The value of each key is a fact named after its path.
func v2Film(story lang.Story, m machine) *film {
	f := newFilm(story, "applyv2", v2Words, v2Captions)
	f.observe = func() facts {
		state := m.observe()
		addLeaves(state, play.Get(m.Tree().Get("/", true)).Node)
		return state
	}
	f.begin()
	return f
}

// addLeaves adds all keys at or below node to state.
func addLeaves(state facts, node *v2store.NodeExtern) {
	if node.Value != nil {
		state[node.Key] = *node.Value
	}
	if node.Expiration != nil {
		state["expiry"] = facts{"path": node.Key, "millis": node.Expiration.UnixMilli()}
	}
	for _, child := range node.Nodes {
		addLeaves(state, child)
	}
}

var revisionsWords = map[string]lang.Text{
	"unchanged": {EN: "no revision", ZH: "無新revision"},
	"lease":     {EN: "lease {}", ZH: "租約{}"},
	"key":       {EN: "key {}", ZH: "鍵{}"},
}

var v2Words = map[string]lang.Text{
	"removed": {EN: "{} is gone", ZH: "{}已刪除"},
	"tree":    {EN: "v2 tree", ZH: "v2的樹"},
	"expires": {EN: "A's lock ends at {}", ZH: "A的鎖{}到期"},
	"clock":   {EN: "log time {}", ZH: "日誌時間{}"},
}

var v2Captions = []caption{{
	Request: "PUT\nk=one",
	EN:      "A v2 put changes the tree. The v3 revision stays at 1.",
	ZH:      "v2的put改變的是樹，v3的revision仍是1。",
}, {
	Request: "PUT k\none→two",
	EN:      "The condition is tested when the entry is applied, and holds.",
	ZH:      "條件在套用條目時才判斷，這次成立。",
}, {
	Request: "POST\nq job",
	EN:      "POST creates a key of its own below /1/q.",
	ZH:      "POST在/1/q之下創建一個新的鍵。",
}, {
	Request: "QGET\nk",
	EN:      "A quorum read changes nothing, but takes an index.",
	ZH:      "quorum讀取不改變任何東西，卻佔用一個索引。",
}, {
	Request: "DELETE\nk",
	EN:      "/1/k is deleted. The v3 store has seen none of this.",
	ZH:      "/1/k被刪除了，v3資料庫完全不受影響。",
}, {
	Request: "PUT\nversion",
	EN:      "The cluster version is a v2 key too.",
	ZH:      "叢集版本也是一個v2的鍵。",
}, {
	Request: "PUT\nlock=A",
	EN:      "A takes the lock. The entry says: until 12:00:10.",
	ZH:      "A取得鎖，條目中寫著：到12:00:10為止。",
}, {
	Request: "SYNC\n12:00:05",
	EN:      "By the log it is 12:00:05, so A keeps the lock.",
	ZH:      "依照日誌，現在是12:00:05，所以鎖仍屬於A。",
	Expect:  facts{"/1/lock": "A"},
}, {
	Request: "PUT\nlock=B",
	EN:      "B is refused: the key exists.",
	ZH:      "B被拒絕：這個鍵已經存在。",
	Expect:  facts{"/1/lock": "A"},
}, {
	Request: "SYNC\n12:00:10",
	EN:      "By the log it is 12:00:10. The lock ends at this index.",
	ZH:      "依照日誌，現在是12:00:10，鎖在這個索引結束。",
	Expect:  facts{"/1/lock": nil},
}, {
	Request: "PUT\nlock=B",
	EN:      "The same request of B succeeds now.",
	ZH:      "B的同一個請求，這次成功了。",
	Expect:  facts{"result": "create /1/lock=B"},
}}

var v3Captions = []caption{{
	Request: "put a",
	EN:      "Entry 1 puts a, at revision 2.",
	ZH:      "條目1寫入a，產生revision 2。",
}, {
	Request: "put a,\nput b",
	EN:      "A transaction puts two keys at one revision.",
	ZH:      "一筆交易在同一個revision寫入兩個鍵。",
}, {
	Request: "put a, put b\nlease=7",
	EN:      "There is no lease 7. The entry keeps its index, and writes nothing.",
	ZH:      "租約7不存在。條目佔用了索引，卻什麼也沒寫入。",
}, {
	Request: "if mod(a)=3\nput a",
	EN:      "a still has mod_revision 3, so the first client writes it.",
	ZH:      "a的mod_revision仍是3，所以第一個客戶端寫入成功。",
}, {
	Request: "if mod(a)=3\nput a",
	EN:      "Now a has mod_revision 4. The second client gets succeeded=false.",
	ZH:      "a的mod_revision已經是4，第二個客戶端得到succeeded=false。",
}, {
	Request: "range limit=1",
	EN:      "A range takes neither an index nor a revision.",
	ZH:      "range既不佔用索引，也不產生revision。",
}, {
	Request: "compact 4",
	EN:      "A compaction takes an index, but no revision.",
	ZH:      "壓縮佔用索引，但不產生revision。",
}, {
	Request: "get a rev=2,\nput b",
	EN:      "Revision 2 is compacted. The read fails, so b is not written.",
	ZH:      "revision 2已被壓縮。讀取失敗，所以b沒有寫入。",
}, {
	Request: "put b",
	EN:      "Without its read, the same transaction writes b.",
	ZH:      "去掉讀取，同一筆交易就寫入了b。",
}}

var compactCaptions = []caption{{
	Request: "lease\ngrant 7",
	EN:      "A grant is an entry, but makes no revision.",
	ZH:      "授予租約是一個條目，但不產生revision。",
}, {
	Request: "put a\nlease=7",
	EN:      "a is put with lease 7.",
	ZH:      "寫入a，綁定租約7。",
}, {
	Request: "put b\nlease=7",
	EN:      "b is put with the same lease.",
	ZH:      "寫入b，綁定同一個租約。",
}, {
	Request: "lease\nrevoke 7",
	EN:      "The revoke deletes both keys at one revision.",
	ZH:      "撤銷租約，在同一個revision刪除兩個鍵。",
}, {
	Request: "compact 4",
	EN:      "A compaction is an entry, and makes no revision.",
	ZH:      "壓縮是一個條目，不產生revision。",
}, {
	Request: "compact 4",
	EN:      "The same compaction again is an error, and still an entry.",
	ZH:      "重複同樣的壓縮會得到錯誤，但仍然是一個條目。",
}}
