package keyindex

import (
	"insideetcd/ch01-intro/support/lang"
	"insideetcd/labs/internal/explain"
)

// These are the rules that the lab's tests cite when they fail. Each rule begins with its name,
// followed by a colon. The bugs that are planted to check the tests (see labs/bugs) refer to the rules
// by these names.
var (
	ruleGenerations = explain.Rule(lang.Text{
		EN: "a tombstone ends a generation: the next put starts a new one; the last generation may still be open, and no generation is empty (book §6.2.1, keyIndex)",
		ZH: "tombstone結束一個generation：下一次put開始新的generation，最後一個可以還沒結束；不會有空的generation（書中§6.2.1，keyIndex）",
	})
	ruleVersion = explain.Rule(lang.Text{
		EN: "version and create revision: a put belongs to the open generation, or if there is none, starts a new one at version 1 (book §6.2.1, generation)",
		ZH: "version和create_revision：put屬於還沒結束的generation；沒有的話，就從version 1開始新的一個（書中§6.2.1，generation）",
	})
	ruleOnce = explain.Rule(lang.Text{
		EN: "a key that was put once: it has no `past`, but it does have an open generation at version 1 (task 6A.2)",
		ZH: "只put過一次的鍵：沒有`past`，但有還沒結束的generation，version是1（任務6A.2）",
	})
	ruleCompacted = explain.Rule(lang.Text{
		EN: "compacted puts still count: `past.open` holds the version and create revision, even if `past.older` is empty (task 6A.2)",
		ZH: "已被壓縮的put仍然算數：即使`past.older`是空的，`past.open`仍記著version和create_revision（任務6A.2）",
	})
	ruleAbort = explain.Rule(lang.Text{
		EN: "an aborted put leaves no trace: the open generation is the same as before (book §6.2.1, storeTxnWrite)",
		ZH: "取消的put不留痕跡：還沒結束的generation保持原狀（書中§6.2.1，storeTxnWrite）",
	})
	ruleRead = explain.Rule(lang.Text{
		EN: "a read at r finds the newest change that is not above r: the key exists only if that change is a put (book §6.2.1, keyIndex)",
		ZH: "在revision r讀取：找出不超過r的最新變更；它是put才讀得到（書中§6.2.1，keyIndex）",
	})
	ruleKeep = explain.Rule(lang.Text{
		EN: "compaction at C keeps everything from C on, and what a read at C finds: everything else is removed (book §6.2.1, compaction)",
		ZH: "在revision C壓縮：保留從C開始的所有變更，以及在C讀得到的記錄，其餘都不保留（書中§6.2.1，壓縮）",
	})
	ruleEvent = explain.Rule(lang.Text{
		EN: "compaction at C keeps everything from C on: a deletion at revision C is one of that revision's events (regression S7; book §6.2.1, compaction)",
		ZH: "在revision C壓縮，保留從C開始的所有變更：發生在C的刪除也是C的事件（regression S7；書中§6.2.1，壓縮）",
	})
	ruleSame = explain.Rule(lang.Text{
		EN: "one transaction may delete and put the same key: what matters is each individual change, not the transaction as a whole (regression S9; book §6.2.1, compaction)",
		ZH: "一個交易可以先刪除再put同一個鍵：判斷的單位是個別的變更，不是交易（regression S9；書中§6.2.1，壓縮）",
	})
)
