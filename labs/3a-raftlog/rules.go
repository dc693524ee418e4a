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
		ZH: "raftLog和unstable上方列出的不變量：1到3、U1到U5（ch03-etcdraft/raft/raftlog.go、ch03-etcdraft/raft/unstable.go）",
	})
	ruleAnswer = explain.Rule(lang.Text{
		EN: "response: every request gets a response (Raft Figure 2)",
		ZH: "回覆：每個請求都要有回覆（Raft論文圖2）",
	})
	ruleUpTo = explain.Rule(lang.Text{
		EN: "up-to-date: the candidate's last entry must have a later term than the voter's, or the same term and an index that is at least as high (Raft §5.4.1)",
		ZH: "日誌夠新：Candidate最後一個條目的任期較大；或是任期相同，而索引至少一樣大（Raft論文§5.4.1）",
	})
	ruleLate = explain.Rule(lang.Text{
		EN: "late append: entries that the log already contains stay as they are, and only a conflict deletes entries (Raft Figure 2, AppendEntries 3)",
		ZH: "遲到的追加：日誌已有的條目保持不變，只有衝突才會刪除條目（Raft論文圖2，AppendEntries 3）",
	})
	ruleConflict = explain.Rule(lang.Text{
		EN: "conflict: a new entry with the same index but a different term deletes the existing entry and all that follow it (Raft Figure 2, AppendEntries 3)",
		ZH: "衝突：索引相同而任期不同時，刪除原有的條目和它之後的所有條目（Raft論文圖2，AppendEntries 3）",
	})
	ruleOnce = explain.Rule(lang.Text{
		EN: "handed out once: each entry is written to disk once, and an index is written again only if its entry was replaced (book §3.1.3)",
		ZH: "只交出一次：每個條目只寫入磁碟一次，被取代時才再寫（書中§3.1.3）",
	})
	ruleUnchanged = explain.Rule(lang.Text{
		EN: "U4: entries that were handed out in a Ready are never overwritten (ch03-etcdraft/raft/unstable.go)",
		ZH: "U4：已經透過Ready交出的條目不可以被覆寫（ch03-etcdraft/raft/unstable.go）",
	})
	ruleOffsets = explain.Rule(lang.Text{
		EN: "U5: offsetInProgress is never below offset, not even after stableTo (ch03-etcdraft/raft/unstable.go)",
		ZH: "U5：offsetInProgress不可以低於offset，stableTo之後也一樣（ch03-etcdraft/raft/unstable.go）",
	})
	ruleWritten = explain.Rule(lang.Text{
		EN: "regression R8: a write counts only for the entry that was actually written; stableTo must compare the term, and an entry that replaces it must be handed out too (etcd #1690)",
		ZH: "regression R8：寫入只對真正寫下的那個條目有效；stableTo要比較任期，取代它的條目也要交出（etcd #1690）",
	})
	ruleHint = explain.Rule(lang.Text{
		EN: "hint: a rejection gives the index and term of the last entry that might match, which is the newest one whose term is not above the requested term; the hint is never past the end of the log (Raft §5.3; book §3.1.4)",
		ZH: "RejectHint：拒絕時要附上最後一個可能一致的條目和它的任期，也就是任期不大於所問任期的最新條目；它不會超過日誌的最後一個條目（Raft論文§5.3；書中§3.1.4）",
	})
	ruleRefuse = explain.Rule(lang.Text{
		EN: "rejection: it goes back to the sender, contains the requested index, and changes nothing (Raft Figure 2, AppendEntries 2)",
		ZH: "拒絕：回覆給送出的節點，附上所問的索引，而且不改變任何狀態（Raft論文圖2，AppendEntries 2）",
	})
)
