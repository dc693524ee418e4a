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
		ZH: "寫入順序：快照不是空的就先寫入，再用一次呼叫寫入HardState和Entries；否則當機後，提交索引可能超出日誌（任務3B.1）",
	})
	ruleDiskFirst = explain.Rule(lang.Text{
		EN: "disk first: the Ready is added to storage only after it has been written to disk (task 3B.1)",
		ZH: "磁碟優先：Ready寫入磁碟之後，才交給storage（任務3B.1）",
	})
	ruleError = explain.Rule(lang.Text{
		EN: "failed save: the first error is returned, and nothing is written after it (task 3B.1)",
		ZH: "寫入失敗：傳回第一個錯誤，之後不再寫入任何東西（任務3B.1）",
	})
	ruleTerm = explain.Rule(lang.Text{
		EN: "new term or vote: nothing is sent or applied until it has been saved; an empty HardState means that nothing changed, and a new Commit on its own delays nothing (task 3B.2; Raft Figure 2, State)",
		ZH: "新的任期或投票：寫入磁碟之前，不送出也不套用；空的HardState表示沒有改變，只有Commit改變則不必等待（任務3B.2；Raft論文圖2，State）",
	})
	rulePromise = explain.Rule(lang.Text{
		EN: "promises wait: on a node that is not the leader, all messages wait for the save if any of them is a promise, and otherwise none do; the unused field stays nil (task 3B.2; Planner, invariants P2 and P3)",
		ZH: "承諾要等待：不是Leader的節點，只要有一個訊息是承諾就全部等待，否則都不等；另一個欄位保持nil（任務3B.2；Planner的不變量P2、P3）",
	})
	ruleLeader = explain.Rule(lang.Text{
		EN: "a leader sends immediately: the node's role comes from the most recent non-nil SoftState, which may be in this Ready (task 3B.2; Raft thesis §10.2.1)",
		ZH: "Leader立刻送出：角色以最近一個不是nil的SoftState為準，包括這個Ready（任務3B.2；Raft博士論文§10.2.1）",
	})
	ruleApply = explain.Rule(lang.Text{
		EN: "apply what is stored: committed entries at or after the first index in Entries wait for the save, and if there is a snapshot, all of them wait (task 3B.2; Planner, invariant P1)",
		ZH: "已寫入才套用：已提交的條目從Entries的第一個索引起都要等待；有快照時則全部等待（任務3B.2；Planner的不變量P1）",
	})
	ruleLastChange = explain.Rule(lang.Text{
		EN: "last change: ConfChange is the index of the last configuration change in CommittedEntries, or 0 if there is none (task 3B.2)",
		ZH: "最後一個變更：ConfChange是所有CommittedEntries中最後一個成員變更的索引，沒有就是0（任務3B.2）",
	})
	rulePaused = explain.Rule(lang.Text{
		EN: "paused: a member gets no entries while a probe is unanswered, its window is full, or a snapshot is in flight (task 3B.3; book §3.1.5)",
		ZH: "暫停：探測尚未得到回覆、視窗已滿或快照還在途中時，不送條目給這個成員（任務3B.3；書中§3.1.5）",
	})
	ruleProbe = explain.Rule(lang.Text{
		EN: "one probe at a time: every message in StateProbe, even an empty one, sets ProbeSent, and leaves Next and the window unchanged (task 3B.3)",
		ZH: "一次一個探測：StateProbe的每個訊息（包括空的）都會設定ProbeSent；Next和視窗不變（任務3B.3）",
	})
	ruleWindow = explain.Rule(lang.Text{
		EN: "window: in StateReplicate, the leader keeps sending until the member is paused; only a message with entries advances Next and is added to the window, with its last index and payload size (task 3B.3)",
		ZH: "視窗：在StateReplicate，Leader持續送出，直到成員暫停；只有帶條目的訊息才推進Next，並以最後一個索引和payload記入視窗（任務3B.3）",
	})
	ruleCommit = explain.Rule(lang.Text{
		EN: "new commit index: it has to be sent in a message even if all entries have been sent already; see needsAppend (task 3B.3)",
		ZH: "新的提交索引：即使條目都已送出，仍然需要一個訊息；見needsAppend（任務3B.3）",
	})
	ruleStop = explain.Rule(lang.Text{
		EN: "sending stops: fillWindow stops when the member is paused or needs nothing, or when sendAppend returns false; it relies on noteSent to record each message (task 3B.3)",
		ZH: "停止送出：成員暫停、不需要訊息，或sendAppend傳回false時，fillWindow就停止；前提是noteSent記下了每個訊息（任務3B.3）",
	})
	ruleOneChange = explain.Rule(lang.Text{
		EN: "one change at a time: a change is accepted only once pendingConfIndex has been applied, not just committed, and its index then becomes the new pendingConfIndex (task 3B.4)",
		ZH: "一次一個變更：pendingConfIndex已套用（不只是提交）才接受變更，接受後它就是這個變更的索引（任務3B.4）",
	})
	rulePending = explain.Rule(lang.Text{
		EN: "pending change: pendingConfIndex is set only by an accepted change, to that change's index; normal entries are never refused (task 3B.4)",
		ZH: "待套用的變更：只有被接受的變更才把pendingConfIndex設成自己的索引；一般條目不會被拒絕（任務3B.4）",
	})
	ruleEmpty = explain.Rule(lang.Text{
		EN: "refused change: it is turned into an EntryNormal with no data (task 3B.4)",
		ZH: "被拒絕的變更：它會變成沒有資料的EntryNormal（任務3B.4）",
	})
	rulePossible = explain.Rule(lang.Text{
		EN: "impossible change: a change of either version is refused if decodeConfChange or nextConfig fails, because no member could apply it (task 3B.4)",
		ZH: "不可行的變更：不論哪個版本，只要decodeConfChange或nextConfig失敗就拒絕，因為沒有成員能套用它（任務3B.4）",
	})
	ruleDisabled = explain.Rule(lang.Text{
		EN: "no validation: with disableConfChangeValidation, every change is accepted (task 3B.4)",
		ZH: "關閉檢查：設定disableConfChangeValidation時，所有變更都接受（任務3B.4）",
	})
)
