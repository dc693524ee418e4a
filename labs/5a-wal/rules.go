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
		ZH: "遺失的條目：條目落盤之後才會提交或套用，所以提交索引或consistent index超出日誌末尾，就說明條目丟了；這時要傳回包裝了ErrLostEntries的錯誤（ch05-wal-snap/wal/errors.go）",
	})
	ruleReach = explain.Rule(lang.Text{
		EN: "complete log: a log is complete if it reaches both the commit index and the consistent index (ch05-wal-snap/wal/errors.go)",
		ZH: "完整的日誌：提交索引和consistent index都不大於最後一個條目的索引時，傳回nil（ch05-wal-snap/wal/errors.go）",
	})
	ruleOrder = explain.Rule(lang.Text{
		EN: "in order: entries are read back in the order in which they were saved, with the same type and data; e.Data must be copied (book §5.1.3)",
		ZH: "按順序讀回：條目的順序、Type和資料都要與寫入時一樣；e.Data之後會被覆蓋，必須複製（書中§5.1.3）",
	})
	ruleReplace = explain.Rule(lang.Text{
		EN: "repeated index: an entry whose index has appeared before replaces the earlier entry and all that follow it (Raft §5.3)",
		ZH: "索引重複：同一個索引再次出現時，先丟掉舊條目和它後面的所有條目，再追加新條目（Raft論文§5.3）",
	})
	ruleBehind = explain.Rule(lang.Text{
		EN: "after the snapshot: the first entry returned is the one right after the snapshot, which already covers the earlier ones (book §5.1.3)",
		ZH: "從快照之後開始：傳回的第一個條目要緊接著快照，更早的條目已經包含在快照中（書中§5.1.3）",
	})
	ruleGap = explain.Rule(lang.Text{
		EN: "gap: an entry that would leave a gap is refused with ErrSliceOutOfRange, because the missing entry had been acknowledged (book §5.1.3)",
		ZH: "條目不連續：中間缺了條目時，要傳回包裝了ErrSliceOutOfRange的錯誤，因為缺的條目是確認過的（書中§5.1.3）",
	})
	ruleCutOff = explain.Rule(lang.Text{
		EN: "T1: a record is torn if the file ends in the middle of it, or if it ends in zeros that continue to the end of the file; those zeros count as never written, which also applies to T3 (ch05-wal-snap/wal/tear.go)",
		ZH: "T1：記錄還沒結束檔案就結束了，或者從記錄中間到檔案末尾全是零，都算沒寫完；末尾的零當作沒寫過，檢查T3之前也要先去掉（ch05-wal-snap/wal/tear.go）",
	})
	ruleSector = explain.Rule(lang.Text{
		EN: "T1: a record is torn if it contains a whole sector of zeros, whatever follows, because sectors can reach the disk in any order; sectors are counted from the start of the file (ch05-wal-snap/wal/tear.go)",
		ZH: "T1：磁碟不一定按順序寫磁區，所以只要記錄中有一個磁區全是零，不管後面還有什麼，都算沒寫完；磁區的邊界從檔案開頭算起（ch05-wal-snap/wal/tear.go）",
	})
	ruleAltered = explain.Rule(lang.Text{
		EN: "not T1: if no part of a record is missing, it is not torn, and nothing may be truncated (ch05-wal-snap/wal/tear.go)",
		ZH: "不滿足T1：記錄雖然壞了，卻沒有缺少任何部分，就不算沒寫完，不能截掉（ch05-wal-snap/wal/tear.go）",
	})
	ruleFollows = explain.Rule(lang.Text{
		EN: "T2: a record that is followed by other data is not torn unless a sector before that data is missing, because it may have been synced (ch05-wal-snap/wal/tear.go)",
		ZH: "T2：壞記錄後面還有別的內容，在這些內容之前又沒有缺少磁區，說明它可能已經落盤，不能當作沒寫完（ch05-wal-snap/wal/tear.go）",
	})
	ruleLength = explain.Rule(lang.Text{
		EN: "T3: a record is not torn if there is data after its length field, and that field is invalid or disagrees with the length inside the record; a head that cannot be parsed disagrees with nothing (ch05-wal-snap/wal/tear.go)",
		ZH: "T3：長度欄位之後已經寫了內容時，這個欄位必須合法，而且和記錄頭算出的長度一致，否則不能當作沒寫完；記錄頭無法解析時，不用比較長度（ch05-wal-snap/wal/tear.go）",
	})
	ruleKept = explain.Rule(lang.Text{
		EN: "durability: after a power failure, the log contains everything that Save had synced, and nothing that was never saved (book §5.1.4)",
		ZH: "持久性：斷電之後，Save已經落盤的內容都要在，也不能多出沒有存過的內容（書中§5.1.4）",
	})
	ruleRefused = explain.Rule(lang.Text{
		EN: "corruption: damage that a crash cannot have caused is reported, and never truncated away (ch05-wal-snap/wal/tear.go)",
		ZH: "損壞：當機不可能造成的損壞必須報錯，不能截掉（ch05-wal-snap/wal/tear.go）",
	})
)
