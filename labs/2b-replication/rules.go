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
		ZH: "多數派：找出已在過半節點上落盤的最後一個條目，Leader就提交到這個條目；Leader自己也按matchIndex算（Raft論文圖2，Leaders 4；書中§2.2）",
	})
	ruleOwnTerm = explain.Rule(lang.Text{
		EN: "own term: only an entry from the current term is committed by counting its copies; earlier entries are committed along with it (Raft §5.4.2, Figure 8)",
		ZH: "只認目前任期：只有目前任期的條目才能根據副本數來提交，更早的條目跟著它一起提交（Raft論文§5.4.2，圖8）",
	})
	ruleReads = explain.Rule(lang.Text{
		EN: "waiting reads: the leader calls confirmReads whenever commitIndex has advanced (task 2B.1; Raft §8)",
		ZH: "等待中的讀請求：commitIndex前進之後，Leader要呼叫confirmReads（任務2B.1；Raft論文§8）",
	})
	ruleReply = explain.Rule(lang.Text{
		EN: "one reply: the leader gets exactly one reply, which carries the Stamp of its request (task 2B.2)",
		ZH: "回應一次：一個請求只回應一次，回應要原樣帶回請求的Stamp（任務2B.2）",
	})
	ruleSaved = explain.Rule(lang.Text{
		EN: "persistent state: entries must be on disk before the reply is sent; s.reply waits for that, and s.cutFrom (unlike s.log.cutFrom) makes sure that replacement entries get saved (Raft Figure 2, State)",
		ZH: "先落盤：條目落盤之後才能回應，所以要用s.reply；截斷日誌要用s.cutFrom，如果直接用s.log.cutFrom，新換上的條目就不會落盤（Raft論文圖2，State）",
	})
	rulePrevious = explain.Rule(lang.Text{
		EN: "previous entry: a request is refused if and only if the log lacks the entry that precedes it, and a refusal changes neither the log nor commitIndex (Raft Figure 2, AppendEntries 2; book §2.2)",
		ZH: "前一個條目：日誌中有請求指定的前一個條目就接受，沒有就拒絕；拒絕時日誌和commitIndex都不變（Raft論文圖2，AppendEntries 2；書中§2.2）",
	})
	ruleCut = explain.Rule(lang.Text{
		EN: "truncate only at a conflict: an entry with a different term is removed along with all that follow it; other entries stay, and new ones are appended (Raft Figure 2, AppendEntries 3 and 4)",
		ZH: "有衝突才截斷：遇到索引相同而任期不同的條目，就刪掉它和它後面的所有條目；沒有衝突時只追加，不刪除（Raft論文圖2，AppendEntries 3、4）",
	})
	ruleProved = explain.Rule(lang.Text{
		EN: "match index: a reply acknowledges the log only up to the end of the request, because any later entries may be from an old leader (Raft §5.3)",
		ZH: "確認的範圍：MatchIndex等於PrevLogIndex加上請求中的條目數；再往後的條目可能是舊Leader留下的，不能確認（Raft論文§5.3）",
	})
	ruleFollow = explain.Rule(lang.Text{
		EN: "commit at a follower: commitIndex advances to LeaderCommit, but not past the end of the request, never backward, and only if the request succeeds (Raft Figure 2, AppendEntries 5)",
		ZH: "Follower的提交索引：commitIndex前進到LeaderCommit，但不能超過這個請求核對到的索引，也不能倒退；請求沒有被接受時保持不變（Raft論文圖2，AppendEntries 5）",
	})
	ruleHeard = explain.Rule(lang.Text{
		EN: "hearing from the leader: call followLeader for every request, even one that is refused or dropped (Raft Figure 2, Followers 2)",
		ZH: "Leader還活著：每收到一個請求都要呼叫followLeader，即使要拒絕或丟棄它（Raft論文圖2，Followers 2）",
	})
	ruleCommitted = explain.Rule(lang.Text{
		EN: "committed entries: entries below s.log.snapshot.Index count as present, and a request that would remove a committed entry is dropped (task 2B.2; Raft §7; book §2.4)",
		ZH: "已提交的條目：索引小於s.log.snapshot.Index的條目當作已經有了；請求與已提交的條目衝突時，直接丟棄，不作回應（任務2B.2；Raft論文§7；書中§2.4）",
	})
	ruleProbe = explain.Rule(lang.Text{
		EN: "probe: after a refusal, the leader sets probing and then immediately asks again, without entries; matchIndex does not change (task 2B.3; Raft Figure 2, Leaders 3)",
		ZH: "探測：被拒絕後，Leader先把probing設為true，再立即發一個不帶條目的請求；matchIndex不變（任務2B.3；Raft論文圖2，Leaders 3）",
	})
	ruleSkip = explain.Rule(lang.Text{
		EN: "skip a term: continue after the leader's last entry in ConflictTerm; if there is no such entry or the term is 0, continue at ConflictIndex (end of Raft §5.3)",
		ZH: "跳過整個任期：如果Leader有任期為ConflictTerm的條目，nextIndex就是其中最後一個的索引加一；如果沒有，或者ConflictTerm為0，就採用ConflictIndex（Raft論文§5.3末尾）",
	})
	ruleMatched = explain.Rule(lang.Text{
		EN: "limits of nextIndex: it must be greater than matchIndex, and at most one past the end of the leader's log (invariant P7 in ch02-raft/paper/server.go)",
		ZH: "nextIndex的範圍：必須大於matchIndex，而且不能超過Leader的最後索引加一（ch02-raft/paper/server.go中的不變量P7）",
	})
	ruleOld = explain.Rule(lang.Text{
		EN: "old refusal: a refusal counts only if its index is between matchIndex and nextIndex, and while probing only if it refuses the current probe (task 2B.3)",
		ZH: "忽略過時的拒絕：PrevLogIndex必須大於matchIndex、小於nextIndex；正在探測時，還必須等於nextIndex減一（任務2B.3）",
	})
)
