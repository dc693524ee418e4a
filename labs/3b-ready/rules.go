package ready

import (
	"insideetcd/ch01-intro/support/lang"
	"insideetcd/labs/internal/explain"
)

// These are the rules that the lab's tests cite when they fail. Each rule begins with its name,
// followed by a colon. The bugs that are planted to check the tests (see labs/bugs) refer to the rules
// by these names.
var (
	ruleOrder = explain.Rule(lang.Text{
		EN: "order of writes: a non-empty snapshot is saved first, and then HardState and Entries in a single call; otherwise a crash could leave a commit index past the end of the log (task 3B.1)",
		ZH: "寫入順序：有快照就先寫快照，再在同一次呼叫中寫入HardState和Entries；否則中途當機，提交索引就可能超出日誌末尾（任務3B.1）",
	})
	ruleDiskFirst = explain.Rule(lang.Text{
		EN: "disk first: the whole Ready is added to storage only after it has been written to disk (task 3B.1)",
		ZH: "先寫磁碟：這些內容全部落盤之後，再把整個Ready存入storage（任務3B.1）",
	})
	ruleError = explain.Rule(lang.Text{
		EN: "failed save: the first error is returned, and nothing is written after it (task 3B.1)",
		ZH: "保存失敗：任何一步出錯，都立即傳回這個錯誤，不再執行後面的步驟（任務3B.1）",
	})
	ruleTerm = explain.Rule(lang.Text{
		EN: "new term or vote: nothing is sent or applied until it has been saved; each HardState is compared with the last non-empty one, an empty HardState means that nothing changed, and a new Commit on its own delays nothing (task 3B.2; Raft Figure 2, State)",
		ZH: "任期或投票變了：所有訊息和已提交的條目都要等落盤；比較的對象是上一個不為空的HardState；HardState為空，或者只有Commit變了，都不屬於這種情況（任務3B.2；Raft論文圖2，State）",
	})
	rulePromise = explain.Rule(lang.Text{
		EN: "promises wait: on a node that is not the leader, all messages wait for the save if any of them is a promise, and otherwise none do; the unused field stays nil (task 3B.2; Planner, invariants P2 and P3)",
		ZH: "承諾要等落盤：如果本節點不是Leader，只要有一個訊息是承諾，所有訊息就都要等，沒有承諾則都不用等；沒用到的那個欄位保持nil（任務3B.2；Planner的不變量P2、P3）",
	})
	ruleLeader = explain.Rule(lang.Text{
		EN: "a leader sends immediately: the node's role comes from the most recent non-nil SoftState, which may be in this Ready (task 3B.2; Raft thesis §10.2.1)",
		ZH: "Leader的訊息馬上發：是不是Leader，要看最近一個不為nil的SoftState，這個Ready帶來的也算（任務3B.2；Raft博士論文§10.2.1）",
	})
	ruleApply = explain.Rule(lang.Text{
		EN: "apply what is stored: committed entries at or after the first index in Entries wait for the save, and if there is a snapshot, all of them wait; the others go in ApplyNow (task 3B.2; Planner, invariant P1)",
		ZH: "先落盤再套用：已提交的條目中，索引不小於Entries[0].Index的要等落盤；如果Ready帶有快照，就全部都要等；不用等的放進ApplyNow（任務3B.2；Planner的不變量P1）",
	})
	ruleLastChange = explain.Rule(lang.Text{
		EN: "last change: ConfChange is the index of the last configuration change in CommittedEntries, or 0 if there is none (task 3B.2)",
		ZH: "最後一個變更：在整個CommittedEntries中找到最後一個成員變更，把它的索引填入ConfChange，沒有就填0（任務3B.2）",
	})
	rulePaused = explain.Rule(lang.Text{
		EN: "paused: a member gets no entries while a probe is unanswered, its window is full, or a snapshot is in flight (task 3B.3; book §3.1.5)",
		ZH: "暫停：探測訊息還沒有得到回應、視窗已滿、快照還在路上，這三種情況下都不能給這個節點發條目（任務3B.3；書中§3.1.5）",
	})
	ruleProbe = explain.Rule(lang.Text{
		EN: "one probe at a time: every message in StateProbe, even an empty one, sets ProbeSent, and leaves Next and the window unchanged (task 3B.3)",
		ZH: "一次只發一則探測訊息：在StateProbe狀態，發出訊息後就把ProbeSent設為true，即使它不帶條目；不要修改Next和視窗（任務3B.3）",
	})
	ruleWindow = explain.Rule(lang.Text{
		EN: "window: in StateReplicate, the leader keeps sending until the member is paused; only a message with entries advances Next and is added to the window, with its last index and payload size (task 3B.3)",
		ZH: "視窗：在StateReplicate狀態，Leader要連續發送，直到視窗佔滿；訊息帶有條目時才增大Next，並把最後一個條目的索引和資料的位元組數記入視窗（任務3B.3）",
	})
	ruleCommit = explain.Rule(lang.Text{
		EN: "new commit index: it has to be sent in a message even if all entries have been sent already; see needsAppend (task 3B.3)",
		ZH: "新的提交索引：即使條目都發完了，也要再發一個訊息通知Follower；用needsAppend判斷（任務3B.3）",
	})
	ruleStop = explain.Rule(lang.Text{
		EN: "sending stops: fillWindow stops when the member is paused or needs nothing, or when sendAppend returns false; it relies on noteSent to record each message (task 3B.3)",
		ZH: "停止發送：發送已經暫停、沒有什麼可發，或者sendAppend傳回false時，fillWindow就要停止；如果noteSent漏記了訊息，它也會停不下來（任務3B.3）",
	})
	ruleOneChange = explain.Rule(lang.Text{
		EN: "one change at a time: a change is accepted only once pendingConfIndex has been applied, not just committed, and its index then becomes the new pendingConfIndex (task 3B.4)",
		ZH: "一次只做一個變更：套用到pendingConfIndex之後才能接受新的變更，光是提交了還不夠；接受之後，讓pendingConfIndex指向新的變更（任務3B.4）",
	})
	rulePending = explain.Rule(lang.Text{
		EN: "pending change: pendingConfIndex is set only by an accepted change, to that change's index; normal entries are never refused, and neither is a possible change once pendingConfIndex is applied (task 3B.4)",
		ZH: "待套用的變更：只在接受變更時修改pendingConfIndex，改成這個變更的索引；普通條目一律不拒絕；套用到pendingConfIndex之後，合法的變更也不能拒絕（任務3B.4）",
	})
	ruleEmpty = explain.Rule(lang.Text{
		EN: "refused change: it is turned into an EntryNormal with no data (task 3B.4)",
		ZH: "被拒絕的變更：要把它改成不帶資料的EntryNormal（任務3B.4）",
	})
	rulePossible = explain.Rule(lang.Text{
		EN: "impossible change: a change of either version is refused if decodeConfChange or nextConfig fails, because no member could apply it (task 3B.4)",
		ZH: "無法套用的變更：不管是EntryConfChange還是EntryConfChangeV2，只要decodeConfChange或nextConfig出錯就拒絕，因為沒有節點能套用它（任務3B.4）",
	})
	ruleDisabled = explain.Rule(lang.Text{
		EN: "no validation: with disableConfChangeValidation, every change is accepted, and still becomes pendingConfIndex (task 3B.4)",
		ZH: "關閉檢查：disableConfChangeValidation為true時，接受所有變更，並照常更新pendingConfIndex（任務3B.4）",
	})
)
