package traffic

import (
	"insideetcd/ch01-intro/support/lang"
	"insideetcd/labs/internal/explain"
)

// These are the rules that the lab's tests cite when they fail. Each rule begins with its name,
// followed by a colon. The bugs that are planted to check the tests (see labs/bugs) refer to the rules
// by these names.
var (
	ruleNext = explain.Rule(lang.Text{
		EN: "next address: when the current URL fails, the next one is used, wrapping around to the first after the last (book §4.2.2, urlPicker)",
		ZH: "換下一個URL：目前在用的URL失敗了，就改用下一個；最後一個的下一個是第一個（書中§4.2.2，urlPicker）",
	})
	ruleStale = explain.Rule(lang.Text{
		EN: "stale failure: a failure of a URL that is no longer the current one changes nothing, even if the list has become empty (book §4.2.2, urlPicker)",
		ZH: "過時的失敗：如果失敗的URL已經不是目前在用的那個，或者列表已被清空，就什麼也不做（書中§4.2.2，urlPicker）",
	})
	ruleLock = explain.Rule(lang.Text{
		EN: "locking: unreachable holds p.mu while it compares the URL and switches to the next one (task 4A.1)",
		ZH: "加鎖：unreachable在比較和切換URL的整個過程中，都要持有p.mu（任務4A.1）",
	})
	ruleReported = explain.Rule(lang.Text{
		EN: "losses are reported: every message that could not be delivered is reported to raft once, with the ID of its recipient (book §4.2.2; Raft interface)",
		ZH: "報告丟失：每有一條訊息沒能送達，就向raft報告一次接收方不可達（書中§4.2.2；Raft介面）",
	})
	ruleSnap = explain.Rule(lang.Text{
		EN: "snapshots are reported: for a MsgSnap, and for no other message, the failure must be reported as well, with the ID of its recipient, or raft would never send that member any more entries (book §4.2.6)",
		ZH: "報告快照：只有丟的是MsgSnap時，才要另外報告發給接收方的快照失敗了；不報告的話，raft會一直等下去，不再給這個成員發條目（書中§4.2.6）",
	})
	ruleShort = explain.Rule(lang.Text{
		EN: "short form: an append that starts where the previous one ended, in the same term, is sent without its header, and advances the position by its number of entries; its bytes follow whatever is already in e.buf (book §4.2.4, msgAppV2Encoder)",
		ZH: "短格式：MsgApp緊接著上一條，任期也沒變，就要用短格式，只寫條目和提交索引；之後給位置中的索引加上條目的個數；編碼要追加在e.buf已有的內容之後（書中§4.2.4，msgAppV2Encoder）",
	})
	ruleBytes = explain.Rule(lang.Text{
		EN: "etcd's bytes: every message on the msgapp stream is appended to e.buf, encoded exactly as etcd 3.4 would; an append uses the short form only if its Index, LogTerm and Term all continue from the previous one (ch04-rafthttp/rafthttp/msgappv2_codec.go)",
		ZH: "與etcd相容：編碼要追加到e.buf，而且必須和etcd 3.4完全相同。鏈路心跳只有一個位元組0；Index等於位置中的索引，而且Term和LogTerm都等於位置中的任期，才能用短格式（ch04-rafthttp/rafthttp/msgappv2_codec.go）",
	})
	rulePosition = explain.Rule(lang.Text{
		EN: "position: after an append, it has the message's Term and the index of its last entry, or Index if there are no entries; a link heartbeat does not change it (task 4A.3)",
		ZH: "位置：寫完一條MsgApp後，任期取訊息的Term，索引取最後一個條目的索引，沒有條目就取Index；鏈路心跳不改變位置（任務4A.3）",
	})
	ruleRebuilt = explain.Rule(lang.Text{
		EN: "rebuilding an append: the short form represents an append that starts where the previous one ended, and all of its entries and its commit index are passed on unchanged (book §4.2.5, msgAppV2Decoder)",
		ZH: "補全欄位：短格式省略的任期和索引，要按讀這條訊息之前的位置來填；條目和提交索引都原樣保留，讀完再更新位置（書中§4.2.5，msgAppV2Decoder）",
	})
	ruleFailedRead = explain.Rule(lang.Text{
		EN: "failed read: if any read fails, including that of the commit index, the decoder returns an error (task 4A.4)",
		ZH: "讀取失敗：任何一次讀取失敗都要傳回錯誤，讀提交索引時也不例外（任務4A.4）",
	})
	ruleLength = explain.Rule(lang.Text{
		EN: "untrusted lengths: memory is allocated only for bytes that have actually arrived; each entry weighs its size plus entryWeight, and the decoder reads all announced entries unless one is invalid or the message weighs more than MaxMessageBytes (ch04-rafthttp/rafthttp/codec.go)",
		ZH: "不輕信長度：記憶體要隨著資料的到達逐步分配；一條訊息中各條目的長度加上entryWeight，總和超過MaxMessageBytes，或者條目無法解碼，才傳回錯誤，否則要讀完所有條目（ch04-rafthttp/rafthttp/codec.go）",
	})
	ruleTraffic = explain.Rule(lang.Text{
		EN: "traffic: messages arrive unchanged, in the order in which they were sent, and never twice; any loss is reported (ch04-rafthttp/rafthttp/doc.go)",
		ZH: "訊息的傳輸：收到的訊息不能被改動，不能亂序，也不能重複；丟了訊息就要報告給raft（ch04-rafthttp/rafthttp/doc.go）",
	})
)
