package demo

import (
	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch01-intro/support/play"
)

// Overview shows how a call can fail, and what the client does about it.
var Overview = play.Overview{
	Chapter: "ch08-client",
	Opening: lang.Text{
		EN: "Programs talk to etcd over gRPC. This chapter has both ends of that connection: the services of a member, and the client library. The hard part is deciding what to do when a call fails.",
		ZH: "程式透過gRPC使用etcd。本章包含連線的兩端：成員提供的服務，以及客戶端函式庫。其中最難的問題是：呼叫失敗了該怎麼辦？",
	},
	Parts: []play.Part{
		{
			Intro: lang.Text{
				EN: "Some failures are clear. The service rejects a malformed request before it reaches the log (0 entries). Other errors, such as a missing lease, are found only when the entry is applied.",
				ZH: "有些失敗是明確的。格式不對的請求還沒進入日誌就會被拒絕（0個條目）；租約不存在這類錯誤，則要到套用條目時才會發現。",
			},
			Demo: "kvserver",
		},
		{
			Intro: lang.Text{
				EN: "A timeout is not clear at all. These two puts get the same error from member m3, but one of them has taken effect and the other has not.",
				ZH: "逾時就不明確了。下面兩個put從成員m3得到同樣的錯誤，但一個已經生效，另一個卻沒有。",
			},
			Demo: "timeout",
		},
		{
			Intro: lang.Text{
				EN: "The client therefore does not resend a write that may have arrived, since it might be applied twice. It reports the error instead. A read (Range) changes nothing, so the client simply retries it.",
				ZH: "因此，只要寫入有可能已經送達，客戶端就不會重送，以免執行兩次，而是把錯誤交給呼叫者。讀取（Range）不改變資料，所以客戶端會直接重試。",
			},
			Demo: "client 1",
		},
		{
			Intro: lang.Text{
				EN: "A watch can recover too. The client remembers the last revision that it received and resumes at the next one, so the program sees every event exactly once.",
				ZH: "watch同樣可以自動恢復。客戶端記得最後收到的revision，再從下一個接著watch，所以程式收到的事件不會遺漏，也不會重複。",
			},
			Demo: "client 2",
		},
	},
	Next: []play.Command{
		{
			Line:    "go run ./ch08-client trace-put",
			Purpose: lang.Text{EN: "one put, from the client to the store and back", ZH: "一個put從客戶端到資料庫再回來的每一步"},
		},
		{
			Line:    "go run ./ch08-client lock",
			Purpose: lang.Text{EN: "a distributed lock built on this client", ZH: "用這個客戶端實現的分散式鎖"},
		},
		{
			Line:    "go run ./final/cmd/cluster",
			Purpose: lang.Text{EN: "all eight chapters as a running cluster", ZH: "啟動由這八章組成的完整叢集"},
		},
	},
}
