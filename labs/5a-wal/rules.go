package tornlog

import (
	"insideetcd/ch01-intro/support/lang"
	"insideetcd/labs/internal/explain"
)

// These are the rules that the lab's tests cite when they fail. Each rule begins with its name,
// followed by a colon. The bugs that are planted to check the tests (see labs/bugs) refer to the rules
// by these names.
var (
	rulePromise = explain.Rule(lang.Text{
		EN: "lost entries: an entry is committed or applied only after it has been synced, so a log that ends before such an index has lost entries; the error must wrap ErrLostEntries (ch05-wal-snap/wal/errors.go)",
		ZH: "遺失的條目：條目寫入磁碟之後才會提交或套用，所以日誌沒有到達這些索引，就是遺失了條目；錯誤要包裝ErrLostEntries（ch05-wal-snap/wal/errors.go）",
	})
	ruleReach = explain.Rule(lang.Text{
		EN: "complete log: a log is complete if it reaches both the commit index and the consistent index (ch05-wal-snap/wal/errors.go)",
		ZH: "完整的日誌：日誌到達提交索引和consistent index，就是完整的（ch05-wal-snap/wal/errors.go）",
	})
	ruleOrder = explain.Rule(lang.Text{
		EN: "in order: entries are read back in the order in which they were saved, with the same data; e.Data must be copied (book §5.1.3)",
		ZH: "依序讀回：條目的順序和資料都與儲存時相同；e.Data必須複製（書中§5.1.3）",
	})
	ruleReplace = explain.Rule(lang.Text{
		EN: "repeated index: an entry whose index has appeared before replaces the earlier entry and all that follow it (Raft §5.3)",
		ZH: "取代：同一個索引再次出現時，原有的條目和它之後的所有條目都被取代（Raft論文§5.3）",
	})
	ruleBehind = explain.Rule(lang.Text{
		EN: "after the snapshot: the first entry returned is the one right after the snapshot, which already covers the earlier ones (book §5.1.3)",
		ZH: "快照之後：從快照的下一個條目開始傳回，更早的已經包含在快照裡（書中§5.1.3）",
	})
	ruleGap = explain.Rule(lang.Text{
		EN: "gap: an entry that would leave a gap is refused with ErrSliceOutOfRange, because the missing entry had been acknowledged (book §5.1.3)",
		ZH: "缺口：條目不連續時以ErrSliceOutOfRange拒絕，因為缺少的條目已經確認過（書中§5.1.3）",
	})
	ruleCutOff = explain.Rule(lang.Text{
		EN: "T1: a record is torn if the file ends in the middle of it, or if it ends in zeros that continue to the end of the file; those zeros count as never written, which also applies to T3 (ch05-wal-snap/wal/tear.go)",
		ZH: "T1：檔案在記錄中途結束，或是從記錄中途到檔案結尾都是零，就是不完整的記錄；這些零算沒寫到，檢查T3時也要去掉（ch05-wal-snap/wal/tear.go）",
	})
	ruleSector = explain.Rule(lang.Text{
		EN: "T1: a record is torn if it contains a whole sector of zeros, with sectors counted from the start of the file, because sectors can reach the disk in any order (ch05-wal-snap/wal/tear.go)",
		ZH: "T1：記錄裡有整個磁區（從檔案開頭算起）都是零，就是不完整的記錄，因為磁區寫入的順序不固定（ch05-wal-snap/wal/tear.go）",
	})
	ruleAltered = explain.Rule(lang.Text{
		EN: "not T1: if no part of a record is missing, it is not torn, and nothing may be truncated (ch05-wal-snap/wal/tear.go)",
		ZH: "不符合T1：記錄沒有缺少任何部分，就不是寫到一半，不可以截掉（ch05-wal-snap/wal/tear.go）",
	})
	ruleFollows = explain.Rule(lang.Text{
		EN: "T2: a record that is followed by other data is not torn, because it may have been synced (ch05-wal-snap/wal/tear.go)",
		ZH: "T2：後面還有資料的記錄不算寫到一半，因為它可能已經同步過（ch05-wal-snap/wal/tear.go）",
	})
	ruleLength = explain.Rule(lang.Text{
		EN: "T3: a record is not torn if there is data after its length field, and that field is invalid or disagrees with the length inside the record (ch05-wal-snap/wal/tear.go)",
		ZH: "T3：長度欄位之後還有資料，而欄位無效或和記錄內部的長度不一致，就不是寫到一半（ch05-wal-snap/wal/tear.go）",
	})
	ruleKept = explain.Rule(lang.Text{
		EN: "durability: after a power failure, the log contains everything that Save had synced, and nothing that was never saved (book §5.1.4)",
		ZH: "保留：斷電之後，Save同步過的內容都還在，也不會多出沒有存過的內容（書中§5.1.4）",
	})
	ruleRefused = explain.Rule(lang.Text{
		EN: "corruption: damage that a crash cannot have caused is reported, and never truncated away (ch05-wal-snap/wal/tear.go)",
		ZH: "拒絕：不可能由當機造成的損壞要回報，不可以截掉（ch05-wal-snap/wal/tear.go）",
	})
)
