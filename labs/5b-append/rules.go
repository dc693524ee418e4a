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
		EN: "recorded in the log: load the newest readable snapshot file whose index and term both match one of the log's snapshot records, or else return ErrNoSnapshot (task 5B.1; book §5.2)",
		ZH: "日誌中要有記錄：快照檔案必須完好，索引和任期也必須與某筆快照記錄相同；傳回其中最新的一個，沒有就傳回ErrNoSnapshot（任務5B.1；書中§5.2）",
	})
	ruleValid = explain.Rule(lang.Text{
		EN: "committed snapshots: a snapshot is valid if its index is committed according to the last state in the log; keep the order of the records (task 5B.2; book §5.2)",
		ZH: "已提交的快照：以最後一筆HardState的提交索引為準，索引不大於它的快照才有效；按記錄的順序傳回（任務5B.2；書中§5.2）",
	})
	ruleSkipped = explain.Rule(lang.Text{
		EN: "reachable record: a snapshot is not valid if reading from its index would skip the segment that contains its record (task 5B.2; book §5.1.2)",
		ZH: "快照記錄不能被跳過：如果按快照的索引讀日誌，會跳過它的記錄所在的檔案，這個快照就無效（任務5B.2；書中§5.1.2）",
	})
	ruleTorn = explain.Rule(lang.Text{
		EN: "torn means the end: a torn record ends the log, so only the records before it count; any other error is returned, but only snapshots and states are decoded (task 5B.2)",
		ZH: "不完整的記錄就是日誌的末尾：用它之前的記錄照常算出結果；其他錯誤都要傳回，但只需要解碼快照和HardState（任務5B.2）",
	})
	ruleSucceeds = explain.Rule(lang.Text{
		EN: "a working disk: Save returns nil, and a cut closes the spare file before renaming and reopening it (task 5B.3)",
		ZH: "磁碟正常時不應出錯：Save要傳回nil；切換檔案時，先關閉備用檔案，再改名並重新打開（任務5B.3）",
	})
	ruleOrder = explain.Rule(lang.Text{
		EN: "entries first: the state is written after the entries, because it may commit them; only an empty state is not written (task 5B.3; book §5.1.4)",
		ZH: "先寫條目：HardState的提交索引可能指向這些條目，所以要寫在後面；只有欄位全是0的HardState不用寫（任務5B.3；書中§5.1.4）",
	})
	ruleSync = explain.Rule(lang.Text{
		EN: "sync what is promised: a Save with entries, a new term or a new vote syncs exactly once (task 5B.3; Raft Figure 2; book §5.1.4)",
		ZH: "承諾過的要落盤：有條目，或者任期、投票有變化時，Save要落盤，而且只落盤一次（任務5B.3；Raft論文圖2；書中§5.1.4）",
	})
	ruleNoSync = explain.Rule(lang.Text{
		EN: "no needless sync: an empty Save does nothing, and a new commit index stays in the buffer unless it makes a snapshot valid; an empty slice of entries is the same as nil (task 5B.3; book §5.1.4)",
		ZH: "不做多餘的落盤：沒有東西要存時，什麼也不做；只有提交索引變化時，記錄留在緩衝區中，除非它讓某個快照生效；條目是空切片還是nil，沒有區別（任務5B.3；書中§5.1.4）",
	})
	ruleCommit = explain.Rule(lang.Text{
		EN: "committing a snapshot: a state that makes a snapshot valid must be synced, and saveSnapshotCommit is called before the entries are written, but in no other Save (task 5B.3)",
		ZH: "提交快照：提交索引第一次達到快照的索引時必須落盤，而且追加條目之前要先呼叫saveSnapshotCommit；其他時候不要呼叫它（任務5B.3）",
	})
	ruleFinal = explain.Rule(lang.Text{
		EN: "a failure is final: stop at the first error, close the spare file (which can fail too), and pass the error to fail; every later Save returns the error from writable (task 5B.3)",
		ZH: "出錯後不再寫入：一出錯就停止，備用檔案也要關閉（關閉失敗也算出錯）；把錯誤交給fail，以後每次Save都要傳回writable給出的錯誤（任務5B.3）",
	})
	ruleInvalid = explain.Rule(lang.Text{
		EN: "invalid arguments: if checkReadable returns an error, Save writes nothing and returns that error without calling fail (task 5B.3)",
		ZH: "參數不合法：checkReadable傳回錯誤時，Save什麼也不寫，直接傳回這個錯誤，不要交給fail（任務5B.3）",
	})
	ruleMutex = explain.Rule(lang.Text{
		EN: "one call at a time: Save locks the mutex before it calls writable, and holds it until it returns (task 5B.3)",
		ZH: "呼叫不能重疊：Save要先加鎖再呼叫writable，並且全程持有互斥鎖（任務5B.3）",
	})
	ruleSteps = explain.Rule(lang.Text{
		EN: "steps of a cut: finish the full segment, flush and sync the head of the new one, and only then rename it and sync the directory (task 5B.3; book §5.1.5)",
		ZH: "切換檔案的步驟：先給舊檔案收尾，再把檔案頭寫入新檔案並落盤，然後才能改名，並讓目錄落盤（任務5B.3；書中§5.1.5）",
	})
	ruleName = explain.Rule(lang.Text{
		EN: "name of a segment: the index in the name is the one after w.enti, the most recently appended entry, even if that entry replaced others (task 5B.3; book §5.1.5)",
		ZH: "日誌檔案的名字：其中的索引是w.enti加1；w.enti是最後追加的條目的索引，覆蓋舊條目時它可能變小（任務5B.3；書中§5.1.5）",
	})
	ruleHead = explain.Rule(lang.Text{
		EN: "the log continues: the old segment keeps all of its records, including buffered ones, and the new segment begins with their checksum and the last state (task 5B.3; book §5.1.5)",
		ZH: "新舊檔案要接得上：已有的記錄（包括緩衝區中的）都要寫入舊檔案；新檔案的檢查碼要接著算，檔案頭要帶上最新的HardState（任務5B.3；書中§5.1.5）",
	})
	ruleFull = explain.Rule(lang.Text{
		EN: "a full segment: cut when the records reach segmentBytes; buffered records count too, and they belong to the old segment (task 5B.3; book §5.1.5)",
		ZH: "檔案寫滿：記錄的總長度達到segmentBytes就切換；緩衝區中的記錄也要算上，並寫入舊檔案（任務5B.3；書中§5.1.5）",
	})
	ruleSurvives = explain.Rule(lang.Text{
		EN: "acknowledged means durable: after a power failure, the member can start, and still has the entries, term, vote and snapshot that it had saved (Raft Figure 2; book §5.1.4)",
		ZH: "確認過的不能丟：斷電之後，成員要能重啟，存好的條目、任期、投票和快照都要在（Raft論文圖2；書中§5.1.4）",
	})
)
