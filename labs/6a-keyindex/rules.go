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
		ZH: "墓碑結束一個generation：之後的put屬於新的generation；最後一個generation可以沒有墓碑，但任何一個都不能為空（書中§6.2.1，keyIndex）",
	})
	ruleVersion = explain.Rule(lang.Text{
		EN: "version and create revision: a put belongs to the open generation, or if there is none, starts a new one at version 1 (book §6.2.1, generation)",
		ZH: "version和create_revision：鍵存在時，put把version加1，create_revision不變；鍵不存在時，put開始一個新的generation，version從1算起（書中§6.2.1，generation）",
	})
	ruleCompacted = explain.Rule(lang.Text{
		EN: "compacted puts still count: `ver` and `created` include the puts that are no longer in `revs` (task 6A.1)",
		ZH: "被壓縮清除的put也要算在內：它們雖然不在`revs`中了，`ver`和`created`卻不受影響（任務6A.1）",
	})
	ruleAbort = explain.Rule(lang.Text{
		EN: "an aborted put leaves no trace: the open generation is the same as before (book §6.2.1, storeTxnWrite)",
		ZH: "中止的put不算數：交易中止後，version和create_revision都要和原來一樣（書中§6.2.1，storeTxnWrite）",
	})
	ruleRead = explain.Rule(lang.Text{
		EN: "a read at r finds the newest change that is not above r: the key exists only if that change is a put (book §6.2.1, keyIndex)",
		ZH: "在revision r讀取：在main revision不超過r的變更中找出最新的一個；它是put，鍵才存在（書中§6.2.1，keyIndex）",
	})
	ruleKeep = explain.Rule(lang.Text{
		EN: "compaction at C keeps everything from C on, and what a read at C finds: everything else is removed (task 6A.2)",
		ZH: "壓縮到revision C：C及之後的變更全部保留；更早的變更，只保留在C讀取時會讀到的那次put（任務6A.2）",
	})
	ruleEvent = explain.Rule(lang.Text{
		EN: "compaction at C keeps everything from C on: a deletion at revision C is one of that revision's events (regression S7; task 6A.2)",
		ZH: "位於C的墓碑要保留：壓縮到revision C之後，從C開始的watch仍然要收到這個刪除事件（final/test/REGRESSIONS.md中的S7；任務6A.2）",
	})
	ruleSame = explain.Rule(lang.Text{
		EN: "one transaction may delete and put the same key: what matters is each individual change, not the transaction as a whole; a read finds the last one, and a compaction at C keeps all those at C (regression S9; task 6A.2)",
		ZH: "一個交易可以先刪除一個鍵，再put它：這些變更的main revision相同，但要逐個判斷；讀取以最後一個為準，壓縮到C時，位於C的變更全部保留（final/test/REGRESSIONS.md中的S9；任務6A.2）",
	})
)
