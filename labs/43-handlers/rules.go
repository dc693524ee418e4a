package handlers

import (
	"insideetcd/ch01-intro/support/lang"
	"insideetcd/labs/internal/explain"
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
		EN: "half: a message whose end is missing is not given to raft, and the error is io.ErrUnexpectedEOF; between two messages it is io.EOF (ch04-rafthttp/rafthttp/codec.go)",
		ZH: "不完整的訊息：缺少結尾的訊息不可以交給raft，錯誤是io.ErrUnexpectedEOF；在兩個訊息之間結束才是io.EOF（ch04-rafthttp/rafthttp/codec.go）",
	})
	ruleLength = explain.Rule(lang.Text{
		EN: "length: an unknown type is an error, readBytes refuses more than 512 MiB before it reads, and memory is allocated only as bytes arrive (ch04-rafthttp/rafthttp/codec.go)",
		ZH: "長度：類型不明是錯誤；readBytes在讀取之前就拒絕超過512 MiB的長度；記憶體隨著收到的位元組逐步配置（ch04-rafthttp/rafthttp/codec.go）",
	})
	ruleAdmitted = explain.Rule(lang.Text{
		EN: "admitted: raft gets a message that is for this member and not from a removed one, and the answer is 204 (book §4.3; ch04-rafthttp/rafthttp/handler.go)",
		ZH: "接受：訊息是給這個成員的，而且不是來自已移除的成員，就交給raft並回覆204（書中§4.3；ch04-rafthttp/rafthttp/handler.go）",
	})
	ruleRefused = explain.Rule(lang.Text{
		EN: "refused: 403 for a removed sender; 412 for another recipient, another cluster or an incompatible version; 400 for a local message and for what cannot be read; 405 for another method; raft gets none of them (book §4.3; ch04-rafthttp/rafthttp/check.go)",
		ZH: "拒絕：訊息來自已移除的成員時，回覆403；接收者、叢集或版本不符時，回覆412；訊息無法讀取或僅供節點內部使用時，回覆400；方法不對時，回覆405；這些都不交給raft（書中§4.3；ch04-rafthttp/rafthttp/check.go）",
	})
	ruleAnswer = explain.Rule(lang.Text{
		EN: "answer: its text is that of the error that the task names, not wrapped; headers count only if they are set before WriteHeader (task 4.3.3)",
		ZH: "回覆的內容：使用任務指定的錯誤本身，不含包裝的文字；標頭要在WriteHeader之前設定才有效（任務4.3.3）",
	})
	ruleUnknown = explain.Rule(lang.Text{
		EN: "unknown sender: its address is remembered, because raft has to answer (book §4.3; ch04-rafthttp/rafthttp/peer.go)",
		ZH: "不認識的成員：要記下它的位址，因為raft必須回覆（書中§4.3；ch04-rafthttp/rafthttp/peer.go）",
	})
	ruleDelivered = explain.Rule(lang.Text{
		EN: "delivered: messages arrive as they were sent, never twice, and in order on each stream; while the link works, all arrive (ch04-rafthttp/rafthttp/doc.go)",
		ZH: "送達：收到的訊息與送出的相同、不重複，在每條stream上保持順序；連線正常時全部送達（ch04-rafthttp/rafthttp/doc.go）",
	})
	ruleLarge = explain.Rule(lang.Text{
		EN: "large messages: with an assignment, more than `mostEntries` entries or `mostBytes` bytes of data get 413, unless there is another reason to refuse; without an assignment they are accepted (task 4.3.v)",
		ZH: "大型訊息：有作業檔時，條目超過 `mostEntries` 個或資料超過 `mostBytes` 個位元組就回覆413，但其他拒絕的理由優先；沒有作業檔則照常接受（任務4.3.v）",
	})
)
