package demo

import (
	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch01-intro/support/play"
)

// Overview writes a log, damages it in two ways, and then shortens it with a snapshot.
var Overview = play.Overview{
	Chapter: "ch05-wal-snap",
	Opening: lang.Text{
		EN: "Raft relies on each member to remember its entries and its vote, even after a power failure. A member therefore appends them to a file, the write-ahead log (WAL), before it tells anyone about them. Below, 2/t1 means entry 2, written in term 1.",
		ZH: "Raft要求每個成員記住自己的條目和投出的票，即使斷電也不能忘記。因此，成員會先把它們追加到預寫日誌（WAL）中，然後才向別人確認。下面的2/t1表示第2個條目，寫於任期1。",
	},
	Parts: []play.Part{
		{
			Intro: lang.Text{
				EN: "Waiting for the disk (datasync) is the slow part, so Save waits only once, however many entries it is given. In the file, each record starts with its length and contains a checksum.",
				ZH: "最花時間的是等待磁碟寫完（datasync），所以不論有多少條目，Save都只等一次。檔案中的每筆記錄都以長度開頭，並帶有檢查碼。",
			},
			Demo: "append",
		},
		{
			Intro: lang.Text{
				EN: "The checksums matter when a member restarts and reads its log. A power failure can leave the last record half written. Save never returned for that record, so nobody relies on it, and it is safe to cut it off.",
				ZH: "成員重新啟動、讀取日誌時，檢查碼就派上用場了。斷電可能讓最後一筆記錄只寫了一半。當時Save還沒有完成，沒有人依賴這筆記錄，所以可以放心地把它截掉。",
			},
			Demo: "read 2",
		},
		{
			Intro: lang.Text{
				EN: "Damage in the middle of the log is another matter. The member may have acknowledged that entry, so it refuses to repair the log rather than silently lose a write.",
				ZH: "日誌中間的損壞就是另一回事了。成員可能已經確認過那個條目，所以它拒絕修復，以免悄悄丟掉一次寫入。",
			},
			Demo: "read 3",
		},
		{
			Intro: lang.Text{
				EN: "Finally, the log cannot grow forever. A snapshot saves the state up to some entry, so that older log files can be deleted. Here a purge deletes the oldest of three files, and a restart needs only the snapshot and the entries after it.",
				ZH: "最後，日誌不能無限增長。快照保存了截至某個條目的狀態，更早的日誌檔案就可以刪除。下面的三個檔案在清理（purge）後剩下兩個，重新啟動時只需要快照和它之後的條目。",
			},
			Demo: "files 1",
		},
	},
	Next: []play.Command{
		{
			Line:    "go run ./ch05-wal-snap tear",
			Purpose: lang.Text{EN: "a power failure at every byte of a log", ZH: "在日誌的每一個位元組斷電"},
		},
		{
			Line:    "go run ./ch06-storage",
			Purpose: lang.Text{EN: "next: where the keys and values are stored", ZH: "下一章：鍵和值存放在哪裡"},
		},
	},
}
