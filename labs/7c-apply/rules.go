package applying

import (
	"insideetcd/ch01-intro/support/lang"
	"insideetcd/labs/internal/explain"
)

// These are the rules that the lab's tests cite when they fail. Each rule begins with its name,
// followed by a colon. The bugs that are planted to check the tests (see labs/bugs) refer to the rules
// by these names.
var (
	ruleCost = explain.Rule(lang.Text{
		EN: "larger branch: the cost of a transaction is the total cost of its more expensive branch; call cost for every operation, including a nested transaction (task 7C.1; book §7.4.2)",
		ZH: "取較大的分支：兩個分支的成本分別求和，較大的那個就是交易的成本；每個操作的成本都交給cost計算，巢狀交易也一樣（任務7C.1；書中§7.4.2）",
	})
	ruleBranch = explain.Rule(lang.Text{
		EN: "choosing a branch: Success runs if all comparisons hold, and otherwise Failure runs (task 7C.2; book §7.4.2)",
		ZH: "選擇分支：比較全部成立（或者沒有比較）就執行Success，否則執行Failure（任務7C.2；書中§7.4.2）",
	})
	ruleMissing = explain.Rule(lang.Text{
		EN: "missing key: if there are no keys, the numeric fields count as 0, and any comparison of the value is false; a key with an empty value is not missing (task 7C.2; book §7.4.2)",
		ZH: "不存在的鍵：一個鍵都沒有讀到時，version、revision和租約ID都當作0，對值的比較一律不成立；值為空的鍵仍然存在（任務7C.2；書中§7.4.2）",
	})
	ruleUnread = explain.Rule(lang.Text{
		EN: "failed read: the comparison is false, and the key does not count as missing (task 7C.2)",
		ZH: "讀取出錯：比較不成立，不能把它當成鍵不存在（任務7C.2）",
	})
	ruleEvery = explain.Rule(lang.Text{
		EN: "every key: a comparison must hold for all keys in its interval, as they are just before the transaction (task 7C.2; book §7.4.2)",
		ZH: "每個鍵都要比較：區間內所有的鍵都滿足條件，比較才成立；讀的是交易開始之前的最新資料（任務7C.2；書中§7.4.2）",
	})
	ruleNested = explain.Rule(lang.Text{
		EN: "nested transaction: its own comparisons choose its branch, and they see the state from before the outer transaction; nested[i] is the branch for ops[i], or nil if that is not a transaction (task 7C.2; book §7.4.2)",
		ZH: "巢狀交易：用它自己的比較來選擇分支；這些比較看到的，也是最外層交易開始之前的資料；nested[i]是ops[i]選出的分支，ops[i]不是交易時為nil（任務7C.2；書中§7.4.2）",
	})
	rulePass = explain.Rule(lang.Text{
		EN: "enough space: an entry that fits when it is checked beforehand is executed once, and its result is returned unchanged (task 7C.3; book §7.4.2)",
		ZH: "空間足夠：在執行之前判斷是否放得下；放得下就執行一次，原樣傳回結果（任務7C.3；書中§7.4.2）",
	})
	ruleAlarm = explain.Rule(lang.Text{
		EN: "active alarms: first CORRUPT refuses requests that change keys, and then NOSPACE refuses those that need space; all other requests pass through unchanged (task 7C.3; book §7.4.2)",
		ZH: "有警報時：先看CORRUPT，它拒絕可能修改鍵的請求；再看NOSPACE，它拒絕需要空間的請求；其餘的照常執行，原樣傳回結果（任務7C.3；書中§7.4.2）",
	})
	ruleFull = explain.Rule(lang.Text{
		EN: "local size: an entry that does not fit is still executed, and raises the alarm; only a successful result is replaced by ErrNoSpace, with no response (task 7C.3; book §7.4.2)",
		ZH: "本成員放不下：條目仍然要執行，還要呼叫一次raise；執行成功就改為傳回ErrNoSpace，不帶Resp；執行出錯則傳回原來的錯誤（任務7C.3；書中§7.4.2）",
	})
)
