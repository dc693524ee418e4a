package snapshots

import (
	"insideetcd/ch01-intro/support/lang"
	"insideetcd/labs/internal/explain"
)

// These are the rules that the lab's tests cite when they fail. Each rule begins with its name,
// followed by a colon. The bugs that are planted to check the tests (see labs/bugs) refer to the rules
// by these names.
var (
	ruleResume = explain.Rule(lang.Text{
		EN: "replication resumes: the leader continues after the reply's MatchIndex, progress never moves backward, and a reply for an older snapshot does not end probing; see the method replicated (task 2C.1; Raft Figure 2, Leaders 3)",
		ZH: "恢復複製：Leader從回應中MatchIndex的下一個條目接著發，進度不能倒退，舊快照的回應也不能結束probing；可以交給replicated處理（任務2C.1；Raft論文圖2，Leaders 3）",
	})
	ruleStamp = explain.Rule(lang.Text{
		EN: "a reply confirms the leader: pass every reply's whole Stamp to noteReply (task 2C.1; Raft §8)",
		ZH: "回應也能確認Leader的身分：每個回應中的Stamp都要原樣傳給noteReply（任務2C.1；Raft論文§8）",
	})
	ruleCompact = explain.Rule(lang.Text{
		EN: "compaction: the snapshot holds the state, and the index and term of the last entry that it replaces; later entries, including those that Take has handed out, and the state machine do not change; see s.log.compact (Raft §7, Figure 12; book §2.4)",
		ZH: "壓縮：快照中要有狀態機的內容，以及被壓縮的最後一個條目的索引和任期；後面的條目（包括Take已經交出的）和狀態機都不變；可以交給s.log.compact處理（Raft論文§7，圖12；書中§2.4）",
	})
	ruleApplied = explain.Rule(lang.Text{
		EN: "only applied entries: compacting up to an index above lastApplied is an error and changes nothing, even if that index is committed (task 2C.2; Raft §7)",
		ZH: "只壓縮已套用的條目：索引大於lastApplied時，即使條目已經提交，也要傳回錯誤，什麼也不改（任務2C.2；Raft論文§7）",
	})
	ruleErrorText = explain.Rule(lang.Text{
		EN: "text of the error: it must mention the index and lastApplied, worded as the task specifies (task 2C.2)",
		ZH: "錯誤的內容：按任務給出的格式，寫明要壓縮到的索引和lastApplied（任務2C.2）",
	})
	ruleAgain = explain.Rule(lang.Text{
		EN: "already compacted: compacting up to an index that the snapshot already covers is not an error, and changes nothing (task 2C.2)",
		ZH: "已經壓縮過：如果現有的快照已經包含這個索引，就傳回nil，什麼也不改（任務2C.2）",
	})
	ruleSend = explain.Rule(lang.Text{
		EN: "sending a snapshot: send the log's snapshot exactly once, using s.send and the current stamp (task 2C.2; Raft Figure 13)",
		ZH: "發送快照：用s.send發出日誌現有的快照，只發一次，Stamp填s.stamp()（任務2C.2；Raft論文圖13）",
	})
	ruleUnderWay = explain.Rule(lang.Text{
		EN: "snapshot in flight: nextIndex moves to just after the snapshot, but since the snapshot may be lost, probing is set, for this follower only, and its matchIndex and recorded Stamp do not change (task 2C.2)",
		ZH: "快照還在路上：nextIndex設為快照的索引加一；快照可能遺失，所以matchIndex和記下的Stamp都不能變，還要把probing設為true；其他Follower不受影響（任務2C.2）",
	})
	ruleInstall = explain.Rule(lang.Text{
		EN: "installing: a new snapshot replaces the whole log and counts as committed, unless the log has an entry with the same index and term (Raft Figure 13, receiver 7; book §2.4)",
		ZH: "安裝：如果快照的索引大於commitIndex，日誌中又沒有它的最後一個條目（索引和任期都要相同），就用快照代替整份日誌，並提交到快照的索引（Raft論文圖13，接收方規則7；書中§2.4）",
	})
	ruleState = explain.Rule(lang.Text{
		EN: "state machine: it receives the newest installed snapshot through s.out.Snapshot, and lastApplied advances only when it calls Applied (task 2C.3; Raft Figure 13, receiver 8)",
		ZH: "狀態機：透過s.out.Snapshot把最新安裝的快照交給它；不要修改lastApplied，上層程式套用完會呼叫Applied（任務2C.3；Raft論文圖13，接收方規則8）",
	})
	ruleTaken = explain.Rule(lang.Text{
		EN: "after the snapshot: saving and applying continue with the entry after the snapshot, even if the old log was longer; s.taken.entries and s.taken.applied must be the index just before that entry; the rest of s.taken does not change, and neither does anything that Take has handed out (task 2C.3)",
		ZH: "安裝之後：落盤和套用都要從快照的下一個條目繼續，所以s.taken.entries和s.taken.applied都要設為快照的索引，即使原來的日誌更長；s.taken的其他欄位，以及Take已經交出的條目和快照，都不能改（任務2C.3）",
	})
	ruleHeld = explain.Rule(lang.Text{
		EN: "matching log: if the log contains the snapshot's last entry, the log is kept and committed up to that entry (task 2C.3; Raft Figure 13, receiver 6)",
		ZH: "日誌與快照一致：如果日誌中有快照的最後一個條目，就保留日誌，只需提交到這個條目（任務2C.3；Raft論文圖13，接收方規則6）",
	})
	ruleLate = explain.Rule(lang.Text{
		EN: "late snapshot: a snapshot that ends at or below commitIndex changes neither the log nor the state machine (task 2C.3)",
		ZH: "遲到的快照：快照的索引不大於commitIndex時，日誌和狀態機都不變（任務2C.3）",
	})
	ruleReply = explain.Rule(lang.Text{
		EN: "one reply: every snapshot gets a reply, which is sent only after saving and carries the Stamp of the request (task 2C.3)",
		ZH: "回應一次：每個快照都要回應一次；回應要等落盤之後再發出，並原樣帶回請求的Stamp（任務2C.3）",
	})
	ruleMatch = explain.Rule(lang.Text{
		EN: "what is known to match: MatchIndex is the new commitIndex, because any later entries may be from another leader (task 2C.3; Raft §5.4.3)",
		ZH: "確認的範圍：MatchIndex填處理之後的commitIndex，因為再往後的條目可能是舊Leader留下的（任務2C.3；Raft論文§5.4.3）",
	})
	ruleAlive = explain.Rule(lang.Text{
		EN: "the leader is alive: call followLeader for every snapshot, even a late one (task 2C.3; Raft §7)",
		ZH: "Leader還活著：每收到一個快照都要呼叫followLeader，遲到的快照也不例外（任務2C.3；Raft論文§7）",
	})
)
