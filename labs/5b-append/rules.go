package appendlog

import (
	"insideetcd/ch01-intro/support/lang"
	"insideetcd/labs/internal/explain"
)

// These are the rules that the lab's tests cite when they fail. Each rule begins with its name,
// followed by a colon. The bugs that are planted to check the tests (see labs/bugs) refer to the rules
// by these names.
var (
	ruleNamed = explain.Rule(lang.Text{
		EN: "recorded in the log: load the newest readable snapshot file whose index and term both match one of the log's snapshot records (task 5B.1; book §5.2)",
		ZH: "日誌裡要有記錄：在索引和任期都與某筆記錄相同、而且讀得出來的檔案當中，載入最新的一個（任務5B.1；書中§5.2）",
	})
	ruleValid = explain.Rule(lang.Text{
		EN: "committed snapshots: a snapshot is valid if its index is committed according to the last state in the log (task 5B.2; book §5.2)",
		ZH: "已提交的快照：日誌的最後一個狀態提交了快照的索引，快照才有效（任務5B.2；書中§5.2）",
	})
	ruleSkipped = explain.Rule(lang.Text{
		EN: "reachable record: a snapshot is not valid if reading from its index would skip the segment that contains its record (task 5B.2; book §5.1.2)",
		ZH: "記錄要讀得到：從快照的索引開始讀，卻會跳過記錄所在的檔案，這個快照就無效（任務5B.2；書中§5.1.2）",
	})
	ruleTorn = explain.Rule(lang.Text{
		EN: "torn means the end: a torn record ends the log, so only the records before it count; any other error is returned (task 5B.2)",
		ZH: "不完整就是結尾：只依據不完整的記錄之前的內容判斷；其他錯誤都要傳回（任務5B.2）",
	})
	ruleSucceeds = explain.Rule(lang.Text{
		EN: "a working disk: Save returns nil, and a cut closes the spare file before renaming and reopening it (task 5B.3)",
		ZH: "磁碟正常：Save傳回nil；切換時要先關閉備用的檔案，再改名、開啟（任務5B.3）",
	})
	ruleOrder = explain.Rule(lang.Text{
		EN: "entries first: the state is written after the entries, because it may commit them; an empty state is not written (task 5B.3; book §5.1.4)",
		ZH: "條目在前：狀態可能提交這些條目，所以寫在後面；空的狀態不寫入（任務5B.3；書中§5.1.4）",
	})
	ruleSync = explain.Rule(lang.Text{
		EN: "sync what is promised: a Save with entries, a new term or a new vote syncs exactly once (task 5B.3; Raft Figure 2; book §5.1.4)",
		ZH: "承諾的內容要同步：有條目、新的任期或新的投票時，恰好同步一次（任務5B.3；Raft論文圖2；書中§5.1.4）",
	})
	ruleNoSync = explain.Rule(lang.Text{
		EN: "no needless sync: an empty Save does nothing, and a new commit index stays in the buffer unless it makes a snapshot valid (task 5B.3; book §5.1.4)",
		ZH: "不做多餘的同步：空的Save什麼都不做；沒有讓快照生效的提交索引留在緩衝區（任務5B.3；書中§5.1.4）",
	})
	ruleCommit = explain.Rule(lang.Text{
		EN: "committing a snapshot: a state that makes a snapshot valid must be synced, and saveSnapshotCommit is called before the entries are written (task 5B.3)",
		ZH: "快照的提交：讓快照生效的狀態必須同步，而且saveSnapshotCommit要在條目之前（任務5B.3）",
	})
	ruleFinal = explain.Rule(lang.Text{
		EN: "a failure is final: stop at the first error, close the spare file, and return the error through fail, so that writable refuses every later Save (task 5B.3)",
		ZH: "失敗就不再寫入：一有錯誤就停止、關閉備用的檔案，並經過fail傳回；之後writable會拒絕每一次Save（任務5B.3）",
	})
	ruleMutex = explain.Rule(lang.Text{
		EN: "one call at a time: Save holds the mutex until it returns (task 5B.3)",
		ZH: "一次一個呼叫：Save全程持有互斥鎖（任務5B.3）",
	})
	ruleSteps = explain.Rule(lang.Text{
		EN: "steps of a cut: finish the full segment, flush and sync the head of the new one, and only then rename it and sync the directory (task 5B.3; book §5.1.5)",
		ZH: "切換的步驟：先完成寫滿的檔案，再把新檔案的開頭寫出（flush）並同步，之後才改名並同步目錄（任務5B.3；書中§5.1.5）",
	})
	ruleName = explain.Rule(lang.Text{
		EN: "name of a segment: the index in the name is the one after w.enti, the most recently appended entry, even if that entry replaced others (task 5B.3; book §5.1.5)",
		ZH: "日誌檔案的名稱：索引接在w.enti之後，也就是最後追加的條目，即使它取代了其他條目（任務5B.3；書中§5.1.5）",
	})
	ruleHead = explain.Rule(lang.Text{
		EN: "the log continues: the old segment keeps all of its records, including buffered ones, and the new segment begins with their checksum and the last state (task 5B.3; book §5.1.5)",
		ZH: "日誌要接得上：舊檔案保有全部記錄，包括緩衝區裡的；新檔案以它們的檢查碼和最後的狀態開頭（任務5B.3；書中§5.1.5）",
	})
	ruleFull = explain.Rule(lang.Text{
		EN: "a full segment: cut when the records reach segmentBytes; buffered records count too, and they belong to the old segment (task 5B.3; book §5.1.5)",
		ZH: "檔案寫滿：記錄達到segmentBytes就切換；緩衝區裡的也要算，而且屬於舊檔案（任務5B.3；書中§5.1.5）",
	})
	ruleSurvives = explain.Rule(lang.Text{
		EN: "acknowledged means durable: after a power failure, the member can start, and still has the entries, term, vote and snapshot that it had saved (Raft Figure 2; book §5.1.4)",
		ZH: "確認過的不會遺失：斷電之後成員能夠啟動，儲存過的條目、任期、投票和快照都還在（Raft論文圖2；書中§5.1.4）",
	})
)
