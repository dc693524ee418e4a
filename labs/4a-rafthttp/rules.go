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
		ZH: "下一個位址：使用中的URL失敗時改用下一個，最後一個之後回到第一個（書中§4.2.2，urlPicker）",
	})
	ruleStale = explain.Rule(lang.Text{
		EN: "stale failure: a failure of a URL that is no longer the current one changes nothing, even if the list has become empty (book §4.2.2, urlPicker)",
		ZH: "過時的失敗：已經不再使用的URL失敗時，什麼都不改變，即使清單已經空了（書中§4.2.2，urlPicker）",
	})
	ruleReported = explain.Rule(lang.Text{
		EN: "losses are reported: every message that could not be delivered is reported to raft, with the ID of its recipient (book §4.2.2; Raft interface)",
		ZH: "回報：每個沒有送達的訊息都要回報給raft，並附上接收者的ID（書中§4.2.2；Raft介面）",
	})
	ruleSnap = explain.Rule(lang.Text{
		EN: "snapshots are reported: for a MsgSnap, the outcome must be reported as well, or raft would never send that member any more entries (book §4.2.6)",
		ZH: "回報快照：MsgSnap還要回報結果，否則raft不會再送條目給那個成員（書中§4.2.6）",
	})
	ruleShort = explain.Rule(lang.Text{
		EN: "short form: an append that starts where the previous one ended, in the same term, is sent without its header, and advances the position by its number of entries (book §4.2.4, msgAppV2Encoder)",
		ZH: "短格式：任期相同、緊接著上一個的追加訊息，送出時省略標頭，位置也隨條目數前進（書中§4.2.4，msgAppV2Encoder）",
	})
	ruleBytes = explain.Rule(lang.Text{
		EN: "etcd's bytes: every message on the msgapp stream is encoded exactly as etcd 3.4 would; an append uses the short form only if its Index, LogTerm and Term all continue from the previous one (ch04-rafthttp/rafthttp/msgappv2_codec.go)",
		ZH: "與etcd相容的格式：msgapp stream上的訊息要和etcd 3.4寫的一樣；Index、LogTerm和Term都接續上一個，才用短格式（ch04-rafthttp/rafthttp/msgappv2_codec.go）",
	})
	ruleRebuilt = explain.Rule(lang.Text{
		EN: "rebuilding an append: the short form represents an append that starts where the previous one ended (book §4.2.5, msgAppV2Decoder)",
		ZH: "還原：短格式代表緊接著上一個的追加訊息（書中§4.2.5，msgAppV2Decoder）",
	})
	ruleLength = explain.Rule(lang.Text{
		EN: "untrusted lengths: memory is allocated only for bytes that have actually arrived, and an impossible length or an invalid entry ends the stream (ch04-rafthttp/rafthttp/codec.go)",
		ZH: "不實的長度：只為已經收到的位元組配置記憶體；遇到不可能的長度或條目就結束stream（ch04-rafthttp/rafthttp/codec.go）",
	})
	ruleTraffic = explain.Rule(lang.Text{
		EN: "traffic: messages arrive unchanged, in the order in which they were sent, and never twice; any loss is reported (ch04-rafthttp/rafthttp/doc.go)",
		ZH: "傳輸：收到的訊息，內容和順序都與送出時相同，而且不重複；有遺失就要回報（ch04-rafthttp/rafthttp/doc.go）",
	})
)
