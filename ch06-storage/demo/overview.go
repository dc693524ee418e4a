package demo

import (
	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch01-intro/support/play"
)

// Overview shows how the v3 store keeps the history of its keys, how it recovers from a crash, and
// how slow watchers catch up from that history.
var Overview = play.Overview{
	Chapter: "ch06-storage",
	Opening: lang.Text{
		EN: "Once Raft has committed an entry, every member applies it to its own store. The store has to provide what chapter 1 described: a revision for every change, reads of the past, and watches that miss nothing.",
		ZH: "Raft提交一個條目之後，每個成員都會把它套用到自己的資料庫。這個資料庫必須做到第1章描述的幾件事：每次變更都有revision，可以讀取過去的資料，watch不會漏掉任何變更。",
	},
	Parts: []play.Part{
		{
			Intro: lang.Text{
				EN: "The store writes a new record for each change. Record 2.1 is the second change of revision 2, and † marks a deletion. An index in memory lists the records of each key, so a read can find the value at any revision.",
				ZH: "資料庫為每次變更寫入一筆新的記錄：2.1是revision 2的第二個變更，†表示刪除。記憶體中的鍵索引列出了每個鍵的所有記錄，所以任何一個revision的值都找得到。",
			},
			Demo: "mvcc 1",
		},
		{
			Intro: lang.Text{
				EN: "The records are written to disk in batches, so a crash can lose the newest ones. That is safe, because the log still has their entries. Each batch saves the index of the last entry that it covers (the consistent index), and a restart replays the log from there.",
				ZH: "記錄是成批寫入磁碟的，所以當機可能遺失最新的幾筆。這並不要緊，因為對應的條目還在日誌裡。每一批都會記下自己寫到了第幾個條目（consistent index），成員重新啟動後從那裡重放日誌即可。",
			},
			Demo: "mvcc 2",
		},
		{
			Intro: lang.Text{
				EN: "The same records keep a slow watcher from holding up writes. Here a@5 is a change of key a at revision 5. A watcher whose buffer is full is set aside (victim). It later catches up from the records (unsynced) until it is up to date again (synced).",
				ZH: "有了這些記錄，太慢的watcher也不會拖住寫入。下面的a@5表示鍵a在revision 5的變更。watcher的緩衝區滿了，就先被擱在一旁（victim），之後再從記錄中補讀（unsynced），直到追上最新的變更（synced）。",
			},
			Demo: "watch 2",
		},
		{
			Intro: lang.Text{
				EN: "Keeping every record has a price: even deleting keys frees no space. A compaction discards old records, and a defragmentation then shrinks the file.",
				ZH: "保留所有記錄是有代價的：連刪除鍵都不會釋放空間。要靠壓縮（compact）丟掉舊的記錄，再靠碎片整理（defragment）縮小檔案。",
			},
			Demo: "size",
		},
	},
	Next: []play.Command{
		{
			Line:    "go run ./ch06-storage lessor",
			Purpose: lang.Text{EN: "how a lease survives a change of leader", ZH: "更換Leader時，租約如何延續"},
		},
		{
			Line:    "go run ./ch06-storage node",
			Purpose: lang.Text{EN: "the older v2 store, which is a tree of files", ZH: "較早的v2儲存：一棵檔案樹"},
		},
		{
			Line: "go run ./ch07-server",
			Purpose: lang.Text{
				EN: "next: the server that joins the log and the store",
				ZH: "下一章：把日誌和資料庫組合成伺服器",
			},
		},
	},
}
