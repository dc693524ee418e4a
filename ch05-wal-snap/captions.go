package main

import "insideetcd/ch01-intro/lang"

// What the demonstration explains, in the order in which it is printed.
var (
	saveScene = lang.Text{
		EN: "1. Three words are saved. This is the file, one record a line, in hexadecimal:",
		ZH: "1. 儲存三個單字。下面是日誌檔案的內容，一行是一筆記錄，位元組以16進位表示：",
	}
	saveMeaning = lang.Text{
		EN: "For each word there is an entry and a state (HardState). Save writes both and syncs the disk once; only then is the client answered.",
		ZH: "每個單字有一筆entry（條目）和一筆state（HardState）。Save寫入兩者並同步磁碟一次，之後才會回覆客戶端。",
	}
	tornScene = lang.Text{
		EN: "2. The power fails while a fourth word is written. Only 20 bytes of its record reach the disk:",
		ZH: "2. 寫入第四個單字時斷電，它的記錄只有20個位元組寫入磁碟：",
	}
	tornMeaning = lang.Text{
		EN: "The last record is not complete, so the repair cuts the log off there. The fourth word, \"again\", is gone. No client was told that it was saved, because Save had not returned. The words before it are all there.",
		ZH: "開啟日誌時發現最後一筆記錄不完整，修復時就從那裡截斷。第四個單字「again」遺失了；但是Save還沒有完成，所以沒有客戶端收到成功的回覆。之前的單字都還在。",
	}
	flippedScene = lang.Text{
		EN: "3. A bit of the second entry changes. No crash does that, so the log is not repaired but refused:",
		ZH: "3. 第二個條目有一個位元改變了。當機不會造成這種損壞，所以不修復，而是拒絕開啟日誌：",
	}
	lostScene = lang.Text{
		EN: "4. The end of the log is lost, exactly between two records. What is left can be read without error:",
		ZH: "4. 日誌的後半遺失，而且正好從兩筆記錄之間斷開。剩下的部分讀取時沒有錯誤：",
	}
	lostMeaning = lang.Text{
		EN: "Only the database shows that entries are missing: it has applied entry 3, and the log ends at entry 1.",
		ZH: "只有和資料庫比較，才會發現條目遺失了：資料庫已經套用到條目3，日誌卻只到條目1。",
	}
	namedScene = lang.Text{
		EN: "5. A snapshot is first a file, then a record in the log. The second one has a crash in between:",
		ZH: "5. 儲存快照分兩步：先寫入檔案，再在日誌中加入記錄。儲存第二個快照時，在兩步之間當機：",
	}
	namedMeaning = lang.Text{
		EN: "A restart uses only snapshots that the log names, so it begins with the first one.",
		ZH: "重新啟動時，只使用日誌中有記錄的快照，所以從第一個快照開始。",
	}
	receivedScene = lang.Text{
		EN: "6. The leader sends a snapshot at index 9 with a database. The member crashes before it uses them:",
		ZH: "6. Leader送來索引9的快照和資料庫。成員還沒使用它們就當機：",
	}
	receivedMeaning = lang.Text{
		EN: "The restart finds that the database is older than the snapshot, and puts the received one in its place.",
		ZH: "重新啟動時發現原有的資料庫比快照舊，所以換成收到的資料庫。",
	}
)

var next = []lang.Command{
	{Line: "go run ./ch05-wal-snap/cmd/scene", What: lang.Text{EN: "scenes for the sections of the book", ZH: "對應書中各節的場景"}},
	{Line: "go run ./ch05-wal-snap/cmd/sim -seeds 100", What: lang.Text{EN: "whole clusters on this log, with power failures", ZH: "模擬整個叢集使用這種日誌，隨時可能斷電"}},
	{Line: "go run ./ch05-wal-snap/cmd/raftexample -help", What: lang.Text{EN: "a small key-value store that survives a crash", ZH: "當機後資料仍在的小型鍵值儲存"}},
	{Line: "go run ./labs start 5.1 ../wal-lab", What: lang.Text{EN: "decide yourself when a log may be repaired", ZH: "自己動手寫：何時可以修復日誌"}},
}
