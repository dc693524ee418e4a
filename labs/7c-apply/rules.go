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
		EN: "larger branch: the cost of a transaction is the total cost of its more expensive branch (task 7C.1; book §7.4.2)",
		ZH: "成本較高的分支：兩個分支各自加總，交易的成本取較大的那個（任務7C.1；書中§7.4.2）",
	})
	ruleBranch = explain.Rule(lang.Text{
		EN: "choosing a branch: Success runs if all comparisons hold, and otherwise Failure runs (task 7C.2; book §7.4.2)",
		ZH: "選擇分支：比較全部成立就執行Success，否則執行Failure（任務7C.2；書中§7.4.2）",
	})
	ruleMissing = explain.Rule(lang.Text{
		EN: "missing key: its numeric fields count as 0, and any comparison of its value is false (task 7C.2; book §7.4.2)",
		ZH: "不存在的鍵：各個數字都是0，值的比較一律不成立（任務7C.2；書中§7.4.2）",
	})
	ruleUnread = explain.Rule(lang.Text{
		EN: "failed read: the comparison is false, and the key does not count as missing (task 7C.2)",
		ZH: "讀取失敗：比較不成立，不能當成鍵不存在（任務7C.2）",
	})
	ruleEvery = explain.Rule(lang.Text{
		EN: "every key: a comparison must hold for all keys in its interval (task 7C.2; book §7.4.2)",
		ZH: "每個鍵：比較必須對區間內所有的鍵成立（任務7C.2；書中§7.4.2）",
	})
	ruleNested = explain.Rule(lang.Text{
		EN: "nested transaction: its own comparisons choose its branch, and they see the state from before the outer transaction (task 7C.2; book §7.4.2)",
		ZH: "巢狀交易：由它自己的比較決定，依據的是外層交易之前的狀態（任務7C.2；書中§7.4.2）",
	})
	rulePass = explain.Rule(lang.Text{
		EN: "enough space: an entry that fits when it is checked beforehand is executed once, and its result is returned unchanged (task 7C.3; book §7.4.2)",
		ZH: "空間足夠：執行前放得下的條目執行一次，結果不變（任務7C.3；書中§7.4.2）",
	})
	ruleAlarm = explain.Rule(lang.Text{
		EN: "active alarms: first CORRUPT refuses requests that change keys, and then NOSPACE refuses those that need space; all other requests pass through unchanged (task 7C.3; book §7.4.2)",
		ZH: "警報：先由CORRUPT拒絕鍵的變更，再由NOSPACE拒絕需要空間的請求，其餘照常執行（任務7C.3；書中§7.4.2）",
	})
	ruleFull = explain.Rule(lang.Text{
		EN: "local size: an entry that does not fit is still executed, and raises the alarm; only a successful result is replaced by ErrNoSpace, with no response (task 7C.3; book §7.4.2)",
		ZH: "本機的大小：放不下的條目仍要執行並提議警報，只有成功的結果換成ErrNoSpace，不附回覆內容（任務7C.3；書中§7.4.2）",
	})
)
