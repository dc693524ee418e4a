package reads

import (
	"insideetcd/ch01-intro/support/lang"
	"insideetcd/labs/internal/explain"
)

// These are the rules that the lab's tests cite when they fail. Each rule begins with its name,
// followed by a colon. The bugs that are planted to check the tests (see labs/bugs) refer to the rules
// by these names.
var (
	ruleForward = explain.Rule(lang.Text{
		EN: "forwarding: a follower, even if it is a learner, forwards its own reads if it knows the leader, and drops all other reads (task 3C.1)",
		ZH: "轉發：Follower（包括Learner）只轉發本節點的讀請求，而且要先知道誰是Leader（任務3C.1）",
	})
	ruleNoError = explain.Rule(lang.Text{
		EN: "no errors: the functions that handle a read return nil, even if the read is dropped or has to wait (tasks 3C.1 and 3C.2)",
		ZH: "不傳回錯誤：處理讀請求的函式都傳回nil，請求被丟棄或者需要等待時也一樣（任務3C.1、3C.2）",
	})
	ruleReport = explain.Rule(lang.Text{
		EN: "response from the leader: each response becomes a ReadState with the leader's index and the bytes that identify the read (task 3C.1)",
		ZH: "Leader的回應：每個回應都要變成一個ReadState，其中是Leader給的索引和讀請求的標識（任務3C.1）",
	})
	ruleCommit = explain.Rule(lang.Text{
		EN: "own term first: reads start only once an entry from this term is committed, and are answered once a quorum, including the leader, has responded to their round (task 3C.2)",
		ZH: "先提交本任期的條目：在那之前，讀請求只能等著；之後還要等多數派（包括Leader自己）回應它那一輪心跳（任務3C.2）",
	})
	ruleRound = explain.Rule(lang.Text{
		EN: "own round: a read is answered exactly once, with the index recorded for it, when a round that began after it is confirmed (task 3C.2)",
		ZH: "只認自己的輪次：讀請求只能使用在它到達之後才發起的輪次；每個請求只給一次結果，索引用排隊時記下的那個（任務3C.2）",
	})
	ruleQuorum = explain.Rule(lang.Text{
		EN: "quorum: a context that is not 8 bytes long is ignored; each node counts for the highest round that it has acknowledged, but not for rounds that had not begun yet, and the leader counts for the latest round; only voters make up a quorum, and a joint configuration needs both majorities (task 3C.2)",
		ZH: "多數派：context不是8位元組就忽略；記下每個節點回應過的最大輪次，但不能超過已經發起的輪次，Leader自己按最新一輪算；只有投票者計入多數派，聯合組態要兩組分別過半（任務3C.2）",
	})
	ruleLease = explain.Rule(lang.Text{
		EN: "lease: it expires leaseTicks after the last confirmed round was started, not after it was confirmed; if leaseTicks is positive, each newly confirmed round removes one time from roundStarts, and ro.confirmed never decreases (task 3C.2)",
		ZH: "租約：到期時間等於最新確認的那一輪的發起時間加上leaseTicks，不能從確認時算起；leaseTicks大於0時，每新確認一輪，就從roundStarts中移除一個時間；ro.confirmed只增不減（任務3C.2）",
	})
	ruleChange = explain.Rule(lang.Text{
		EN: "applying a change: cc.LeaveJoint and cc.EnterJoint determine the kind of change and autoLeave; nextConfig modifies nothing, and applyConfChange installs and returns the resulting configuration (task 3C.3)",
		ZH: "套用變更：用cc.LeaveJoint和cc.EnterJoint判斷是哪種變更、是否自動退出；nextConfig只計算，不做任何修改；由applyConfChange換上新組態，並傳回它（任務3C.3）",
	})
	ruleImpossible = explain.Rule(lang.Text{
		EN: "impossible change: the node panics through r.logger, with a message that contains \"cannot apply\" and the error (task 3C.3)",
		ZH: "無法套用的變更：節點必須透過r.logger引發panic，內容要包含「cannot apply」和具體的錯誤（任務3C.3）",
	})
	ruleAdjust = explain.Rule(lang.Text{
		EN: "adjusting: a leader calls adjustToMembers for every change, after the new configuration has taken effect; other nodes never do (task 3C.3)",
		ZH: "調整：每次換上新組態之後，Leader都要呼叫adjustToMembers；其他節點不能呼叫（任務3C.3）",
	})
	ruleLeave = explain.Rule(lang.Text{
		EN: "leaving: with AutoLeave, the leader appends and sends an empty ConfChangeV2 as soon as pendingConfIndex is applied, without changing the configuration yet; other nodes never do (task 3C.4)",
		ZH: "退出聯合組態：AutoLeave為true時，Leader一套用到pendingConfIndex，就追加一個空的ConfChangeV2並發出去，但先不修改組態；其他情況下什麼也不做（任務3C.4）",
	})
	ruleOnce = explain.Rule(lang.Text{
		EN: "leaving once: the new entry becomes pendingConfIndex, and no other change may follow until it has been applied, not just committed (task 3C.4)",
		ZH: "只退出一次：讓pendingConfIndex指向新條目；在它套用之前不能再追加變更，光是提交了還不夠（任務3C.4）",
	})
)
