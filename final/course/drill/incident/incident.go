// Package incident holds what the reader of a drill is told: the story of each incident (incident.go), and the
// report on a drill that is running (report.go). It is separate from package drill, so that the web pages do not
// depend on the client and the cluster.
package incident

import (
	"embed"
	"regexp"

	"insideetcd/ch01-intro/support/lang"
)

// An Incident is the story of one drill. Its longer texts are in Markdown.
type Incident struct {
	Name  string    // as typed on the command line; like the title, it must not give away the cause
	Title lang.Text // what the person on call is told first
	Alert lang.Text
	Hints [3]lang.Text // the first says only where to look

	// These fields are for the postmortem.
	Cause  lang.Text
	Lesson string // the folder of the lesson that explains the mechanism
	Report string // the URL of a public report of such an incident
}

//go:embed solutions
var solutions embed.FS

// Solution returns the incident's model solution, which is a script for the shell that [Report.Command] has prepared.
func (i *Incident) Solution() string {
	script, _ := solutions.ReadFile("solutions/" + i.Name + ".sh") // a test runs every one
	return string(script)
}

// A solution has each of its comments in English, and then in Chinese.
var (
	englishComment = regexp.MustCompile(`(?m)^#[ -~]*\n`)
	chineseComment = regexp.MustCompile(`(?m)^#.*\p{Han}.*\n`)
)

// SolutionText returns the model solution for reading, with its comments in only one language.
func (i *Incident) SolutionText() lang.Text {
	script := i.Solution()
	return lang.Text{EN: chineseComment.ReplaceAllString(script, ""), ZH: englishComment.ReplaceAllString(script, "")}
}

// Random is the name that stands for an incident that was chosen at random, until its postmortem reveals it.
const Random = "random"

// Find returns the incident with the given name, or nil if there is none.
func Find(name string) *Incident {
	for _, incident := range All {
		if incident.Name == name {
			return incident
		}
	}
	return nil
}

// All lists all incidents, with the easier ones first.
var All = []*Incident{
	{
		Name:  "writes-fail",
		Title: lang.Text{EN: "Reads work, but writes fail", ZH: "能讀，不能寫"},
		Alert: lang.Text{
			EN: "Customers can see the prices, but every order fails. Nobody has deployed anything this week.",
			ZH: "顧客看得到價格，卻一單也下不了。本週沒有任何上線或變更。",
		},
		Hints: [3]lang.Text{{
			EN: "Read the error in `shop.log`, and run `etcdctl alarm list`.",
			ZH: "看看`shop.log`裡的報錯，再執行`etcdctl alarm list`。",
		}, {
			EN: "The quota limits the size of each member's database file. The current keys are small, so what else is in that file? What makes a file shrink, and what would keep it from filling up again?",
			ZH: "配額限制的是每個成員的資料庫檔案有多大。現有的鍵都不大，檔案裡還存著什麼？怎樣才能讓檔案變小，而且不再被寫滿？",
		}, {
			EN: "Follow “A full database” in the runbook: take a snapshot, and compact. Add `auto-compaction-mode: periodic` and `auto-compaction-retention: 5s` to each member's file, and restart the members one at a time. (This quota holds only half a minute of history.) Then defragment each member, and clear the alarm last.",
			ZH: "按維運手冊的「資料庫寫滿」操作：先保存快照，再壓縮。在每個成員的設定檔裡加上`auto-compaction-mode: periodic`和`auto-compaction-retention: 5s`（這裡的配額只裝得下半分鐘的歷史），再逐個重新啟動。然後逐個整理碎片，最後解除警報。",
		}},
		Cause: lang.Text{
			EN: "A job kept overwriting the large key `/reports/sales`. Nothing compacted the history, so the old values filled the quota, and the NOSPACE alarm blocked all puts. Deleting a key only adds a revision. Compaction frees the space inside the file, defragmentation shrinks the file, and the alarm stays until it is disarmed.\n\nThe job then fills the database again, unless you set `auto-compaction-retention` on every member. The quota has to hold the writes of two retention periods. The drill's 8 MiB allow only seconds, whereas a real cluster usually keeps minutes or hours.\n\nA member of real etcd serves no keys while it is being defragmented, which is why the runbook does one member at a time. This project's server keeps serving.",
			ZH: "一個定時任務不停地改寫`/reports/sales`這個很大的鍵。歷史版本從未清理過，舊值占滿了配額，於是觸發NOSPACE警報，所有put都被拒絕。把鍵刪掉並不釋放空間，只會新增一個revision。壓縮（compaction）才能騰出檔案內部的空間，碎片整理才能讓檔案變小，最後還要手動解除警報。\n\n警報一解除，這個任務又會把資料庫寫滿，所以要給每個成員加上`auto-compaction-retention`參數，並確保配額裝得下兩個保留期的寫入。演練的配額只有8 MiB，保留期只能按秒算；生產環境通常保留幾分鐘到幾小時。\n\n官方etcd的成員在碎片整理期間不處理讀寫，所以要逐個成員整理。本專案的服務端在整理期間仍可讀寫。",
		},
		Lesson: "ch06-storage",
		Report: "https://github.com/etcd-io/etcd/issues/11309",
	},
	{
		Name:  "member-down",
		Title: lang.Text{EN: "A member is down", ZH: "一個成員掉線了"},
		Alert: lang.Text{
			EN: "**EtcdMemberDown:** m2 is not responding, and one more failure will stop the shop. The data center says that it has repaired the host.",
			ZH: "**EtcdMemberDown**：m2沒有回應，再壞一個成員，網店就得停業。機房說主機已經修好了。",
		},
		Hints: [3]lang.Text{{
			EN: "Before you start anything, compare the data directories: `ls -R m1.etcd m2.etcd`.",
			ZH: "先別急著啟動，比較一下資料目錄：`ls -R m1.etcd m2.etcd`。",
		}, {
			EN: "The others remember which entries m2 has confirmed, but m2 does not. It has to come back as a new member, with a new ID.",
			ZH: "m2確認過哪些條目，其他成員還記得，它自己卻忘了。它必須換一個ID，作為新成員加入。",
		}, {
			EN: "Follow “Replace a member” in the runbook. Save and compare the data of m1 and m3. Then type `. ./m2.env`, stop m2, remove it, add it as a learner, and promote it.",
			ZH: "按維運手冊的「替換成員」操作。先保存並比較m1和m3的資料，再執行`. ./m2.env`，停掉m2，移除它，以Learner身分加入，最後提升。",
		}},
		Cause: lang.Text{
			EN: "The host of m2 was given a new, empty disk. A member's ID stands for its log and its votes, so a member without them needs a new ID. Remove the old member before you add the new one. Otherwise only two of four members would be running, so etcd refuses with `unhealthy cluster`.\n\nThis project's server refuses to start empty under its old ID. Real etcd panics with `tocommit … is out of range`, or, if the leader has changed in the meantime, silently rejoins.",
			ZH: "m2的主機換了一塊空磁碟。成員的ID代表著它的日誌和投票記錄，這些沒了，就得換一個ID。要先移除舊成員，再加入新成員，否則四個成員只有兩個在運行，湊不成多數派，etcd會以`unhealthy cluster`拒絕。\n\n本專案的服務端不允許空成員沿用舊ID啟動。官方etcd會panic，報`tocommit … is out of range`；如果這期間換過Leader，它還會悄悄地重新加入。",
		},
		Lesson: "ch02-raft",
		Report: "https://github.com/etcd-io/etcd/issues/10254",
	},
	{
		Name:  "sluggish",
		Title: lang.Text{EN: "Orders time out now and then", ZH: "下單隔一陣就逾時"},
		Alert: lang.Text{
			EN: "**EtcdLeaderChanges:** Several times a minute, orders time out for a few seconds, and then all is well again. The leader keeps changing, although a scheduled job always hands the leadership back to the member that is nearest to the shop. That job belongs to another team, so you cannot stop it. The network team has found nothing.",
			ZH: "**EtcdLeaderChanges**：每分鐘都有幾次下單逾時，過幾秒又自己好了。有個定時任務會把Leader切回離網店最近的成員，可是Leader仍然換個不停。這個任務歸別的組管，你停不掉它。網路組查過了，沒發現問題。",
		},
		Hints: [3]lang.Text{{
			EN: "Which member keeps losing the leadership, and what does it log at that moment? Try `grep -e slow -e 'sync duration' m?.log`. Then compare `curl -s $M1/metrics | grep wal_fsync` with the same for `$M2` and `$M3`.",
			ZH: "總是丟掉Leader身分的是哪個成員？它當時的日誌說了什麼？試試`grep -e slow -e 'sync duration' m?.log`。再執行`curl -s $M1/metrics | grep wal_fsync`，與`$M2`、`$M3`的結果比較。",
		}, {
			EN: "Some syncs of m1's write-ahead log take seconds, and neither a restart nor another leader will change that. Where does m1 keep that log, and where do the others keep theirs? Run `diff m1.yml m2.yml`.",
			ZH: "m1的WAL有時要好幾秒才能落盤，重新啟動或者換Leader都解決不了。m1的WAL放在哪裡？其他成員的呢？執行`diff m1.yml m2.yml`看看。",
		}, {
			EN: "Stop m1, and move its log back to the local disk: `mv mnt/nfs/wal m1.etcd/member/wal`. Remove `wal-dir` from `m1.yml`, and start m1. Never start it without its log.",
			ZH: "停掉m1，把WAL搬回本機磁碟：`mv mnt/nfs/wal m1.etcd/member/wal`。刪掉`m1.yml`裡的`wal-dir`，再啟動m1。千萬不要丟下WAL直接啟動。",
		}},
		Cause: lang.Text{
			EN: "Somebody had moved the write-ahead log of m1 to an NFS volume, where some syncs took three seconds. (The drill delays them with strace.) A leader of real etcd sends no heartbeats while it waits for a sync, so the others elect a new one. This project's server keeps sending them, and hands over the leadership when its disk falls behind.\n\nA slow follower causes no elections, but the job kept making m1 the leader again. If all members share slow storage, the elections repeat without such help. Moving the leadership or raising the election timeout only hides the problem, because requests to m1 still wait for its disk. Give the log a local SSD, and alert on `etcd_disk_wal_fsync_duration_seconds`.",
			ZH: "有人把m1的WAL挪到了NFS上，那裡落盤有時要三秒（演練用strace製造這個延遲）。官方etcd的Leader在等待落盤時不發心跳，其他成員於是另選Leader。本專案的服務端照常發心跳，但發現自己的磁碟跟不上時，會主動轉移Leader。\n\nFollower的磁碟慢並不會引發選舉，可是定時任務一次次把Leader切回了m1。如果所有成員共用一套很慢的儲存，即使沒有這個任務，選舉也會反覆發生。轉移Leader或者調大選舉逾時都解決不了根本問題，發給m1的請求照樣要等它的磁碟。應該把WAL放在本機的SSD上，並給`etcd_disk_wal_fsync_duration_seconds`加上告警。",
		},
		Lesson: "ch07-server",
		Report: "https://github.com/etcd-io/etcd/issues/7617",
	},
	{
		Name:  "no-leader",
		Title: lang.Text{EN: "Every request times out", ZH: "所有請求都逾時"},
		Alert: lang.Text{
			EN: "**EtcdNoMajority:** The shop cannot take orders. The data center had trouble with its storage a moment ago, and says that all hosts are usable again.",
			ZH: "**EtcdNoMajority**：網店無法接單。機房有幾塊磁碟剛才出過故障，據說現在所有主機都能用了。",
		},
		Hints: [3]lang.Text{{
			EN: "Find out which copies of the data are left, and how recent they are: `ls m?.etcd backups`, `etcdctl --endpoints $M3 endpoint status -w json` and `etcdutl snapshot status backups/last-night.db -w table`. If you have restarted m3, it no longer responds. Then follow “Save” and “Open a saved copy” in the runbook.",
			ZH: "查清資料還剩哪幾份，各有多新：`ls m?.etcd backups`、`etcdctl --endpoints $M3 endpoint status -w json`和`etcdutl snapshot status backups/last-night.db -w table`。如果m3被重新啟動過，它就不再回應了。這時按維運手冊的「保存」和「打開副本」操作。",
		}, {
			EN: "m3 has newer data than the backup. But it cannot remove the other two members, because that takes a majority too. So you need a new cluster. How can you get m3's data into it, without changing the only good copy?",
			ZH: "m3的資料比備份新。可是移除成員也需要多數派，它自己做不到。所以只能組建新叢集。怎樣才能用上m3的資料，又不改動這僅存的一份？",
		}, {
			EN: "Follow “Rebuild the cluster” in the runbook. Type `. ./m3.env`, copy the directory of m3, and open the copy in a scratch member, which sets `SNAPSHOT`. Close that member, and prepare the snapshot once. Then set the old data aside and restore on each member, and start all three.",
			ZH: "按維運手冊的「重建叢集」操作。執行`. ./m3.env`，複製m3的資料目錄，用臨時成員打開副本，這一步會設好`SNAPSHOT`。關掉臨時成員，執行一次第3步。然後在每個成員上挪走舊資料並恢復快照，最後啟動三個成員。",
		}},
		Cause: lang.Text{
			EN: "m1 and m2 lost their disks, and m3 alone is not a majority. The cluster has to be rebuilt from the best copy. A database file lacks the last writes of the log, so the snapshot comes from a scratch member, which replays a copy of that log. Here m3 had every write. A survivor may lack the last few, which is why the rebuild raises the revision. But last night's backup lacks all of today's writes. Outside a drill, make sure first that the old members are off and will stay off, or you will have two clusters.\n\nUse `force-new-cluster` only for the scratch member. On a real member, it rewrites your best copy, and if the others were only cut off, they exit as removed when the network heals. With that flag, real etcd also drops any entries that the survivor has received, but does not know to be committed. This project's server keeps them.",
			ZH: "m1和m2的磁碟沒了，只剩m3，湊不成多數派。這時要用最好的一份資料重建叢集。資料庫檔案缺少日誌裡最後的幾次寫入，所以要讓臨時成員在副本上重放日誌，再從它那裡取得快照。這一次，m3上的資料是完整的。倖存者也可能缺少最後幾次寫入，所以重建時要調大revision；而恢復昨晚的備份會丟掉今天的全部寫入。在生產環境中，要先確保舊成員都已停止，而且不會再啟動，否則會出現兩個叢集。\n\n`force-new-cluster`只能用在臨時成員上。用在真正的成員上，會改寫最好的那份資料；如果其他成員只是斷了網，網路恢復後，它們還會以為自己已被移除而退出。加上這個參數後，對於倖存者已收到、但不確定是否已提交的條目，官方etcd會丟棄，本專案的服務端則會保留。",
		},
		Lesson: "ch02-raft",
		Report: "https://github.com/etcd-io/etcd/issues/3329",
	},
	{
		Name:  "all-down",
		Title: lang.Text{EN: "Nothing responds", ZH: "全都連不上"},
		Alert: lang.Text{
			EN: "**EtcdNoMajority:** No member responds. A maintenance script ran on all three hosts a few minutes ago. The shop is still running, and keeps trying to reconnect.",
			ZH: "**EtcdNoMajority**：所有成員都沒有回應。幾分鐘前，三台主機上都跑過一個維護腳本。網店還在運行，一直在嘗試重連。",
		},
		Hints: [3]lang.Text{{
			EN: "See what is left: `ls m?.etcd backups`.",
			ZH: "看看還剩下什麼：`ls m?.etcd backups`。",
		}, {
			EN: "Each member needs its own data directory, restored from the same backup. The shop's watch has already seen revisions that the backup does not have. What will it wait for? Read `etcdutl snapshot restore --help`.",
			ZH: "每個成員都要從同一份備份恢復出自己的資料目錄。網店的watch見過的revision比備份裡的更大，它接下來會等什麼？看看`etcdutl snapshot restore --help`。",
		}, {
			EN: "Follow “Rebuild the cluster” in the runbook, with `SNAPSHOT=backups/last-night.db`. Run step 3 once. Run step 4 after `. ./m1.env`, and likewise for m2 and m3. Then start all three.",
			ZH: "設定`SNAPSHOT=backups/last-night.db`，按維運手冊的「重建叢集」操作。第3步只做一次。執行`. ./m1.env`之後做第4步，m2和m3照做，然後啟動三個成員。",
		}},
		Cause: lang.Text{
			EN: "The script erased all three data directories, so everything after last night's backup is gone. That includes this morning's prices, so the shop is charging yesterday's.\n\nA plain restore also takes the revision back. A client that is still watching then resumes at a revision that the cluster has not reached again, and silently misses every change before it. With `--bump-revision` and `--mark-compacted`, its watch fails instead, and it reads its keys again. Restarting every client works too.",
			ZH: "腳本清空了三個資料目錄，昨晚備份之後的寫入全都沒了。今早的調價也在其中，所以網店現在用的是昨天的價格。\n\n直接恢復還會讓revision倒退：仍在watch的客戶端等的是一個還沒到來的revision，在那之前的變化它一概收不到。加上`--bump-revision`和`--mark-compacted`，它的watch就會報錯，它便會重新讀取。把所有客戶端重新啟動一遍也可以。",
		},
		Lesson: "ch08-client",
		Report: "https://github.com/kubernetes/kubernetes/issues/107457",
	},
	{
		Name:  "no-prices",
		Title: lang.Text{EN: "The shop has no prices", ZH: "商品都沒有價格了"},
		Alert: lang.Text{
			EN: "Five minutes ago, the shop stopped taking orders, because it cannot find its prices. No alert about etcd has fired. The prices were last changed this morning.",
			ZH: "五分鐘前，網店因為查不到價格而停止接單。etcd沒有任何告警。價格上一次調整是在今天早上。",
		},
		Hints: [3]lang.Text{{
			EN: "A watch can replay the past: `etcdctl watch /shop/prices/ --prefix --rev 1`. End it with Ctrl-C.",
			ZH: "watch可以重放歷史：`etcdctl watch /shop/prices/ --prefix --rev 1`，按Ctrl-C結束。",
		}, {
			EN: "Until the history is compacted, you can read any key as it was at an earlier revision. Add `-w fields` to the watch to see the revision of each change.",
			ZH: "只要歷史還沒壓縮，就能讀到任何一個鍵在過去某個revision的值。給watch加上`-w fields`，可以看到每次變化的revision。",
		}, {
			EN: "Follow “Deleted keys” in the runbook. Take a snapshot, and list the deleted prices with `undelete --endpoints $ME --prefix /shop/prices/`. Then add `--write` to put them back.",
			ZH: "按維運手冊的「誤刪了鍵」操作。先保存快照，用`undelete --endpoints $ME --prefix /shop/prices/`列出被刪的價格，再加上`--write`把它們寫回去。",
		}},
		Cause: lang.Text{
			EN: "Somebody ran `etcdctl del /shop/prices/ --prefix` on the wrong cluster. A deletion only adds a revision, so the old values stay readable until the next compaction. Restoring the backup would also bring prices back, but yesterday's, and it would undo all of today's orders. This cluster is never compacted, but most are, and Kubernetes does so every five minutes. So start with `etcdctl snapshot save`, which preserves the history.",
			ZH: "有人把生產叢集當成了測試叢集，執行了`etcdctl del /shop/prices/ --prefix`。刪除並不抹掉舊值，只是新增一個revision，下一次壓縮之前，舊值都還讀得出來。恢復備份也能找回價格，但那是昨天的價格，而且今天的訂單會全部丟失。這個叢集從不壓縮，但生產環境通常會定期壓縮，比如Kubernetes每五分鐘一次，所以要先執行`etcdctl snapshot save`，把歷史保住。",
		},
		Lesson: "ch06-storage",
		Report: "https://github.com/etcd-io/etcd/issues/13328",
	},
	{
		Name:  "cannot-connect",
		Title: lang.Text{EN: "The shop has been down since its restart", ZH: "網店重新啟動之後就連不上了"},
		Alert: lang.Text{
			EN: "The shop was restarted for a routine update, and has not taken an order since. Rolling the update back did not help. Nobody has touched etcd for a year.",
			ZH: "網店例行更新，重新啟動之後就再也沒接到訂單，回滾也沒有用。etcd已經一年沒人動過了。",
		},
		Hints: [3]lang.Text{{
			EN: "The shop only sees a timeout. Read what etcdctl says, and what the members say: `tail m1.log`.",
			ZH: "網店只知道請求逾時。看看etcdctl怎麼說，再看看成員怎麼說：`tail m1.log`。",
		}, {
			EN: "Run `openssl x509 -noout -enddate -in pki/m1.crt`. The CA in the same folder is still valid, and its key is there too.",
			ZH: "執行`openssl x509 -noout -enddate -in pki/m1.crt`。同一個目錄裡的CA還沒過期，它的私鑰也在。",
		}, {
			EN: "Type `cd pki` and `. ../m1.env`, and paste the first block of “Renew the certificates” in the runbook. Do the same with `. ../m2.env` and `. ../m3.env`. The members need no restart.",
			ZH: "執行`cd pki`和`. ../m1.env`，再執行維運手冊「更新憑證」的第一段命令。然後換成`. ../m2.env`和`. ../m3.env`，各做一遍。成員不需要重新啟動。",
		}},
		Cause: lang.Text{
			EN: "The certificates of the client ports expired nine hours ago. A certificate is checked only when a connection is opened, so the shop kept working until its restart. etcd reads the files again for each new connection, so renewing them is enough. Turning off verification would help only the shop, which would then trust anyone who claims to be etcd. Monitor the expiry date, because nothing else warns you.",
			ZH: "客戶端連接埠的憑證九小時前就過期了。只有建立連線時才會檢查憑證，所以網店直到重新啟動才出問題。etcd每次接受新連線都會重讀憑證檔案，換上新的就行。關掉驗證只救得了網店這一個客戶端，而且從此誰自稱etcd，它就信誰。到期日要自己監控，沒有別的東西會提醒你。",
		},
		Lesson: "ch04-rafthttp",
		Report: "https://github.com/rancher/rancher/issues/20011",
	},
	{
		Name:  "wrong-price",
		Title: lang.Text{EN: "Some customers pay too little", ZH: "有些顧客少付了錢"},
		Alert: lang.Text{
			EN: "Accounting reports that some orders for tea were not charged today's price, 98.00. Most are correct. No alert about etcd has fired.",
			ZH: "財務發現，有些茶葉（tea）的訂單沒有按今天的價格98.00收費，大部分卻是對的。etcd沒有任何告警。",
		},
		Hints: [3]lang.Text{{
			EN: "Look at `grep tea shop.log`, and then ask each member separately for `/shop/prices/tea`.",
			ZH: "先看`grep tea shop.log`，再分別向每個成員查詢`/shop/prices/tea`。",
		}, {
			EN: "Raft keeps the logs the same, but never compares the databases, so being the leader does not make a member right. Stop the shop, and follow “Inconsistent data” in the runbook. Two equal hashes are not proof, so which keys differ, and what did this morning's orders pay?",
			ZH: "Raft只保證日誌一致，從不比較資料庫，所以Leader的資料未必就是對的。停掉網店，按維運手冊的「資料不一致」操作。兩個雜湊值相同還不能下結論：哪些鍵有差異？今早的訂單又是按什麼價格成交的？",
		}, {
			EN: "Tea costs 98.00, so m2 and m3 are right. Once you have saved all three copies, type `. ./m1.env`, and follow “Replace a member” in the runbook. Then start the shop again.",
			ZH: "茶葉的價格是98.00，所以m2和m3是對的。三份資料都保存好之後，執行`. ./m1.env`，按維運手冊的「替換成員」操作，最後啟動網店。",
		}},
		Cause: lang.Text{
			EN: "One bit flipped in the database file of m1, and turned 98.00 into 18.00. The database has no checksums for its values, and even a linearizable read is served from the member's own copy. m1 was also the leader, so a replacement for m2 or m3 would have copied its damaged database. Writing the price again fixes that one key, but other keys could be damaged too.\n\netcd can compare its members' data and raise the CORRUPT alarm, but those checks are off by default. This drill runs without them, and `final/deploy/etcd.yml` turns them on. Even then, start by saving every copy and comparing them, because **the alarm can name the wrong member.** Here, etcd 3.7 would blame a healthy follower for differing from the leader, and 3.4 would name nobody. Likewise, the check at startup can make a healthy member exit.",
			ZH: "m1的資料庫檔案裡有一個位元翻轉了，98.00變成了18.00。資料庫不給值做校驗，而即使是線性一致讀，讀的也是成員自己的那份資料。m1偏偏又是Leader，如果誤換了m2或m3，新成員就會複製它那份損壞的資料庫。把價格重寫一遍只能修好這一個鍵，別的鍵也可能壞了。\n\netcd能比較各成員的資料並發出CORRUPT警報，但這些檢查預設是關閉的。本演練沒有啟用它們，`final/deploy/etcd.yml`則啟用了。即使有警報，也要先保存每一份資料，再作比較，因為**警報指出的成員未必是壞的**。遇到這次事故，etcd 3.7會指出一個正常的Follower，只因為它和Leader不同；3.4則不指明任何成員。啟動時的檢查也一樣，退出的可能是正常的成員。",
		},
		Lesson: "ch07-server",
		Report: "https://github.com/etcd-io/etcd/issues/12535",
	},
	{
		Name:  "missing-service",
		Title: lang.Text{EN: "A running service cannot be found", ZH: "服務明明在跑，卻找不到它"},
		Alert: lang.Text{
			EN: "The shop cannot find the payments service, although that service is running. It is the third time this month, and a restart has always helped. This time, fix it for good. Its source is `payments.go`, its log is `payments.log`, and `systemctl restart payments` compiles and restarts it.",
			ZH: "payments服務明明在運行，網店卻找不到它。這是本月第三次了，每次都靠重新啟動解決，這次要徹底修好。它的原始碼是`payments.go`，日誌是`payments.log`，`systemctl restart payments`會編譯並重新啟動它。",
		},
		Hints: [3]lang.Text{{
			EN: "Compare `payments.log` with `etcdctl get /services/ --prefix` and `etcdctl lease list`.",
			ZH: "把`payments.log`與`etcdctl get /services/ --prefix`、`etcdctl lease list`的結果對照一下。",
		}, {
			EN: "The service's host froze for longer than the TTL. What happens to the channel from `KeepAlive` when the lease has expired, and what does the program do then?",
			ZH: "服務所在的主機卡住過，時間超過了TTL。租約過期之後，`KeepAlive`傳回的channel會怎樣？程式接下來做了什麼？",
		}, {
			EN: "`register` returns when the lease is lost. Call it in a loop, with a short pause, and restart the service. Keep the TTL short.",
			ZH: "租約一丟，`register`就結束了。把它放進迴圈，每輪稍等一下，再重新啟動服務。TTL不要調大。",
		}},
		Cause: lang.Text{
			EN: "The host of payments froze for longer than the TTL, so its lease expired, and etcd deleted its key. The client library renews a lease, but never replaces one. It closes the channel from `KeepAlive`, and the program has to get a new lease and write its key again. A restart helps only until the next outage. A very long TTL keeps a dead service in the registry for just as long.",
			ZH: "payments所在的主機卡了幾秒，超過了租約的TTL，etcd於是刪掉了它的鍵。租約過期後，客戶端函式庫不會申請新租約，只會關閉`KeepAlive`傳回的channel，程式必須自己申請，再重新寫入鍵。重新啟動只能撐到下一次故障。調大TTL也不是辦法：服務真的掛了，註冊資訊也要等TTL過期才消失。",
		},
		Lesson: "ch08-client",
		Report: "https://github.com/smallnest/rpcx/issues/420",
	},
}
