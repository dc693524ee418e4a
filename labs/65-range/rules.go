package ranges

import (
	"insideetcd/ch01-intro/support/lang"
	"insideetcd/labs/internal/explain"
)

// The rules that the failures of this lab cite, with their sources.
var (
	ruleView = explain.Rule(lang.Text{
		EN: "a reader's revisions: it copies the compact revision and the current one under the store's mutex, which it locks once and releases (task 6.5.1; book §6.2.1)",
		ZH: "讀取交易的revision：鎖住store的互斥鎖一次，記下壓縮點和目前的revision，再解鎖（任務6.5.1；書中§6.2.1）",
	})
	ruleReaders = explain.Rule(lang.Text{
		EN: "readers are counted: each adds one to the store's group and remembers the group, so that a compaction waits for exactly the older ones (task 6.5.1; book §6.2.1)",
		ZH: "讀取交易要計數：把store目前那一組的計數加一，並記住該組，壓縮才會恰好等待較早開始的讀取（任務6.5.1；書中§6.2.1）",
	})
	ruleRevision = explain.Rule(lang.Text{
		EN: "the revision of a range: firstRev to rev can be read, and 0 or less means rev; errors have Count -1; Rev is rev, but 0 with ErrCompacted (task 6.5.2; book §6.2.1)",
		ZH: "範圍查詢的revision：可以讀firstRev到rev，小於或等於0表示rev；錯誤的Count是-1；Rev一律是rev，只有ErrCompacted是0（任務6.5.2；書中§6.2.1）",
	})
	ruleOptions = explain.Rule(lang.Text{
		EN: "options of a range: Count returns no records, KeysOnly complete records without values, and Limit shortens the list but not the total; all at the requested revision, with rev as Rev (task 6.5.2; book §6.2.1)",
		ZH: "範圍查詢的選項：Count不傳回記錄，KeysOnly只省略值，Limit縮短清單但不影響總數；讀的都是指定的revision，Rev則是rev（任務6.5.2；書中§6.2.1）",
	})
	ruleOwn = explain.Rule(lang.Text{
		EN: "a writer reads its own changes: the sub revision selects one of them, and older records are in the batch (task 6.5.2; book §6.2.1)",
		ZH: "寫入交易讀得到自己的變更：以sub revision找出是哪一個，較舊的記錄則在batch裡（任務6.5.2；書中§6.2.1）",
	})
	ruleCopy = explain.Rule(lang.Text{
		EN: "results are copies: every list goes through copyRecords with the caller's options, and its result is returned (task 6.5.2; book §6.2.1)",
		ZH: "結果是副本：每份清單都連同呼叫者的選項交給copyRecords，並傳回它的結果（任務6.5.2；書中§6.2.1）",
	})
	ruleOrder = explain.Rule(lang.Text{
		EN: "the order of End: put all records with UnsafeSeqPut, unlock the batch, publish once, unlock writeMu (task 6.5.3; book §6.2.1)",
		ZH: "End的順序：用UnsafeSeqPut放入所有記錄、解鎖batch、呼叫一次publish、解鎖writeMu（任務6.5.3；書中§6.2.1）",
	})
	ruleIndex = explain.Rule(lang.Text{
		EN: "the consistent index: unless it is 0, End sets it before it unlocks the batch, even without changes (task 6.5.3; book §6.2.1)",
		ZH: "consistent index：只要不是0，End就在解鎖batch之前設定它，沒有變更也一樣（任務6.5.3；書中§6.2.1）",
	})
	ruleEmpty = explain.Rule(lang.Text{
		EN: "no change, no revision: only a transaction that ends with changes is published (task 6.5.3; book §6.2.1)",
		ZH: "沒有變更就沒有新的revision：只有帶著變更結束的交易才呼叫publish（任務6.5.3；書中§6.2.1）",
	})
	ruleLocks = explain.Rule(lang.Text{
		EN: "both locks are released: End and Abort unlock the batch and writeMu, even without changes (task 6.5.3; book §6.2.1)",
		ZH: "兩個鎖都要釋放：End和Abort都要解鎖batch和writeMu，沒有變更也一樣（任務6.5.3；書中§6.2.1）",
	})
	ruleAbort = explain.Rule(lang.Text{
		EN: "an abort leaves nothing: it undoes every change, the newest first, before it unlocks, and writes nothing (task 6.5.3; book §6.2.1)",
		ZH: "取消不留痕跡：解鎖之前由新到舊還原每個變更，不寫入任何東西（任務6.5.3；書中§6.2.1）",
	})
	ruleOnce = explain.Rule(lang.Text{
		EN: "a transaction ends once: End and Abort first check and set done, and a panic in End leaves the batch locked (task 6.5.3; book §6.2.1)",
		ZH: "交易只結束一次：End和Abort一開始就檢查並設定done；End發生panic時，batch保持鎖住（任務6.5.3；書中§6.2.1）",
	})
	rulePage = explain.Rule(lang.Text{
		EN: "pages of old revisions: return at most `page` records with values from a revision that is at least `age` old; smaller positive limits, Count and KeysOnly stay; without an assignment nothing changes (task 6.5.v)",
		ZH: "分頁讀取舊的revision：早了至少 `age` 的revision最多傳回 `page` 筆含值的記錄；更小的正數上限、Count和KeysOnly不受影響；沒有作業檔時一切不變（任務6.5.v）",
	})
)
