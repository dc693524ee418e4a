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
		ZH: "有效的請求：通過檢查的請求就要執行（ch01-intro/model/check.go）",
	})
	ruleFuture = explain.Rule(lang.Text{
		EN: "future revision: the current revision and earlier ones can be read, but later ones cannot (task 1A.1; book §1.2)",
		ZH: "未來的revision：目前和更早的revision可以讀，更晚的不行（任務1A.1；書中§1.2）",
	})
	ruleCompacted = explain.Rule(lang.Text{
		EN: "compact revision: the compact revision itself can still be read, but earlier revisions cannot (task 1A.1; book §1.2)",
		ZH: "壓縮的revision：它本身還能讀，更早的不行（任務1A.1；書中§1.2）",
	})
	ruleGeneration = explain.Rule(lang.Text{
		EN: "generation: a key that is new or was deleted starts at version 1; each later put keeps the create revision and adds 1 to the version (task 1A.2; book §1.2)",
		ZH: "generation：新的或刪除過的鍵從version 1開始；之後每次寫入，create_revision不變，version加一（任務1A.2；書中§1.2）",
	})
	ruleOneRevision = explain.Rule(lang.Text{
		EN: "one revision: all changes made by a request are appended in order, and all have the parameter rev as their revision (invariant 2; book §1.2)",
		ZH: "同一個revision：一個請求的所有變更依序追加，revision都是參數rev（不變量2；書中§1.2）",
	})
	rulePast = explain.Rule(lang.Text{
		EN: "the past does not change: the history is never modified, and must not share memory with requests or responses, so copy with CloneVT. A ? marks a byte that the test overwrote in a request or response (invariant 1)",
		ZH: "過去不會改變：歷史不能修改，也不能和請求或回覆共用記憶體；請用CloneVT複製。「?」是測試在請求或回覆裡覆寫掉的位元組（不變量1）",
	})
	ruleResponse = explain.Rule(lang.Text{
		EN: "response: it contains the store's revision after the request and the number of deleted keys, and includes the old versions only if PrevKv is set (tasks 1A.2 and 1A.3)",
		ZH: "回覆：包含請求執行後的revision和刪除的個數；設定了PrevKv才附上舊的內容（任務1A.2、1A.3）",
	})
	ruleKeep = explain.Rule(lang.Text{
		EN: "value and lease: both come from the request, unless IgnoreValue or IgnoreLease says to keep the old one (task 1A.2)",
		ZH: "值與租約：都來自請求，除非IgnoreValue或IgnoreLease要求保留（任務1A.2）",
	})
	ruleDelete = explain.Rule(lang.Text{
		EN: "delete: each existing key in the interval gets exactly one change, and no other key is affected (task 1A.3; book §1.2)",
		ZH: "刪除：區間內存在的每個鍵各有一個變更，其他的鍵沒有（任務1A.3；書中§1.2）",
	})
	ruleEvery = explain.Rule(lang.Text{
		EN: "every key: a comparison is true if it holds for all keys that are currently in its interval (task 1A.4)",
		ZH: "每個鍵都要符合：區間內目前所有的鍵都符合，比較才成立（任務1A.4）",
	})
	ruleMissing = explain.Rule(lang.Text{
		EN: "missing key: its numeric fields count as 0, and any comparison of its value is false (task 1A.4)",
		ZH: "不存在的鍵：數字都當成0，對值的比較一律不成立（任務1A.4）",
	})
	ruleEvents = explain.Rule(lang.Text{
		EN: "events: a watcher receives the changes that it asked for, in history order, starting at the revision Next (task 1A.5; book §1.2)",
		ZH: "事件：watcher從Next這個revision起（含），依歷史的順序收到它要的變更（任務1A.5；書中§1.2）",
	})
	ruleNext = explain.Rule(lang.Text{
		EN: "next revision: the returned watcher continues after the store's current revision, and never moves backward (task 1A.5)",
		ZH: "下一個revision：同一個watcher從store目前的revision之後繼續，而且絕不倒退（任務1A.5）",
	})
	ruleEnded = explain.Rule(lang.Text{
		EN: "end of a watch: the watcher gets an error if and only if Next is below the compact revision, and it is then returned unchanged (task 1A.5; book §1.2)",
		ZH: "watch的結束：Next小於壓縮的revision時才傳回錯誤，這時watcher保持不變（任務1A.5；書中§1.2）",
	})
	rulePrevious = explain.Rule(lang.Text{
		EN: "previous value: if PrevKv is set, an event includes the key as it was one revision earlier, provided that revision can still be read (task 1A.5)",
		ZH: "先前的值：有要求時，事件附上這個鍵在前一個revision的內容，前提是那個revision還能讀（任務1A.5）",
	})
	ruleMirror = explain.Rule(lang.Text{
		EN: "one history: replaying the events up to a revision must give the same keys as a read at that revision (invariant 3)",
		ZH: "同一份歷史：套用到某個revision為止的事件，結果和讀取那個revision相同（不變量3）",
	})
)
