package judge

import (
	"slices"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch02-raft/sim"
)

// hints returns questions that lead toward the cause of the run's failure. The first is about the rule that was
// broken. The others are about what happened in the run, because whatever is left in a minimized run probably matters.
func (r *run) hints() []lang.Text {
	hints := []lang.Text{ruleHints[r.failure.rule]}
	if slices.ContainsFunc(r.members, func(m *member) bool { return m.status.Snapshot > 0 }) {
		hints = append(hints, snapshotHint)
	}
	if slices.ContainsFunc(r.story, func(t turn) bool { return t.event.Start != nil && t.at > 0 }) {
		hints = append(hints, crashHint)
	}
	reactsToLate := func(t turn) bool { return t.isLate && len(t.effects) > 0 }
	if slices.ContainsFunc(r.story, reactsToLate) || r.plan.Rates.Repeat > 0 {
		hints = append(hints, lateMessageHint)
	}
	return hints
}

var (
	snapshotHint = lang.Text{
		EN: "A node has a snapshot in this run. Is everything that applying an entry can change included in the snapshot, and restored from it? Does your code work when the snapshot has left the log empty?",
		ZH: "這次執行中有節點用到了快照。套用條目會改變的每一項狀態，是否都存進了快照，也都能從快照恢復？快照之後日誌變成空的，你的程式還正確嗎？",
	}
	crashHint = lang.Text{
		EN: "The power fails in this run. Compare the node's status before and after. Had it sent anything that relied on an unfinished sync? What does it do with a record or a temporary file that a crash has left half written?",
		ZH: "這次執行中發生了斷電。請比較節點斷電前後的status。它是否在sync完成之前，就送出了依賴這次sync的訊息？當機留下只寫了一半的記錄或暫存檔，它是怎樣處理的？",
	}
	lateMessageHint = lang.Text{
		EN: "Messages arrive late or twice in this run. Find the first one that changed its receiver. How could the receiver have known that it was out of date?",
		ZH: "這次執行中有延遲或重複的訊息。請找出其中第一個改變了接收者狀態的訊息。接收者本來可以根據什麼判斷它已經過時？",
	}
)

// ruleHints holds the first hint for each rule.
var ruleHints = map[*rule]lang.Text{
	protocol: {
		EN: "Look at the last event, and at what your node wrote and logged in response. How does that differ from the examples in PROTOCOL.md? If the node crashed, what did it wrongly assume about this event?",
		ZH: "請看最後一個事件，以及節點為它寫出的內容。和PROTOCOL.md的範例有什麼不同？如果節點異常結束了，它對這個事件做了什麼錯誤的假設？",
	},
	bounds: {
		EN: "The report names what exceeded its limit. Which of your node's effects adds to it, and is that effect needed every time?",
		ZH: "報告指出了哪一項用量超過上限。節點的哪個效果會增加這項用量？每一次都有必要嗎？",
	},
	theModel: {
		EN: "Find the first field in which your response differs from the expected one. What does PROTOCOL.md say about that field, and which of the earlier requests should have affected it?",
		ZH: "請找出你的回覆和預期不同的第一個欄位。PROTOCOL.md怎樣規定這個欄位？前面哪些請求應該影響它？",
	},
	liveness: {
		EN: "Which node should have acted next, and what is it waiting for? If that is a message that was lost, who sends it again? If the same exchange keeps repeating, what should change from one attempt to the next?",
		ZH: "接下來本該由哪個節點行動？它在等什麼？如果它等的訊息遺失了，由誰重送？如果同樣的過程一再重複，每次重試本該有什麼不同？",
	},
	stability: {
		EN: "Find the first node whose term rose above the leader's. When had it last heard from the leader, and what should have kept it from starting an election?",
		ZH: "請找出第一個任期超過Leader的節點。它上一次收到Leader的訊息是什麼時候？本來應該由什麼阻止它發起選舉？",
	},
	localReads: {
		EN: "Does your node look at a range's field serializable before it checks whether it is the leader?",
		ZH: "節點在檢查自己是不是Leader之前，有沒有先看range的serializable欄位？",
	},
	majority: {
		EN: "List the nodes that the leader counted toward its majority. Had each of them confirmed exactly that, in the current term? Did any of them later remove an entry that it had confirmed?",
		ZH: "請列出Leader把哪些節點算進了多數。它們是否都在目前的任期裡確認過這件事？有沒有節點後來移除了自己確認過的條目？",
	},
	linearizability: {
		EN: "Was the response out of date, meant for another request, or computed from a damaged store? In the first case, how did the node know that it had applied every committed write? In the second, which entry was the request waiting for? In the third, check stage 1 again.",
		ZH: "這個回覆是過時了，是屬於另一個請求，還是資料本身就錯了？如果是過時，節點根據什麼認為自己套用了所有已提交的寫入？如果屬於另一個請求，這個請求等的是哪個條目？如果資料錯了，請重新檢查階段1。",
	},
	once: {
		EN: "Follow the client and the serial number of the write. What did the node remember about that client when the write came up again, and would every other node have remembered the same?",
		ZH: "請追蹤這次寫入的client和serial。它再次出現時，節點記得這個客戶端的哪些資訊？其他節點記得的是否都一樣？",
	},
	watchRule: {
		EN: "Which revision did the watch need next? Did the node still have all changes of that revision, including deletions, in the order in which they were made?",
		ZH: "這個watch接下來需要哪個revision？節點是否還按原來的順序，保留著那個revision的所有變更（包括刪除）？",
	},
	leaseRule: {
		EN: "Which node decided that the lease had ended, and from which tick did it count? Was a keepalive acknowledged after that tick? Which keys belonged to the lease by then?",
		ZH: "是哪個節點判定租約結束的？它從哪個tick開始計時？在那之後有沒有keepalive得到確認？那時哪些鍵屬於這個租約？",
	},
	invariants[sim.ElectionSafety]: {
		EN: "List the votes that each of the two leaders counted. Did one node vote for both, or did a leader count something that was not a new vote for this term?",
		ZH: "請分別列出兩個Leader計入的選票。是有節點投給了雙方，還是有Leader計入了重複的、或不屬於這個任期的選票？",
	},
	invariants[sim.LeaderAppendOnly]: {
		EN: "Which event changed the leader's log? Should the node have ignored that event, or have become a follower first?",
		ZH: "是哪個事件改動了Leader的日誌？節點本該忽略這個事件，還是先成為Follower？",
	},
	invariants[sim.LogMatching]: {
		EN: "Look at the last change to the node's log. Did the node check the term of the preceding entry? When it replaced an entry, did it remove all later ones too?",
		ZH: "請看節點日誌的最後一次變動。它檢查前一個條目的任期了嗎？取代某個條目時，有沒有一併移除後面所有的條目？",
	},
	invariants[sim.LeaderCompleteness]: {
		EN: "Find a voter that had the missing entry. How did it compare its log with the candidate's? If its vote was right, look at the commit: was the entry from the term of the leader that committed it?",
		ZH: "請找出一個有這個條目、卻投了票的節點。它是怎樣比較雙方日誌的？如果投票沒有錯，再看提交的那一步：這個條目屬於當時那個Leader的任期嗎？",
	},
	invariants[sim.StateMachineSafety]: {
		EN: "Look at the event that raised the commit index or changed the log. Up to which entry did it prove that this log matches the leader's?",
		ZH: "請看讓提交索引前進、或改動了日誌的那個事件。它能證明這份日誌和Leader的日誌一致到哪個條目？",
	},
	invariants[sim.Monotonic]: {
		EN: "Which assignment lowered the number? A delayed message, or one from a new leader, may know less than the node does.",
		ZH: "是程式的哪一行把這個數字改小了？延遲的訊息，或是新Leader的訊息，知道的可能比節點自己還少。",
	},
}
