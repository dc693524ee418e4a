package replication

import (
	"insideetcd/ch01-intro/support/lang"
	"insideetcd/labs/internal/explain"
)

// These are the rules that the lab's tests cite when they fail. Each rule begins with its name,
// followed by a colon. The bugs that are planted to check the tests (see labs/bugs) refer to the rules
// by these names.
var (
	ruleMajority = explain.Rule(lang.Text{
		EN: "majority: the leader commits the highest index that more than half of all servers have saved, and it uses matchIndex to count its own copy too (Raft Figure 2, Leaders 4; book §2.2)",
		ZH: "多數：Leader提交到超過半數節點都已寫入磁碟的最大索引；它自己也依matchIndex計算（Raft論文圖2，Leaders 4；書中§2.2）",
	})
	ruleOwnTerm = explain.Rule(lang.Text{
		EN: "own term: only an entry from the current term is committed by counting its copies; earlier entries are committed along with it (Raft §5.4.2, Figure 8)",
		ZH: "自己的任期：只有目前任期的條目能靠計數提交，更早的條目跟著提交（Raft論文§5.4.2，圖8）",
	})
	ruleReads = explain.Rule(lang.Text{
		EN: "waiting reads: the leader calls confirmReads whenever commitIndex has advanced (task 2B.1; Raft §8)",
		ZH: "等待中的讀取：commitIndex增加之後，Leader要呼叫confirmReads（任務2B.1；Raft論文§8）",
	})
	ruleReply = explain.Rule(lang.Text{
		EN: "one reply: the leader gets exactly one reply, which carries the Stamp of its request (task 2B.2)",
		ZH: "回覆一次：要回覆Leader一次，並帶回請求的Stamp（任務2B.2）",
	})
	ruleSaved = explain.Rule(lang.Text{
		EN: "persistent state: entries must be on disk before the reply is sent; s.reply waits for that, and s.cutFrom (unlike s.log.cutFrom) makes sure that replacement entries get saved (Raft Figure 2, State)",
		ZH: "持久狀態：條目先寫入磁碟才回覆；s.reply會等待，而用s.cutFrom（不是s.log.cutFrom）截斷，換上的條目才會寫入（Raft論文圖2，State）",
	})
	rulePrevious = explain.Rule(lang.Text{
		EN: "previous entry: a request is refused if and only if the log lacks the entry that precedes it, and a refusal changes neither the log nor commitIndex (Raft Figure 2, AppendEntries 2; book §2.2)",
		ZH: "前一個條目：日誌沒有請求的前一個條目時才拒絕，這時日誌和commitIndex都不變（Raft論文圖2，AppendEntries 2；書中§2.2）",
	})
	ruleCut = explain.Rule(lang.Text{
		EN: "truncate only at a conflict: an entry with a different term is removed along with all that follow it; other entries stay, and new ones are appended (Raft Figure 2, AppendEntries 3 and 4)",
		ZH: "有衝突才截斷：任期不同的條目連同之後的全部移除，其他的保留，新的追加（Raft論文圖2，AppendEntries 3、4）",
	})
	ruleProved = explain.Rule(lang.Text{
		EN: "match index: a reply acknowledges the log only up to the end of the request, because any later entries may be from an old leader (Raft §5.3)",
		ZH: "確認的範圍：回覆只確認到請求的結尾，因為之後的條目可能來自舊Leader（Raft論文§5.3）",
	})
	ruleFollow = explain.Rule(lang.Text{
		EN: "commit at a follower: commitIndex advances to LeaderCommit, but not past the end of the request (Raft Figure 2, AppendEntries 5)",
		ZH: "Follower的提交：commitIndex增加到LeaderCommit，但不超過請求的結尾（Raft論文圖2，AppendEntries 5）",
	})
	ruleHeard = explain.Rule(lang.Text{
		EN: "hearing from the leader: call followLeader for every request, even one that is refused (Raft Figure 2, Followers 2)",
		ZH: "收到Leader的訊息：每個請求都要呼叫followLeader，被拒絕的也一樣（Raft論文圖2，Followers 2）",
	})
	ruleCommitted = explain.Rule(lang.Text{
		EN: "committed entries: entries covered by the snapshot count as present, and a request that would remove a committed entry is dropped (task 2B.2; Raft §7; book §2.4)",
		ZH: "已提交的條目：快照裡的視為已有；會截斷已提交條目的請求直接丟棄（任務2B.2；Raft論文§7；書中§2.4）",
	})
	ruleProbe = explain.Rule(lang.Text{
		EN: "probe: after a refusal, the leader sets probing and then immediately asks again, without entries (task 2B.3; Raft Figure 2, Leaders 3)",
		ZH: "試探：被拒絕後，Leader先設定probing，再立刻用不帶條目的請求詢問（任務2B.3；Raft論文圖2，Leaders 3）",
	})
	ruleSkip = explain.Rule(lang.Text{
		EN: "skip a term: continue after the leader's last entry in ConflictTerm; if there is no such entry or the term is 0, continue at ConflictIndex (end of Raft §5.3)",
		ZH: "跳過整個任期：從Leader最後一個ConflictTerm的條目之後繼續；沒有這種條目或任期是0，就從ConflictIndex繼續（Raft論文§5.3結尾）",
	})
	ruleMatched = explain.Rule(lang.Text{
		EN: "limits of nextIndex: it must be greater than matchIndex, and at most one past the end of the leader's log (invariant P7 in ch02-raft/paper/server.go)",
		ZH: "nextIndex的範圍：大於matchIndex，最多是Leader最後的索引加一（ch02-raft/paper/server.go的不變量P7）",
	})
	ruleOld = explain.Rule(lang.Text{
		EN: "old refusal: a refusal counts only if its index is between matchIndex and nextIndex, and while probing only if it refuses the current probe (task 2B.3)",
		ZH: "過時的拒絕：只接受介於matchIndex和nextIndex之間的；試探期間只接受對這次試探的拒絕（任務2B.3）",
	})
)
