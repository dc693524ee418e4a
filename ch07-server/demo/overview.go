package demo

import (
	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch01-intro/support/play"
)

// Overview follows one write through a member, and then shows two ways in which a member catches up.
var Overview = play.Overview{
	Chapter: "ch07-server",
	Opening: lang.Text{
		EN: "This chapter joins raft, the transport, the write-ahead log and the store into a member of a cluster.",
		ZH: "本章把raft、傳輸層、預寫日誌和資料庫組合起來，成為叢集中的一個成員。",
	},
	Parts: []play.Part{
		{
			Intro: lang.Text{
				EN: "To see how they fit together, follow a real put. It becomes a log entry, which is saved, committed and applied before the caller gets its result. Each step names its place in the code.",
				ZH: "要了解它們如何配合，可以跟著一個真實的put走一遍：它先成為日誌條目，經過持久化、提交和套用，呼叫者才得到結果。每一步都標出了程式碼的位置。",
			},
			Demo: "trace-put",
		},
		{
			Intro: lang.Text{
				EN: "Because the entry is in the log first, a member can recover a write that its database has lost. Until it has done so, a serializable read may return an old value, while a linearizable read (the default) waits.",
				ZH: "條目總是先寫入日誌，所以即使資料庫遺失了某次寫入，成員也能把它補回來。補完之前，serializable讀取可能得到舊的值，預設的linearizable讀取則會等待。",
			},
			Demo: "start",
		},
		{
			Intro: lang.Text{
				EN: "A member that was down has also missed new writes. The leader sends it the missing entries if it still has them, and otherwise a snapshot of the whole database.",
				ZH: "停機的成員還會錯過新的寫入。如果Leader還保留著那些條目，就直接補送；否則改送整個資料庫的快照。",
			},
			Demo: "behind",
		},
	},
	Next: []play.Command{
		{
			Line:    "go run ./final/cmd/cluster",
			Purpose: lang.Text{EN: "three members that you can stop and start", ZH: "三個成員，可以自己停止和啟動"},
		},
		{
			Line:    "go run ./ch08-client",
			Purpose: lang.Text{EN: "next: how a client talks to the members", ZH: "下一章：客戶端如何與成員通訊"},
		},
	},
}
