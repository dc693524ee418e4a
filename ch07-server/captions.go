package main

import "insideetcd/ch01-intro/lang"

// What the demonstration explains, in the order in which it is printed.
var (
	startScene = lang.Text{
		EN: "1. A member starts in an empty directory. It is alone, so it elects itself:",
		ZH: "1. 成員在空的目錄中啟動。叢集只有它一個成員，所以它投票給自己就當選：",
	}
	writeScene = lang.Text{
		EN: "2. Four requests. Each becomes an entry of the log; the member applies it and answers:",
		ZH: "2. 四個請求。每個請求成為日誌的一個條目，成員套用條目之後回覆：",
	}
	writeMeaning = lang.Text{
		EN: "The last transaction has an index in the log, but it changed no key, so it has no revision of its own.",
		ZH: "最後一筆交易也是日誌的條目，所以有索引；但是它沒有改變任何鍵，所以沒有新的revision。",
	}
	restartScene = lang.Text{
		EN: "3. The member stops and starts again:",
		ZH: "3. 成員停止，再重新啟動：",
	}
	restartMeaning = lang.Text{
		EN: "It reads its log again. The database records the index of the last entry that it contains (the consistent index), so no entry changes the keys twice.",
		ZH: "成員重新讀取日誌。資料庫中記錄了它已包含到哪個條目（consistent index），所以同一個條目不會再次改變資料。",
	}
)

// traceScene is for -trace.
var traceScene = lang.Text{
	EN: "The path of one %s request through one member. Each time is measured from the previous line:",
	ZH: "一個%s請求在一個成員中的每一步。時間是與前一步的間隔：",
}

var next = []lang.Command{
	{Line: "go run ./ch07-server/cmd/scene", What: lang.Text{EN: "a scene for each section of this chapter", ZH: "本章每一節各有一個場景"}},
	{Line: "go run ./ch08-client", What: lang.Text{EN: "how a client reaches such a member", ZH: "客戶端如何連到這樣的成員"}},
	{Line: "go run ./final/cmd/cluster", What: lang.Text{EN: "three members that you can stop and start", ZH: "三個成員，可以自己停止和啟動"}},
}
