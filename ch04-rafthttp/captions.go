package main

import "insideetcd/ch01-intro/lang"

// What the demonstration explains, in the order in which it is printed.
var (
	pipelineScene = lang.Text{
		EN: "1. There is no stream between the members yet. Member 1 asks for votes, and the others answer:",
		ZH: "1. 成員之間還沒有stream。成員1請其他成員投票，其他成員回覆：",
	}
	pipelineMeaning = lang.Text{
		EN: "Without a stream each message travels in an HTTP request of its own, a POST. This is the pipeline.",
		ZH: "沒有stream時，每個訊息用一個HTTP請求（POST）送出，這就是pipeline。",
	}
	streamScene = lang.Text{
		EN: "2. Now each member opens two streams to every other member, and reads its messages from them:",
		ZH: "2. 現在每個成員向其他每個成員開啟兩個stream，接收對方的訊息：",
	}
	streamCount = lang.Text{
		EN: "There are 12 streams: 3 members × 2 others × 2 types. MsgApp carries entries and has its own type.",
		ZH: "一共有12個stream：3個成員 × 另外2個成員 × 2種。MsgApp帶有日誌的條目，使用專屬的stream。",
	}
	cutScene = lang.Text{
		EN: "3. Member 3 is disconnected. The other two are a majority and commit the word \"read\":",
		ZH: "3. 成員3的連線中斷。另外兩個成員是多數，仍然可以提交單字「read」：",
	}
	cutMeaning = lang.Text{
		EN: "The transport tells raft that messages to member 3 were lost. Member 1 makes a snapshot and removes the log before it.",
		ZH: "傳輸層通知raft，送給成員3的訊息遺失了。接著成員1建立快照，並刪除快照之前的日誌。",
	}
	snapshotScene = lang.Text{
		EN: "4. Member 3 is connected again. The log no longer has the entries it needs, so it gets a snapshot:",
		ZH: "4. 成員3恢復連線。成員1的日誌已經沒有它缺少的條目，所以送出快照：",
	}
	snapshotMeaning = lang.Text{
		EN: "The database comes with the snapshot in the same request. It is saved before raft sees the message.",
		ZH: "資料庫和快照在同一個HTTP請求中送達。成員3先儲存資料庫，再把訊息交給raft。",
	}
	againScene = lang.Text{
		EN: "5. The streams are open again, and the next word uses them:",
		ZH: "5. stream重新開啟，下一個單字又經由stream送出：",
	}
)

var next = []lang.Command{
	{Line: "go run ./ch04-rafthttp/cmd/scene", What: lang.Text{EN: "a scene for each section of the book", ZH: "書中每一節各有一個場景"}},
	{Line: "go run ./ch04-rafthttp/lessons/httpserver", What: lang.Text{EN: "the parts of http.Server that are used here", ZH: "這裡用到的http.Server功能"}},
	{Line: "go run ./ch04-rafthttp/lessons/roundtripper", What: lang.Text{EN: "what a RoundTripper does", ZH: "RoundTripper的作用"}},
	{Line: "go run ./labs start 4.2 ../rafthttp-lab", What: lang.Text{EN: "write a part of it yourself", ZH: "自己動手寫其中一部分"}},
}
