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
		EN: "replication resumes: the leader continues after the reply's MatchIndex, and matchIndex never decreases; see the method replicated (task 2C.1; Raft Figure 2, Leaders 3)",
		ZH: "恢復複製：Leader從回覆的MatchIndex之後繼續，而且matchIndex不會變小；見replicated（任務2C.1；Raft論文圖2，Leaders 3）",
	})
	ruleStamp = explain.Rule(lang.Text{
		EN: "a reply confirms the leader: pass the reply's Stamp to noteReply (task 2C.1; Raft §8)",
		ZH: "回覆能確認Leader的身分：要把回覆的Stamp交給noteReply（任務2C.1；Raft論文§8）",
	})
	ruleCompact = explain.Rule(lang.Text{
		EN: "compaction: the snapshot holds the state, and the index and term of the last entry that it replaces; later entries and the state machine do not change (Raft §7, Figure 12; book §2.4)",
		ZH: "壓縮：快照包含狀態，以及它取代的最後一個條目的索引和任期；之後的條目和狀態機都不變（Raft論文§7，圖12；書中§2.4）",
	})
	ruleApplied = explain.Rule(lang.Text{
		EN: "only applied entries: compacting up to an index above lastApplied is an error and changes nothing, even if that index is committed (task 2C.2; Raft §7)",
		ZH: "只壓縮已套用的條目：索引大於lastApplied時，即使已經提交，也要傳回錯誤，而且不做任何改變（任務2C.2；Raft論文§7）",
	})
	ruleErrorText = explain.Rule(lang.Text{
		EN: "text of the error: it must mention the index and lastApplied, worded as the task specifies (task 2C.2)",
		ZH: "錯誤的文字：依照任務指定的格式，寫出索引和lastApplied（任務2C.2）",
	})
	ruleAgain = explain.Rule(lang.Text{
		EN: "already compacted: compacting up to an index that the snapshot already covers is not an error, and changes nothing (task 2C.2)",
		ZH: "已經壓縮：快照已涵蓋的索引不算錯誤，也不改變任何東西（任務2C.2）",
	})
	ruleSend = explain.Rule(lang.Text{
		EN: "sending a snapshot: send the log's snapshot exactly once, using s.send and the current stamp (task 2C.2; Raft Figure 13)",
		ZH: "送出快照：用s.send把日誌的快照送出一次，並帶上目前的Stamp（任務2C.2；Raft論文圖13）",
	})
	ruleUnderWay = explain.Rule(lang.Text{
		EN: "snapshot in flight: nextIndex moves to just after the snapshot, but since the snapshot may be lost, probing is set and matchIndex does not change (task 2C.2)",
		ZH: "快照還在途中：nextIndex是快照的下一個索引；但快照可能遺失，所以要設定probing，matchIndex不變（任務2C.2）",
	})
	ruleInstall = explain.Rule(lang.Text{
		EN: "installing: a new snapshot replaces the whole log and counts as committed, unless the log has an entry with the same index and term (Raft Figure 13, receiver 7; book §2.4)",
		ZH: "安裝：日誌沒有索引和任期都相同的條目時，新的快照取代整份日誌，並視為已提交（Raft論文圖13，接收者7；書中§2.4）",
	})
	ruleState = explain.Rule(lang.Text{
		EN: "state machine: it receives the snapshot through s.out.Snapshot, and lastApplied advances only when it calls Applied (task 2C.3; Raft Figure 13, receiver 8)",
		ZH: "狀態機：它從s.out.Snapshot取得快照；等它呼叫Applied，lastApplied才增加（任務2C.3；Raft論文圖13，接收者8）",
	})
	ruleTaken = explain.Rule(lang.Text{
		EN: "after the snapshot: saving and applying continue with the entry after the snapshot, even if the old log was longer; s.taken.entries and s.taken.applied must be the index just before that entry (task 2C.3)",
		ZH: "快照之後：即使舊日誌比較長，寫入和套用也都從快照的下一個條目繼續；s.taken.entries和s.taken.applied是這個條目的前一個索引（任務2C.3）",
	})
	ruleHeld = explain.Rule(lang.Text{
		EN: "matching log: if the log contains the snapshot's last entry, the log is kept and committed up to that entry (task 2C.3; Raft Figure 13, receiver 6)",
		ZH: "日誌相符：日誌已有快照的最後一個條目時，保留日誌，並提交到這個條目（任務2C.3；Raft論文圖13，接收者6）",
	})
	ruleLate = explain.Rule(lang.Text{
		EN: "late snapshot: a snapshot that ends at or below commitIndex changes neither the log nor the state machine (task 2C.3)",
		ZH: "遲到的快照：快照的索引不超過commitIndex時，日誌和狀態機都不變（任務2C.3）",
	})
	ruleReply = explain.Rule(lang.Text{
		EN: "one reply: every snapshot gets a reply, which is sent only after saving and carries the Stamp of the request (task 2C.3)",
		ZH: "回覆一次：每個快照都要在寫入磁碟之後回覆，並帶回請求的Stamp（任務2C.3）",
	})
	ruleMatch = explain.Rule(lang.Text{
		EN: "what is known to match: MatchIndex is the new commitIndex, because any later entries may be from another leader (task 2C.3; Raft §5.4.3)",
		ZH: "確定一致的範圍：MatchIndex是處理後的commitIndex；之後的條目可能來自別的Leader（任務2C.3；Raft論文§5.4.3）",
	})
	ruleAlive = explain.Rule(lang.Text{
		EN: "the leader is alive: call followLeader for every snapshot, even a late one (task 2C.3; Raft §7)",
		ZH: "Leader還在運作：每個快照（包括遲到的）都要呼叫followLeader（任務2C.3；Raft論文§7）",
	})
)
