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
	ruleReported = explain.Rule(lang.Text{
		EN: "losses are reported: every message that could not be delivered is reported to raft, with the ID of its recipient (book §4.2.2; Raft interface)",
		ZH: "報告丟失：每有一條訊息沒能送達，就向raft報告一次接收方不可達（書中§4.2.2；Raft介面）",
	})
	ruleSnap = explain.Rule(lang.Text{
		EN: "snapshots are reported: for a MsgSnap, the outcome must be reported as well, or raft would never send that member any more entries (book §4.2.6)",
		ZH: "報告快照：丟的是MsgSnap時，還要報告快照失敗，否則raft會一直等下去，不再給這個成員發條目（書中§4.2.6）",
	})
	ruleShort = explain.Rule(lang.Text{
		EN: "short form: an append that starts where the previous one ended, in the same term, is sent without its header, and advances the position by its number of entries (book §4.2.4, msgAppV2Encoder)",
		ZH: "短格式：MsgApp緊接著上一條，任期也沒變，就要用短格式，只寫條目和提交索引；之後給位置中的索引加上條目的個數（書中§4.2.4，msgAppV2Encoder）",
	})
	ruleBytes = explain.Rule(lang.Text{
		EN: "etcd's bytes: every message on the msgapp stream is encoded exactly as etcd 3.4 would; an append uses the short form only if its Index, LogTerm and Term all continue from the previous one (ch04-rafthttp/rafthttp/msgappv2_codec.go)",
		ZH: "與etcd相容：編碼必須和etcd 3.4完全相同。鏈路心跳只有一個位元組0；Index等於位置中的索引，而且Term和LogTerm都等於位置中的任期，才能用短格式（ch04-rafthttp/rafthttp/msgappv2_codec.go）",
	})
	ruleRebuilt = explain.Rule(lang.Text{
		EN: "rebuilding an append: the short form represents an append that starts where the previous one ended (book §4.2.5, msgAppV2Decoder)",
		ZH: "補全欄位：短格式省略的任期和索引，要按讀這條訊息之前的位置來填；讀完再更新位置（書中§4.2.5，msgAppV2Decoder）",
	})
	ruleLength = explain.Rule(lang.Text{
		EN: "untrusted lengths: memory is allocated only for bytes that have actually arrived, and an impossible length or an invalid entry ends the stream (ch04-rafthttp/rafthttp/codec.go)",
		ZH: "不輕信長度：記憶體要隨著資料的到達逐步分配；長度超過上限，或者條目無法解碼，就立即傳回錯誤（ch04-rafthttp/rafthttp/codec.go）",
	})
	ruleTraffic = explain.Rule(lang.Text{
		EN: "traffic: messages arrive unchanged, in the order in which they were sent, and never twice; any loss is reported (ch04-rafthttp/rafthttp/doc.go)",
		ZH: "訊息的傳輸：收到的訊息不能被改動，不能亂序，也不能重複；丟了訊息就要報告給raft（ch04-rafthttp/rafthttp/doc.go）",
	})
)
