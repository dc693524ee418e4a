package keyindex

import (
	"insideetcd/ch01-intro/lang"
	"insideetcd/labs/explain"
)

// The rules that the failures of this lab cite, with their sources.
var (
	ruleGenerations = explain.Rule(lang.Text{
		EN: "a tombstone ends a generation: the next put begins another, and the last one may be open (book §6.2.1, keyIndex)",
		ZH: "tombstone結束一個generation：下一次put開始新的generation，最後一個可以還沒結束（書中§6.2.1，keyIndex）",
	})
	ruleVersion = explain.Rule(lang.Text{
		EN: "version and create revision: a put belongs to the open generation, or begins one with version 1 (book §6.2.1, generation)",
		ZH: "version和create_revision：put屬於還沒結束的generation；沒有的話，就從version 1開始新的一個（書中§6.2.1，generation）",
	})
	ruleAbort = explain.Rule(lang.Text{
		EN: "an aborted put was never there: the open generation is as before (book §6.2.1, storeTxnWrite)",
		ZH: "取消的put不留痕跡：還沒結束的generation保持原狀（書中§6.2.1，storeTxnWrite）",
	})
	ruleRead = explain.Rule(lang.Text{
		EN: "a read at r finds the newest change that is not above r, if it is a put (book §6.2.1, keyIndex)",
		ZH: "在revision r讀取：找出不超過r的最新變更；它是put才讀得到（書中§6.2.1，keyIndex）",
	})
	ruleKeep = explain.Rule(lang.Text{
		EN: "compaction at C keeps everything from C on, and what a read at C finds (book §6.2.1, compaction)",
		ZH: "在revision C壓縮：保留從C開始的所有變更，以及在C讀得到的記錄（書中§6.2.1，壓縮）",
	})
	ruleEvent = explain.Rule(lang.Text{
		EN: "compaction at C keeps everything from C on: a deletion at C is an event of C (regression S7; book §6.2.1, compaction)",
		ZH: "在revision C壓縮，保留從C開始的所有變更：發生在C的刪除也是C的事件（regression S7；書中§6.2.1，壓縮）",
	})
	ruleSame = explain.Rule(lang.Text{
		EN: "one transaction may delete and put the same key: single changes count, not transactions (regression S9; book §6.2.1, compaction)",
		ZH: "一個交易可以先刪除再put同一個鍵：判斷的單位是個別的變更，不是交易（regression S9；書中§6.2.1，壓縮）",
	})
	ruleBusy = explain.Rule(lang.Text{
		EN: "busy keys: they are compacted like all others; with an assignment, a key whose version is at least `busy` also keeps its changes from C minus `window` on (task 6.2.v)",
		ZH: "經常修改的鍵：和其他鍵一樣壓縮；有作業檔時，version至少是 `busy` 的鍵，還要保留從C減 `window` 開始的變更（任務6.2.v）",
	})
)
