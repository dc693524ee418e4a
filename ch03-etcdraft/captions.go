package main

import "insideetcd/ch01-intro/lang"

// What the demonstration explains, in the order in which it is printed.
var (
	readyMeaning = lang.Text{
		EN: "raft never writes a file and sends no message itself. It says what is to be done in a Ready: Entries and HardState go to disk, CommittedEntries to the state machine. The application does it in this order and calls Advance. Each entry below is written as term/index.",
		ZH: "raft函式庫不寫檔案，也不送訊息；它用Ready說明應用程式要做什麼：先把Entries與HardState寫入磁碟，再把CommittedEntries交給狀態機。應用程式做完之後呼叫Advance，才會得到下一個Ready。下面的條目寫成「任期/索引」。",
	}
	bootstrapScene = lang.Text{
		EN: "1. A cluster of one node begins. The first entry of its log adds the node:",
		ZH: "1. 只有一個節點的叢集開始運作。日誌的第一個條目把這個節點加入叢集：",
	}
	electionScene = lang.Text{
		EN: "2. There is no leader. The clock ticks until the election timeout, and the node elects itself:",
		ZH: "2. 還沒有Leader。時鐘走到選舉逾時，唯一的節點投票給自己，立刻當選：",
	}
	electionTicks = lang.Text{
		EN: "It became leader after %d ticks; the timeout is a random number from 10 to 19.",
		ZH: "經過%d個tick後當選；逾時時間是10到19之間的亂數。",
	}
	proposalScene = lang.Text{
		EN: "3. Three words are proposed. They come in one Ready, so one fsync serves all three:",
		ZH: "3. 提議三個單字。它們在同一個Ready裡，所以只要同步磁碟一次：",
	}
	readScene = lang.Text{
		EN: "4. A linearizable read: ReadIndex returns the index that must be applied before the answer:",
		ZH: "4. linearizable讀取：ReadIndex指出必須先套用到哪個條目，才能回覆：",
	}
	snapshotScene = lang.Text{
		EN: "5. A snapshot replaces the log up to index 4:",
		ZH: "5. 快照取代日誌的條目1到4：",
	}
	restartScene = lang.Text{
		EN: "6. The process ends. A new one starts from the snapshot, the entries after it and the HardState:",
		ZH: "6. 程式停止，再重新啟動。它從快照、之後的條目和HardState恢復：",
	}
	restartMeaning = lang.Text{
		EN: "Entry 5 is applied again, because the snapshot ends at 4. The new election has a new term.",
		ZH: "快照只到索引4，所以條目5再套用一次。新的選舉有新的任期。",
	}
	enginesScene = lang.Text{
		EN: "7. Three nodes, with Raft as in chapter 2 (\"paper\") and with this library (\"raft\"), or \"both\":",
		ZH: "7. 比較第2章的Raft（paper）和這個函式庫（raft）：三個節點，同樣的步驟。both表示兩者相同：",
	}
	differenceMeaning = lang.Text{
		EN: "The last two lines are the first difference. In the paper, followers learn of a new commit index with the next AppendEntries. The library sends it at once (announceCommit in raft/replicate.go), so followers can apply the entry earlier. The logs before the next tick, with | after the committed entries:",
		ZH: "最後兩行是第一個差別。在論文中，Follower從下一個AppendEntries得知新的提交索引；這個函式庫會立刻送出（raft/replicate.go的announceCommit），所以Follower可以更早套用。這時兩邊的日誌如下，「|」之前是已提交的條目：",
	}
	agreementMeaning = lang.Text{
		EN: "After one more tick with its heartbeats, the logs are the same:",
		ZH: "再過一個tick，Follower收到心跳，兩邊的日誌就相同了：",
	}
)

var next = []lang.Command{
	{Line: "go run ./ch03-etcdraft/cmd/scene", What: lang.Text{EN: "scenes for single sections of the book", ZH: "書中各節的場景"}},
	{Line: "go run ./ch03-etcdraft -script election", What: lang.Text{EN: "several nodes, message by message", ZH: "逐一查看節點之間的訊息"}},
	{Line: "go run ./ch03-etcdraft/cmd/sim -seeds 300", What: lang.Text{EN: "this library under random faults", ZH: "用隨機的故障測試這個函式庫"}},
	{Line: "go run ./ch05-wal-snap", What: lang.Text{EN: "the same entries on a real disk", ZH: "把同樣的條目寫入真正的磁碟"}},
	{Line: "go run ./labs start 3.1 ../ready-lab", What: lang.Text{EN: "write a part of it yourself", ZH: "自己動手寫其中一部分"}},
}
