package handlers

import (
	"insideetcd/ch01-intro/lang"
	"insideetcd/labs/explain"
)

// The rules that the failures of this lab cite, with their sources.
var (
	ruleChannel = explain.Rule(lang.Text{
		EN: "channel: appends take the msgapp stream, else the message stream, else the pipeline; a snapshot only the pipeline; all others the message stream, else the pipeline (book §4.2; ch04-rafthttp/rafthttp/doc.go)",
		ZH: "通道：追加訊息依序選用msgapp stream、message stream、pipeline；快照只用pipeline；其他訊息依序選用message stream、pipeline（書中§4.2；ch04-rafthttp/rafthttp/doc.go）",
	})
	ruleRebuilt = explain.Rule(lang.Text{
		EN: "rebuilt: raft gets what was sent; a whole append sets the position for the short ones after it (ch04-rafthttp/rafthttp/msgappv2_codec.go)",
		ZH: "還原：raft收到的要和送出的相同；完整格式的追加訊息決定之後短格式的位置（ch04-rafthttp/rafthttp/msgappv2_codec.go）",
	})
	ruleHalf = explain.Rule(lang.Text{
		EN: "half: a message whose end is missing is not given to raft (ch04-rafthttp/rafthttp/frame.go)",
		ZH: "不完整的訊息：缺少結尾的訊息不可以交給raft（ch04-rafthttp/rafthttp/frame.go）",
	})
	ruleLength = explain.Rule(lang.Text{
		EN: "length: a message has at most 512 MiB, and memory is allocated only as bytes arrive (ch04-rafthttp/rafthttp/frame.go)",
		ZH: "長度：訊息最多512 MiB，記憶體隨著收到的位元組逐步配置（ch04-rafthttp/rafthttp/frame.go）",
	})
	ruleAdmitted = explain.Rule(lang.Text{
		EN: "admitted: raft gets a message that is for this member and not from a removed one, and the answer is 204 (book §4.3; ch04-rafthttp/rafthttp/handler_pipeline.go)",
		ZH: "接受：訊息是給這個成員的，而且不是來自已移除的成員，就交給raft並回覆204（書中§4.3；ch04-rafthttp/rafthttp/handler_pipeline.go）",
	})
	ruleRefused = explain.Rule(lang.Text{
		EN: "refused: 403 for a removed sender; 412 for another recipient, another cluster or an incompatible version; 400 for a local message and for what cannot be read; 405 for another method; raft gets none of them (book §4.3; ch04-rafthttp/rafthttp/admit.go)",
		ZH: "拒絕：來自已移除的成員回覆403；接收者、叢集或版本不符回覆412；節點內部的訊息或無法讀取回覆400；方法不對回覆405；這些都不交給raft（書中§4.3；ch04-rafthttp/rafthttp/admit.go）",
	})
	ruleUnknown = explain.Rule(lang.Text{
		EN: "unknown sender: its address is remembered, because raft has to answer (book §4.3; ch04-rafthttp/rafthttp/remote.go)",
		ZH: "不認識的成員：要記下它的位址，因為raft必須回覆（書中§4.3；ch04-rafthttp/rafthttp/remote.go）",
	})
	ruleDelivered = explain.Rule(lang.Text{
		EN: "delivered: messages arrive as they were sent, never twice, and in order on each stream; while the link works, all arrive (ch04-rafthttp/rafthttp/doc.go)",
		ZH: "送達：收到的訊息與送出的相同、不重複，在每條stream上保持順序；連線正常時全部送達（ch04-rafthttp/rafthttp/doc.go）",
	})
	ruleLarge = explain.Rule(lang.Text{
		EN: "large messages: they are accepted; with an assignment, more than `mostEntries` entries or `mostBytes` bytes of data get 413, unless there is another reason to refuse (task 4.3.v)",
		ZH: "大型訊息：照常接受；有作業檔時，條目超過 `mostEntries` 個或資料超過 `mostBytes` 個位元組就回覆413，但其他拒絕的理由優先（任務4.3.v）",
	})
)
