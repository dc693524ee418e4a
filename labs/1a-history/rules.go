package history

import (
	"insideetcd/ch01-intro/support/lang"
	"insideetcd/labs/internal/explain"
)

// These are the rules that the lab's tests cite when they fail. Each rule begins with its name,
// followed by a colon. The bugs that are planted to check the tests (see labs/bugs) refer to the rules
// by these names.
var (
	ruleValid = explain.Rule(lang.Text{
		EN: "valid request: a request that passes the checks must be executed (ch01-intro/model/check.go)",
		ZH: "合法的請求：請求只要通過了檢查，就必須執行，不能傳回錯誤（ch01-intro/model/check.go）",
	})
	ruleFuture = explain.Rule(lang.Text{
		EN: "future revision: the current revision and earlier ones can be read, but later ones cannot (task 1A.1; book §1.2)",
		ZH: "未來的revision：要讀的revision比最新的還大，才傳回ErrFutureRev（任務1A.1；書中§1.2）",
	})
	ruleCompacted = explain.Rule(lang.Text{
		EN: "compact revision: the compact revision itself can still be read, but earlier revisions cannot (task 1A.1; book §1.2)",
		ZH: "壓縮的邊界：壓縮到某個revision之後，它本身仍然能讀，讀更早的才傳回ErrCompacted（任務1A.1；書中§1.2）",
	})
	ruleGeneration = explain.Rule(lang.Text{
		EN: "generation: a key that is new or was deleted starts at version 1; each later put keeps the create revision and adds 1 to the version (task 1A.2; book §1.2)",
		ZH: "鍵的編號：新的鍵和刪除後重建的鍵，version都從1開始；之後每put一次，version加一，create_revision不變（任務1A.2；書中§1.2）",
	})
	ruleOneRevision = explain.Rule(lang.Text{
		EN: "one revision: all changes made by a request are appended in order, and all have the parameter rev as their revision (invariant 2; book §1.2)",
		ZH: "共用一個revision：一個請求的所有變更要按順序追加，revision都用參數rev（不變量2；書中§1.2）",
	})
	rulePast = explain.Rule(lang.Text{
		EN: "the past does not change: the history is never modified, and must not share memory with requests or responses, so copy with CloneVT. A ? marks a byte that the test overwrote in a request or response (invariant 1)",
		ZH: "歷史不能修改：已有的變更不能改動，也不能和請求或回應共用記憶體，要用CloneVT複製。測試會故意改寫請求和回應，歷史中被連帶改掉的位元組顯示為「?」（不變量1）",
	})
	ruleResponse = explain.Rule(lang.Text{
		EN: "response: it contains the store's revision after the request and the number of deleted keys, and includes the old versions only if PrevKv is set (tasks 1A.2 and 1A.3)",
		ZH: "回應：要帶上請求執行之後的revision，刪除請求還要給出刪掉的鍵的個數；請求的PrevKv為true時，才附上鍵原來的狀態（任務1A.2、1A.3）",
	})
	ruleKeep = explain.Rule(lang.Text{
		EN: "value and lease: both come from the request, unless IgnoreValue or IgnoreLease says to keep the old one (task 1A.2)",
		ZH: "值和租約：都取自請求；但IgnoreValue為true時沿用原來的值，IgnoreLease為true時沿用原來的租約（任務1A.2）",
	})
	ruleDelete = explain.Rule(lang.Text{
		EN: "delete: each existing key in the interval gets exactly one change, in key order and with the revision rev, and no other key is affected (task 1A.3; book §1.2)",
		ZH: "刪除：對區間內現有的每個鍵，按鍵的順序各追加一個刪除變更，revision都用參數rev；其他鍵不受影響（任務1A.3；書中§1.2）",
	})
	ruleEvery = explain.Rule(lang.Text{
		EN: "every key: a comparison is true if it holds for all keys that are currently in its interval (task 1A.4)",
		ZH: "每個鍵都要滿足：區間內現有的鍵全都滿足條件，比較才成立（任務1A.4）",
	})
	ruleMissing = explain.Rule(lang.Text{
		EN: "missing key: if an interval has no keys, the numeric fields count as 0, and any comparison of the value is false (task 1A.4)",
		ZH: "不存在的鍵：區間內沒有鍵時，version等數字都當作0；如果比較的是值，一律不成立（任務1A.4）",
	})
	ruleEvents = explain.Rule(lang.Text{
		EN: "events: a watcher receives the changes that it asked for, in history order, starting at the revision Next (task 1A.5; book §1.2)",
		ZH: "事件：從Next這個revision開始，按歷史中的順序傳回watcher關心的所有變更（任務1A.5；書中§1.2）",
	})
	ruleNext = explain.Rule(lang.Text{
		EN: "next revision: the returned watcher continues after the store's current revision, and never moves backward (task 1A.5)",
		ZH: "推進Next：傳回的watcher保留原來的Request，Next推進到最新的revision加一，但不能倒退（任務1A.5）",
	})
	ruleEnded = explain.Rule(lang.Text{
		EN: "end of a watch: the watcher gets an error if and only if Next is below the compact revision, and it is then returned unchanged (task 1A.5; book §1.2)",
		ZH: "watch的終止：只有Next小於壓縮到的revision時，才傳回ErrCompacted；這時不傳回事件，watcher也保持不變（任務1A.5；書中§1.2）",
	})
	rulePrevious = explain.Rule(lang.Text{
		EN: "previous value: if and only if the watch's PrevKv is set, an event includes the key as it was one revision earlier, provided that revision can still be read (task 1A.5)",
		ZH: "舊值：watch請求的PrevKv為true時，事件才附上這個鍵在前一個revision的狀態；那個revision已經不能讀，就不附（任務1A.5）",
	})
	ruleMirror = explain.Rule(lang.Text{
		EN: "one history: replaying the events up to a revision must give the same keys as a read at that revision (invariant 3)",
		ZH: "watch和get要一致：把事件重放到某個revision，結果必須和直接讀這個revision相同（不變量3）",
	})
)
