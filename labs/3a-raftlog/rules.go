package raftlog

import (
	"insideetcd/ch01-intro/support/lang"
	"insideetcd/labs/internal/explain"
)

// These are the rules that the lab's tests cite when they fail. Each rule begins with its name,
// followed by a colon. The bugs that are planted to check the tests (see labs/bugs) refer to the rules
// by these names.
var (
	ruleInvariants = explain.Rule(lang.Text{
		EN: "the numbered invariants in the comments on raftLog and unstable: 1 to 3, and U1 to U5 (ch03-etcdraft/raft/raftlog.go, ch03-etcdraft/raft/unstable.go)",
		ZH: "不變量：raftLog的註解列出了1到3，unstable的註解列出了U1到U5，任何時候都不能破壞（ch03-etcdraft/raft/raftlog.go、ch03-etcdraft/raft/unstable.go）",
	})
	ruleAnswer = explain.Rule(lang.Text{
		EN: "response: every request gets a response (Raft Figure 2)",
		ZH: "回應：每收到一個請求，都要發出回應（Raft論文圖2）",
	})
	ruleUpTo = explain.Rule(lang.Text{
		EN: "up-to-date: the candidate's last entry must have a later term than the voter's, or the same term and an index that is at least as high (Raft §5.4.1)",
		ZH: "比較日誌：先比較最後一個條目的任期，Candidate的更大就同意；任期相同時，它的索引不小於本節點的才同意（Raft論文§5.4.1）",
	})
	ruleLate = explain.Rule(lang.Text{
		EN: "late append: entries that the log already contains stay as they are, and only a conflict deletes entries (Raft Figure 2, AppendEntries 3)",
		ZH: "遲到的訊息：日誌中已有的條目保持不變，只有發生衝突才刪除條目（Raft論文圖2，AppendEntries第3步）",
	})
	ruleConflict = explain.Rule(lang.Text{
		EN: "conflict: a new entry with the same index but a different term deletes the existing entry and all that follow it (Raft Figure 2, AppendEntries 3)",
		ZH: "衝突：新條目和原有的條目索引相同、任期不同時，要刪除原有的條目和它之後的所有條目（Raft論文圖2，AppendEntries第3步）",
	})
	ruleOnce = explain.Rule(lang.Text{
		EN: "handed out once: each entry is written to disk once, and an index is written again only if its entry was replaced (book §3.1.3)",
		ZH: "只交出一次：每個條目都要透過Ready交出一次；只有條目被覆蓋了，同一個索引才需要再次落盤（書中§3.1.3）",
	})
	ruleGap = explain.Rule(lang.Text{
		EN: "no gaps: truncateAndAppend panics if the new entries would leave a gap after the end of the log (task 3A.2)",
		ZH: "不能有空缺：如果新條目和日誌末尾之間有空缺，truncateAndAppend必須panic（任務3A.2）",
	})
	ruleUnchanged = explain.Rule(lang.Text{
		EN: "U4: entries that were handed out in a Ready, or put in a message, are never overwritten (ch03-etcdraft/raft/unstable.go)",
		ZH: "U4：條目一旦透過Ready交給上層程式，或者放進了訊息，就不能原地修改；覆蓋時要換一個新陣列（ch03-etcdraft/raft/unstable.go）",
	})
	ruleOffsets = explain.Rule(lang.Text{
		EN: "U5: offsetInProgress is never below offset, not even after stableTo (ch03-etcdraft/raft/unstable.go)",
		ZH: "U5：offsetInProgress不能小於offset，stableTo增大offset之後也要保證這一點（ch03-etcdraft/raft/unstable.go）",
	})
	ruleWritten = explain.Rule(lang.Text{
		EN: "regression R8: a write counts only for the entry that was actually written; stableTo does nothing unless that entry is still in unstable with the same term, and the next Ready hands out exactly the entries that are new (etcd #1690)",
		ZH: "回歸測試R8：舊條目落了盤，不代表覆蓋它的新條目也已經保存；條目不在unstable中或者任期不同時，stableTo什麼也不做；下一個Ready要交出所有新條目，而且只交出新條目（etcd #1690）",
	})
	ruleHint = explain.Rule(lang.Text{
		EN: "hint: a rejection gives the index and term of the last entry that might match, which is the newest one whose term is not above the requested term; the hint is never past the end of the log (Raft §5.3; book §3.1.4)",
		ZH: "提示：在索引不大於m.Index、任期不大於m.LogTerm的條目中取最後一個，把它的索引和任期填入回應；這個索引不能超出日誌末尾（Raft論文§5.3；書中§3.1.4）",
	})
	ruleCompacted = explain.Rule(lang.Text{
		EN: "hint in a compacted log: if no entry qualifies, findConflictByTerm returns firstIndex minus 1, or index if that is even lower; LogTerm is what l.term reports for the result (task 3A.3)",
		ZH: "壓縮後的提示：沒有符合條件的條目時，findConflictByTerm傳回firstIndex減1；如果index比它還小，就傳回index；LogTerm填l.term在這個索引上查到的任期（任務3A.3）",
	})
	ruleRefuse = explain.Rule(lang.Text{
		EN: "rejection: it goes back to the sender, contains the requested index, and changes nothing (Raft Figure 2, AppendEntries 2)",
		ZH: "拒絕：給m.From發一個Reject為true的回應，Index照抄m.Index；不要修改日誌和提交索引（Raft論文圖2，AppendEntries第2步）",
	})
)
