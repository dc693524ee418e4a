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
		EN: "forwarding: a follower forwards only its own reads, and only if it knows the leader (task 3C.1)",
		ZH: "轉送：Follower只轉送自己的讀取，而且必須知道Leader是誰（任務3C.1）",
	})
	ruleReport = explain.Rule(lang.Text{
		EN: "response from the leader: each response becomes a ReadState with the leader's index and the bytes that identify the read (task 3C.1)",
		ZH: "Leader的回覆：每個回覆都成為一個ReadState，帶著Leader給的索引和讀取的識別內容（任務3C.1）",
	})
	ruleCommit = explain.Rule(lang.Text{
		EN: "own term first: reads start only once an entry from this term is committed, and are answered once a quorum, including the leader, has responded to their round (task 3C.2)",
		ZH: "先提交自己任期的條目：之後才開始處理讀取；包含Leader在內的多數節點回覆那一輪之後，才能回覆讀取（任務3C.2）",
	})
	ruleRound = explain.Rule(lang.Text{
		EN: "own round: a read is answered exactly once, with the index recorded for it, when a round that began after it is confirmed (task 3C.2)",
		ZH: "自己的輪次：在讀取之後開始的一輪得到確認時，才用當初記下的索引回覆，而且只回覆一次（任務3C.2）",
	})
	ruleQuorum = explain.Rule(lang.Text{
		EN: "quorum: each voter counts for the highest round that it has acknowledged, but not for rounds that had not begun yet; a joint configuration needs both majorities (task 3C.2)",
		ZH: "多數：每個投票成員以回覆過的最大輪次計算，但當時還沒開始的輪次不算；聯合組態需要兩邊都過半（任務3C.2）",
	})
	ruleLease = explain.Rule(lang.Text{
		EN: "lease: it expires leaseTicks after the last confirmed round was started, not after it was confirmed (task 3C.2)",
		ZH: "租約：從最新確認的那一輪「開始」時算起，經過leaseTicks就到期（任務3C.2）",
	})
	ruleChange = explain.Rule(lang.Text{
		EN: "applying a change: cc.LeaveJoint and cc.EnterJoint determine the kind of change and autoLeave; the resulting configuration takes effect and is returned (task 3C.3)",
		ZH: "套用變更：由cc.LeaveJoint和cc.EnterJoint決定種類與autoLeave；結果要生效，也要傳回（任務3C.3）",
	})
	ruleImpossible = explain.Rule(lang.Text{
		EN: "impossible change: the node panics with a message that contains \"cannot apply\" and the error (task 3C.3)",
		ZH: "無法套用的變更：節點要panic，訊息包含「cannot apply」和該錯誤（任務3C.3）",
	})
	ruleAdjust = explain.Rule(lang.Text{
		EN: "adjusting: only a leader calls adjustToMembers, and only after the new configuration has taken effect (task 3C.3)",
		ZH: "調整：只有Leader呼叫adjustToMembers，而且要在新成員生效之後（任務3C.3）",
	})
	ruleLeave = explain.Rule(lang.Text{
		EN: "leaving: with AutoLeave, the leader appends and sends an empty ConfChangeV2 as soon as pendingConfIndex is applied; other nodes never do (task 3C.4)",
		ZH: "離開：AutoLeave成立時，Leader一套用到pendingConfIndex，就追加並送出空的ConfChangeV2；其他情況都不做（任務3C.4）",
	})
	ruleOnce = explain.Rule(lang.Text{
		EN: "leaving once: the new entry becomes pendingConfIndex, and no other change may follow until it has been applied, not just committed (task 3C.4)",
		ZH: "只離開一次：pendingConfIndex要指向新條目；它「套用」之前，不可以再追加變更（任務3C.4）",
	})
)
