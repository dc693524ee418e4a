package main

import "insideetcd/ch01-intro/lang"

// What the demonstration explains, in the order in which it is printed.
var (
	generationsScene = lang.Text{
		EN: "1. A key is written twice, deleted, and written again. The key index has two generations:",
		ZH: "1. 一個鍵寫入兩次、刪除，再寫入一次。鍵索引中有兩個世代（generation），刪除結束了第一個：",
	}
	recordsMeaning = lang.Text{
		EN: "The database has one record for each change, ordered by revision. † marks a tombstone, the record of a deletion:",
		ZH: "資料庫為每次變更保存一筆記錄，依revision排序。†是墓碑，也就是刪除鍵時留下的記錄：",
	}
	readsMeaning = lang.Text{
		EN: "So every revision can still be read:",
		ZH: "所以每個revision的值都還能讀取：",
	}
	compactionMeaning = lang.Text{
		EN: "A compaction at revision 4 removes the records that no read at 4 or later can return. The tombstone stays, because a watch from revision 4 must report the deletion:",
		ZH: "在revision 4壓縮之後，只能讀取revision 4以後的資料，所以刪除已經用不到的記錄。墓碑會保留，因為從revision 4開始的watch必須收到這次刪除：",
	}
	slowScene = lang.Text{
		EN: "2. A client watches but does not read its events. Meanwhile 20 values of 512 KiB are written:",
		ZH: "2. 客戶端開啟watch，卻不讀取事件。同時寫入20個512 KiB的值：",
	}
	slowMeaning = lang.Text{
		EN: "No put had to wait. The watcher became a victim: it has events that could not be delivered.",
		ZH: "寫入沒有因此等待。這個watcher成為victim，也就是還有事件沒送出的watcher。",
	}
	caughtUpMeaning = lang.Text{
		EN: "Then the client reads. It gets all 20 events in order, and the watcher is synced again.",
		ZH: "接著客戶端開始讀取，依序收到全部20個事件，watcher又成為synced。",
	}
	leaseScene = lang.Text{
		EN: "3. Two keys belong to a lease of 2 seconds. The client renews it once and then stops:",
		ZH: "3. 兩個鍵附在一個2秒的租約上。客戶端續約一次，之後就停止了：",
	}
	leaseMeaning = lang.Text{
		EN: "The lease has expired, but its keys stay until the log entry that revokes it is applied. Then all of them are deleted in one transaction:",
		ZH: "租約已經到期，但是鍵還在。套用撤銷租約的日誌條目時，才會在同一筆交易中刪除所有的鍵：",
	}
	treeScene = lang.Text{
		EN: "4. The same four changes in the v2 store, which is a tree of files with one index for all of them:",
		ZH: "4. 在v2中做同樣的四次變更。v2的資料是一棵檔案樹，所有檔案共用一個索引：",
	}
	treeMeaning = lang.Text{
		EN: "v2 keeps the present value and the last 1000 events. v3 keeps every revision until it is compacted.",
		ZH: "v2只保留目前的值和最近1000個事件；v3保留每個revision，直到壓縮為止。",
	}
)

var next = []lang.Command{
	{Line: "go run ./ch06-storage/cmd/scene", What: lang.Text{EN: "a scene for each section of this chapter", ZH: "本章每一節各有一個場景"}},
	{Line: "go run ./ch07-server", What: lang.Text{EN: "a member that applies its log to this storage", ZH: "成員把日誌套用到這裡的資料庫"}},
	{Line: "go run ./labs start 6.2 ../index-lab", What: lang.Text{EN: "write a part of it yourself", ZH: "自己動手寫其中一部分"}},
}
