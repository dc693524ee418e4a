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
		EN: "progress: a synced watcher, even one that starts at the next revision, gets a response with its ID and the hub's revision, if there is room; `h.flush` makes it visible (task 6B.1; book §6.2.2)",
		ZH: "進度通知：synced的watcher即使從下一個revision才開始，只要放得下，也會收到帶有它的ID和hub的revision的回覆；回覆由`h.flush`送出（任務6B.1；書中§6.2.2）",
	})
	ruleNoProgress = explain.Rule(lang.Text{
		EN: "no false progress: there is no progress response for an unsynced watcher, a victim, or a watcher that starts later than the next revision (task 6B.1; book §6.2.2)",
		ZH: "進度通知不能有誤：unsynced的watcher、victim，以及起點在下一個revision之後的watcher，都收不到進度通知（任務6B.1；書中§6.2.2）",
	})
	ruleFlush = explain.Rule(lang.Text{
		EN: "flush: offering a response locks the stream, even if the response is refused; only `h.flush` unlocks it and signals the receiver (invariants of the lab; book §6.2.2)",
		ZH: "flush：放入回覆時會鎖住stream，即使放不下也一樣；只有`h.flush`會解鎖並通知接收端（本實驗的不變量；書中§6.2.2）",
	})
	ruleDeliver = explain.Rule(lang.Text{
		EN: "new events: each matched watcher gets its part of the transaction exactly once, with its ID and the revision, and afterward `h.matched` is empty (task 6B.2; book §6.2.2)",
		ZH: "新事件：每個符合的watcher收到交易中屬於它的部分，只收一次，並帶有ID和revision；之後`h.matched`是空的（任務6B.2；書中§6.2.2）",
	})
	rulePrevious = explain.Rule(lang.Text{
		EN: "previous values: only a watcher with `prevKV` set gets its events from `withPrev` (task 6B.2; book §6.2.2)",
		ZH: "先前的值：只有設定了`prevKV`的watcher，事件才取自`withPrev`（任務6B.2；書中§6.2.2）",
	})
	ruleJoin = explain.Rule(lang.Text{
		EN: "waiting events: new events are merged into the watcher's last response, whose position is in `w.last` (task 6B.2; book §6.2.2)",
		ZH: "等待中的事件：新事件併入這個watcher的上一個回覆，位置記在`w.last`（任務6B.2；書中§6.2.2）",
	})
	ruleVictim = explain.Rule(lang.Text{
		EN: "victims: a watcher whose events do not fit becomes a victim that needs exactly this revision next, and the other watchers are still served (task 6B.2; book §6.2.2)",
		ZH: "victim：事件放不下的watcher，接下來需要的正是這個revision；其他watcher照常處理（任務6B.2；書中§6.2.2）",
	})
	ruleCatchUp = explain.Rule(lang.Text{
		EN: "catching up: any events in a slice of history are sent as a separate response with the hub's revision, and the watcher continues right after that slice (task 6B.3; book §6.2.2)",
		ZH: "追趕進度：一段歷史若有事件，就自成一個回覆，帶有hub的revision；watcher緊接在這一段之後繼續（任務6B.3；書中§6.2.2）",
	})
	rulePlace = explain.Rule(lang.Text{
		EN: "moving a watcher: detach it before changing its `minRev`, and never move it backward; a slice that ends before the watcher's position does not affect it (task 6B.3; book §6.2.2)",
		ZH: "移動watcher：先移出原來的位置才改`minRev`，而且絕不倒退；在它之前就結束的那段歷史對它沒有影響（任務6B.3；書中§6.2.2）",
	})
	ruleRefused = explain.Rule(lang.Text{
		EN: "refused responses: the watcher becomes a victim that still needs the same revision, and it gets the response later, exactly once (task 6B.3; book §6.2.2)",
		ZH: "放不下的回覆：watcher成為victim，需要的revision不變，稍後才收到這個回覆，而且只收一次（任務6B.3；書中§6.2.2）",
	})
	ruleCompacted = explain.Rule(lang.Text{
		EN: "compaction: a watcher that is below the compact revision ends with a single response, which carries both that revision and the hub's; its ID stays in use until the response has been taken (task 6B.3; book §6.2.2)",
		ZH: "壓縮：落在壓縮的revision之前的watcher以一個回覆結束，其中有壓縮的和hub的revision；回覆被取走之前，ID仍然保留（任務6B.3；書中§6.2.2）",
	})
	ruleCanceled = explain.Rule(lang.Text{
		EN: "canceled watchers: a watcher that is no longer unsynced gets nothing and is not moved (task 6B.3; book §6.2.2)",
		ZH: "已取消的watcher：不再是unsynced的watcher不會收到回覆，也不會被移動（任務6B.3；書中§6.2.2）",
	})
	ruleAfter = explain.Rule(lang.Text{
		EN: "after a slice: pending progress requests are answered, and the pass continues right after the slice (task 6B.3; book §6.2.2)",
		ZH: "一段歷史結束之後：回覆等待中的進度請求，這一輪緊接在這一段之後繼續（任務6B.3；書中§6.2.2）",
	})
	ruleOnce = explain.Rule(lang.Text{
		EN: "each event once: a watcher gets all of its events in order, without splitting transactions, unless a compaction ends the watch (invariants of the lab; book §6.2.2)",
		ZH: "每個事件恰好一次：除非因壓縮而結束，watcher會依序收到它的所有事件，而且交易不會被拆開（本實驗的不變量；書中§6.2.2）",
	})
)
