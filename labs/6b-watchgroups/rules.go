package watchgroups

import (
	"insideetcd/ch01-intro/support/lang"
	"insideetcd/labs/internal/explain"
)

// These are the rules that the lab's tests cite when they fail. Each rule begins with its name,
// followed by a colon. The bugs that are planted to check the tests (see labs/bugs) refer to the rules
// by these names.
var (
	ruleProgress = explain.Rule(lang.Text{
		EN: "progress: a synced watcher, even one that starts at the next revision, gets a response with its ID and the hub's revision, and `h.flush` makes it visible; a response that does not fit is dropped, and nothing else changes; a request for the whole stream stays pending either way (task 6B.1; book §6.2.2)",
		ZH: "進度通知：只要放得下，就給synced的watcher發一個回應，填上它的ID和`h.rev`，再呼叫`h.flush`；從下一個revision才開始的watcher也要發；放不下就丟棄，不修改任何狀態；不管是否放得下，都不影響整個stream的進度請求（任務6B.1；書中§6.2.2）",
	})
	ruleNoProgress = explain.Rule(lang.Text{
		EN: "no false progress: there is no progress response for an unsynced watcher, a victim, or a watcher that starts later than the next revision (task 6B.1; book §6.2.2)",
		ZH: "不能謊報進度：watcher是unsynced或victim，或者它的起點比`h.rev+1`還晚，就不能給它發進度通知（任務6B.1；書中§6.2.2）",
	})
	ruleFlush = explain.Rule(lang.Text{
		EN: "flush: offering a response locks the stream, even if the response is refused; only `h.flush` unlocks it and signals the receiver (invariants of the lab; book §6.2.2)",
		ZH: "flush：往stream裡放回應會鎖住它，沒放進去也一樣；之後必須呼叫`h.flush`，才能解鎖並通知客戶端（本實驗的不變量；書中§6.2.2）",
	})
	ruleDeliver = explain.Rule(lang.Text{
		EN: "new events: each matched watcher gets its part of the transaction exactly once, on its own stream, with its ID and the revision, and afterward `h.matched` is empty (task 6B.2; book §6.2.2)",
		ZH: "新事件：給`h.matched`中的每個watcher發一個回應，放進它自己的stream，填上屬於它的事件、它的ID和交易的revision；最後清空`h.matched`（任務6B.2；書中§6.2.2）",
	})
	rulePrevious = explain.Rule(lang.Text{
		EN: "previous values: only a watcher with `prevKV` set gets its events from `withPrev` (task 6B.2; book §6.2.2)",
		ZH: "舊值：`prevKV`為true的watcher從`withPrev`中挑事件，其他watcher從`plain`中挑（任務6B.2；書中§6.2.2）",
	})
	ruleVictim = explain.Rule(lang.Text{
		EN: "victims: a watcher whose events do not fit becomes a victim that needs exactly this revision next, and the other watchers are still served (task 6B.2; book §6.2.2)",
		ZH: "victim：事件放不下，watcher就成為victim，並記下要從這個交易的revision補起；其餘的watcher照常處理（任務6B.2；書中§6.2.2）",
	})
	ruleCatchUp = explain.Rule(lang.Text{
		EN: "catching up: any events in a chunk of history are sent as a separate response with the chunk's last revision, and the watcher continues right after that chunk (task 6B.3; book §6.2.2)",
		ZH: "補發歷史：這一段中有watcher要的事件，就單獨發一個回應，Revision填`chunk.end`；不管有沒有，它下次都從`chunk.end+1`讀起（任務6B.3；書中§6.2.2）",
	})
	rulePlace = explain.Rule(lang.Text{
		EN: "moving a watcher: detach it before changing its `minRev`, and never move it backward; a chunk that ends before the watcher's position does not affect it (task 6B.3; book §6.2.2)",
		ZH: "更新進度：先用`h.detach`把watcher移出來，再修改`minRev`，而且只能改大；`minRev`已經大於`chunk.end`的watcher要跳過（任務6B.3；書中§6.2.2）",
	})
	ruleRefused = explain.Rule(lang.Text{
		EN: "refused responses: the watcher becomes a victim that still needs the same revision, and it gets the response later, exactly once; the other watchers are still served (task 6B.3; book §6.2.2)",
		ZH: "回應放不下：watcher成為victim，`minRev`不變；等stream有了空間再補發，不能丟，也不能重複；其餘的watcher照常處理（任務6B.3；書中§6.2.2）",
	})
	ruleCompacted = explain.Rule(lang.Text{
		EN: "compaction: a watcher that is below the compact revision ends with a single response, which carries both that revision and the hub's; its ID stays in use until the response has been taken (task 6B.3; book §6.2.2)",
		ZH: "壓縮：`minRev`小於`chunk.compactRev`時，發一個回應，填上CompactRevision和`h.rev`，然後結束watcher；客戶端取走回應之前，不能釋放它的ID（任務6B.3；書中§6.2.2）",
	})
	ruleCanceled = explain.Rule(lang.Text{
		EN: "canceled watchers: a watcher that is no longer unsynced gets nothing and is not moved (task 6B.3; book §6.2.2)",
		ZH: "已取消的watcher：如果watcher已經不是unsynced，就不要給它發回應，也不要修改它的進度和分組（任務6B.3；書中§6.2.2）",
	})
	ruleAfter = explain.Rule(lang.Text{
		EN: "after a chunk: pending progress requests are answered on the stream of every watcher, and the pass continues right after the chunk (task 6B.3; book §6.2.2)",
		ZH: "處理完一段之後：對這批watcher的stream呼叫`h.progressAll`，並把`h.pass.next`改成`chunk.end+1`（任務6B.3；書中§6.2.2）",
	})
	ruleOnce = explain.Rule(lang.Text{
		EN: "each event once: a watcher gets all of its events in order, without splitting transactions, unless a compaction ends the watch (invariants of the lab; book §6.2.2)",
		ZH: "不重複也不遺漏：只要沒有因壓縮而結束，watcher就要按順序收到它的每一個事件，同一個交易的事件不能拆開（本實驗的不變量；書中§6.2.2）",
	})
)
