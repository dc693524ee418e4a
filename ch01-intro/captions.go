package main

import "insideetcd/ch01-intro/lang"

// What the demonstration explains, in the order in which it is printed.
var (
	changesScene = lang.Text{
		EN: "1. A store is a list of changes. Every change has the next revision, and every revision can be read:",
		ZH: "1. etcd儲存的是一連串變更。每次變更都有新的revision，而且每個revision的資料都可以讀取：",
	}
	changesMeaning = lang.Text{
		EN: "The revision belongs to the whole store: it increases when any key changes. The three numbers below a key belong to that key. The delete ended the first generation of the key name, so all three numbers begin again at revision 5.",
		ZH: "revision屬於整個鍵空間：任何一個鍵改變，它都會增加。鍵下面的三個數字只屬於那個鍵。revision 4刪除name，結束了它的第一個世代；revision 5重新建立name，三個數字都重新計算。",
	}
	txnScene = lang.Text{
		EN: "2. Two clients have read lang at mod_revision 6. Both now send: if it is still 6, put two keys.",
		ZH: "2. 兩個客戶端都讀到lang的mod_revision是6，也都送出交易：如果仍然是6，就寫入兩個鍵。",
	}
	txnMeaning = lang.Text{
		EN: "Only the first client succeeded. Both its puts have revision 7: a transaction has one revision, with sub revisions 0 and 1. The second client changed nothing, so it used no revision. It received the present value instead.",
		ZH: "只有第一個客戶端成功。它寫入的兩個鍵，revision都是7：一筆交易只有一個revision，其中的變更以sub revision 0和1區分。第二個客戶端沒有改變資料，所以revision沒有增加；它得到的是目前的值。",
	}
	watchScene = lang.Text{
		EN: "3. A watch reads the same list from a revision on. This one begins at 3, which is in the past:",
		ZH: "3. watch從指定的revision開始，依序收到這些變更。這裡從過去的revision 3開始：",
	}
	compactionScene = lang.Text{
		EN: "4. A list that only grows fills the disk. A compaction at 5 removes the history before revision 5:",
		ZH: "4. 變更只增不減，會占滿磁碟。在revision 5壓縮，就會刪除5之前的歷史，之後無法再讀取：",
	}
	leaseScene = lang.Text{
		EN: "5. A lease deletes its keys when it expires. Two keys share a lease of 10 seconds, renewed once:",
		ZH: "5. 租約到期時，會刪除附在上面的鍵。兩個鍵共用一個10秒的租約，續約一次：",
	}
	leaseMeaning = lang.Text{
		EN: "No client deleted the keys. A process that dies stops renewing its lease, and the addresses that it had registered disappear.",
		ZH: "沒有客戶端刪除這些鍵。服務可以這樣登記自己的位址：程式停止後不再續約，位址就會自動刪除。",
	}
	timelineScene = lang.Text{
		EN: "6. One log, two databases: v3 and v2. Each line shows all the numbers after one entry:",
		ZH: "6. 一份日誌，兩個資料庫：v3與v2。每一行是套用一個條目之後的所有編號：",
	}
	timelineMeaning = lang.Text{
		EN: "Index and term belong to the log. The revision increases when a v3 key changes, the v2 index when the v2 tree changes. Entry 1 adds the first member, and entries 2 and 6 are the empty entries of new leaders. They change no data, so the index increases faster than the other numbers. mod_revision is a revision. version counts the writes of one generation, so it alone can fall. At entry 4 color was red in both databases. At the end v3 says green, and v2 still says red.",
		ZH: "索引與任期屬於日誌。v3的鍵改變時revision增加，v2的樹改變時v2的索引增加。條目1加入第一個成員，條目2和6是新Leader的空條目；這三個條目都不改變資料，所以索引比其他編號增加得快。mod_revision是最後一次寫入的revision；version是一個世代中的寫入次數，所以只有version會變小。在條目4，兩個資料庫的color都是red；最後v3是green，v2仍然是red。",
	}
)

var next = []lang.Command{
	{Line: "go run ./ch01-intro/cmd/scene", What: lang.Text{EN: "what etcd is used for; the map of the code", ZH: "etcd的用途、程式碼的結構"}},
	{Line: "go run ./ch01-intro/cmd/doctor", What: lang.Text{EN: "is this machine ready?", ZH: "檢查這台電腦能不能執行本專案"}},
	{Line: "go run ./ch02-raft", What: lang.Text{EN: "how servers agree on one log", ZH: "伺服器如何得到一致的日誌"}},
	{Line: "go run ./ch06-storage", What: lang.Text{EN: "the same model on disk", ZH: "同樣的資料模型，存放在磁碟上"}},
	{Line: "go run ./final/cmd/etcd", What: lang.Text{EN: "a server that etcdctl can talk to", ZH: "可以用etcdctl操作的伺服器"}},
}
