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
	if r.Stage == 1 && r.failure.rule == liveness {
		hints[0] = respondHint // the usual hint is about messages between nodes
	}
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
	respondHint = lang.Text{
		EN: "Where does your code respond to this request? It has to write a \"respond\" line with the request's id, as in the first example in PROTOCOL.md. The starter code only logs the request.",
		ZH: "你的程式碼在哪裡回應這個請求？節點要輸出一行respond，並帶上請求的id，寫法見PROTOCOL.md的第一個例子。起始程式碼收到請求後只會印出除錯資訊，不會回應。",
	}
	snapshotHint = lang.Text{
		EN: "A node has a snapshot in this run. Is everything that applying an entry can change included in the snapshot, and restored from it? Does your code work when the snapshot has left the log empty?",
		ZH: "這一遍測試中，有節點用到了快照。套用條目時可能改變的狀態，是不是每一項都存進了快照，也都從快照中恢復了？如果創建快照之後日誌空了，你的程式碼還正確嗎？",
	}
	crashHint = lang.Text{
		EN: "The power fails in this run. Compare the node's status before and after. Had it sent anything that relied on an unfinished sync? What does it do with a record or a temporary file that a crash has left half written?",
		ZH: "這一遍測試中發生過斷電。比較一下節點斷電前後的status。它有沒有不等sync完成，就發出依賴這些資料的訊息？斷電留下了寫到一半的記錄或臨時檔案時，它是怎麼處理的？",
	}
	lateMessageHint = lang.Text{
		EN: "Messages arrive late or twice in this run. Find the first one that changed its receiver. How could the receiver have known that it was out of date?",
		ZH: "這一遍測試中，有訊息遲到或者重複了。找出其中第一個改變了接收方狀態的訊息。接收方本來可以根據什麼看出它已經過時？",
	}
)

// ruleHints holds the first hint for each rule.
var ruleHints = map[*rule]lang.Text{
	protocol: {
		EN: "Look at the last event, and at what your node wrote and logged in response. How does that differ from the examples in PROTOCOL.md? If the node crashed, what did it wrongly assume about this event?",
		ZH: "看看最後一個事件，以及節點處理它時的輸出和除錯資訊。輸出和PROTOCOL.md中的例子有什麼不同？如果節點崩潰了，它是不是對這個事件做了錯誤的假設？",
	},
	bounds: {
		EN: "The report names what exceeded its limit. Which of your node's effects adds to it, and is that effect needed every time?",
		ZH: "失敗報告指出了哪一項用量超過上限。節點的哪種動作會增加這項用量？這個動作每次都有必要嗎？",
	},
	theModel: {
		EN: "Find the first field in which your response differs from the expected one. What does PROTOCOL.md say about that field, and which of the earlier requests should have affected it? If a range has the wrong keys, or has them in the wrong order, does your code compare keys by their UTF-8 bytes? Your language may compare strings differently.",
		ZH: "對比你的回應和預期的回應，找出第一個不同的欄位。PROTOCOL.md對這個欄位是怎麼規定的？之前的哪些請求會影響它的值？如果範圍內的鍵不對，或者順序不對，看看你是不是按UTF-8編碼逐位元組比較鍵的。有些語言預設不是這樣比較字串的。",
	},
	liveness: {
		EN: "Which node should have acted next, and what is it waiting for? If that is a message that was lost, who sends it again? If the same exchange keeps repeating, what should change from one attempt to the next?",
		ZH: "下一步本該由哪個節點來做？它在等什麼？如果它等的訊息丟了，由誰來重發？如果同樣的訊息一直來回重複，每次重試時本該改變什麼？",
	},
	stability: {
		EN: "Find the first node whose term rose above the leader's. When had it last heard from the leader, and what should have kept it from starting an election?",
		ZH: "找出第一個任期超過Leader的節點。它上一次收到Leader的訊息是什麼時候？本該有什麼機制阻止它發起選舉？",
	},
	localReads: {
		EN: "Does your node look at a range's field serializable before it checks whether it is the leader?",
		ZH: "處理range時，節點是不是先看serializable欄位，再判斷自己是不是Leader？",
	},
	majority: {
		EN: "List the nodes that the leader counted toward its majority. Had each of them confirmed exactly that, in the current term? Did any of them later remove an entry that it had confirmed?",
		ZH: "列出Leader算進多數派的節點。它們真的都投了這一票，或者確認了這個條目嗎？是在本任期內嗎？有沒有節點後來又刪掉了自己確認過的條目？",
	},
	truncation: {
		EN: "Look at the message that made the log shorter. Did it conflict with any entry, or was it only older than the messages that the node had already received?",
		ZH: "看看是哪一則訊息讓日誌變短的。它真的和某個條目衝突嗎？還是只不過比節點先前收到的訊息舊？",
	},
	linearizability: {
		EN: "Was the response out of date, meant for another request, or computed from a damaged store? In the first case, how did the node know that it had applied every committed write? In the second, which entry was the request waiting for? In the third, check stage 1 again.",
		ZH: "先判斷這個回應錯在哪裡。如果它讀到了舊資料，那麼節點憑什麼認為自己已經套用了所有已提交的寫入？如果它是另一個請求的結果，那麼這個請求等的是哪個條目？如果儲存中的資料本身就不對，就重新跑一遍階段1的檢查。",
	},
	once: {
		EN: "Follow the client and the serial number of the write. What did the node remember about that client when the write came up again, and would every other node have remembered the same?",
		ZH: "根據client和serial追蹤這個寫請求。它再次出現時，節點還記得這個客戶端的哪些資訊？換成別的節點，記得的也一樣嗎？",
	},
	watchRule: {
		EN: "Which revision did the watch need next? Did the node still have all changes of that revision, including deletions, in the order in which they were made?",
		ZH: "這個watch需要的下一個revision是多少？節點是否還保留著這個revision的所有變更，包括刪除？順序和當初發生時一樣嗎？",
	},
	leaseRule: {
		EN: "Which node decided that the lease had ended, and from which tick did it count? Was a keepalive acknowledged after that tick? Which keys belonged to the lease by then?",
		ZH: "是哪個節點判定租約過期的？它從哪個tick開始計時？在那之後，有沒有續約成功過？租約結束時，綁定在上面的是哪些鍵？",
	},
	invariants[sim.ElectionSafety]: {
		EN: "List the votes that each of the two leaders counted. Did one node vote for both, or did a leader count something that was not a new vote for this term?",
		ZH: "分別列出兩個Leader算上的選票。是有節點給雙方都投了票，還是有Leader算上了重複的票或者其他任期的票？",
	},
	invariants[sim.LeaderAppendOnly]: {
		EN: "Which event changed the leader's log? Should the node have ignored that event, or have become a follower first?",
		ZH: "是哪個事件改動了Leader的日誌？節點本該忽略這個事件，還是先退位再處理？",
	},
	invariants[sim.LogMatching]: {
		EN: "Look at the last change to the node's log. Did the node check the term of the preceding entry? When it replaced an entry, did it remove all later ones too?",
		ZH: "看看節點的日誌最後一次是怎麼變的。追加之前，它檢查前一個條目的任期了嗎？覆蓋某個條目時，它把後面的條目也都刪掉了嗎？",
	},
	invariants[sim.LeaderCompleteness]: {
		EN: "Find a voter that had the missing entry. How did it compare its log with the candidate's? If its vote was right, look at the commit: was the entry from the term of the leader that committed it?",
		ZH: "新Leader缺少一個條目。找出一個有這個條目、卻給它投了票的節點，看看這個節點是怎麼比較雙方日誌的。如果投票沒有問題，再看提交：當初提交這個條目的Leader，是不是只看副本數就提交了舊任期的條目？",
	},
	invariants[sim.StateMachineSafety]: {
		EN: "Look at the event that raised the commit index or changed the log. Up to which entry did it prove that this log matches the leader's?",
		ZH: "找到增大提交索引或者改動日誌的那個事件。僅憑這個事件，節點能確定自己的日誌到哪個條目為止與Leader一致？",
	},
	invariants[sim.Monotonic]: {
		EN: "Which assignment lowered the number? A delayed message, or one from a new leader, may know less than the node does.",
		ZH: "是哪一次賦值把這個數字改小了？遲到的訊息，或者新Leader發來的訊息，帶的數字可能比節點已知的還小。",
	},
}
