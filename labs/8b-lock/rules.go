package lock

import (
	"insideetcd/ch01-intro/support/lang"
	"insideetcd/labs/internal/explain"
)

// These are the rules that the lab's tests cite when they fail. Each rule begins with its name,
// followed by a colon. The bugs that are planted to check the tests (see labs/bugs) refer to the rules
// by these names.
var (
	ruleFence = explain.Rule(lang.Text{
		EN: "fencing: the condition is true for exactly as long as the key that was created at the token's revision exists (task 8B.1)",
		ZH: "fencing：在token那個revision創建的鍵還在，條件就成立，否則不成立（任務8B.1）",
	})
	ruleNoToken = explain.Rule(lang.Text{
		EN: "no token: if the lock is not held, the condition must never be true, even though a missing key has a create revision of 0 (task 8B.1; P5)",
		ZH: "沒有token：沒有持有鎖時，條件永遠不成立，即使不存在的鍵的create revision是0（任務8B.1；P5）",
	})
	ruleRelease = explain.Rule(lang.Text{
		EN: "release your own key: delete only the key that was created at the token's revision, and then clear the token (task 8B.2)",
		ZH: "釋放自己的鍵：只刪除在token那個revision創建的鍵，然後清除token（任務8B.2）",
	})
	ruleNotHeld = explain.Rule(lang.Text{
		EN: "nothing to release: if its key is gone, Unlock succeeds and clears the token; if there is no token, it returns ErrLockReleased without sending a request (task 8B.2)",
		ZH: "沒有鎖可釋放：鍵不在時，Unlock成功並清除token；沒有token時傳回ErrLockReleased，不送出請求（任務8B.2）",
	})
	ruleFailedUnlock = explain.Rule(lang.Text{
		EN: "failed release: Session.remove takes care of lost responses and canceled contexts; if it fails, return its error and keep the token (task 8B.2)",
		ZH: "釋放失敗：回覆遺失和context結束都交給Session.remove處理；它的錯誤要傳回，token則保留（任務8B.2）",
	})
	ruleFree = explain.Rule(lang.Text{
		EN: "only a free lock: a single transaction puts the key if the whole queue is empty, and the revision of that transaction is the token (task 8B.3)",
		ZH: "只取得沒人持有的鎖：整個佇列是空的，才在同一個交易裡寫入鍵，交易的revision就是token（任務8B.3）",
	})
	ruleLease = explain.Rule(lang.Text{
		EN: "key with a lease: the key is attached to the session's lease, so that it is deleted when the lease ends (task 8B.3)",
		ZH: "鍵要帶租約：session的租約結束，鍵就跟著刪除（任務8B.3）",
	})
	ruleOldest = explain.Rule(lang.Text{
		EN: "the oldest key owns the lock: read it in the same transaction, and use its create revision as the token (task 8B.3; P1)",
		ZH: "最早的鍵持有鎖：在同一個交易裡讀出它，它創建時的revision就是token（任務8B.3；P1）",
	})
	ruleHeader = explain.Rule(lang.Text{
		EN: "keep the header: the owner stores the header of the response that gave it the lock (tasks 8B.3 and 8B.4)",
		ZH: "保留header：持有者要記下取得鎖的那個回覆的header（任務8B.3、8B.4）",
	})
	ruleWithdraw = explain.Rule(lang.Text{
		EN: "leave no key: a failed transaction may have been executed, so withdraw the key and return the reason (task 8B.3; P3)",
		ZH: "不留下鍵：失敗的交易可能已經執行，所以要撤回鍵，再傳回原因（任務8B.3；P3）",
	})
	ruleBefore = explain.Rule(lang.Text{
		EN: "before the transaction: if the context is done, return its error; if the key is still being removed, wait for that to finish (task 8B.3)",
		ZH: "送出交易之前：context已結束就傳回它的錯誤；鍵還在刪除中，就先等它完成（任務8B.3）",
	})
	ruleCanceled = explain.Rule(lang.Text{
		EN: "end with the context: pass the caller's context to the transaction (task 8B.3)",
		ZH: "隨context結束：交易要使用呼叫者的context（任務8B.3）",
	})
	ruleWatch = explain.Rule(lang.Text{
		EN: "wait for the deletion: `watch` already starts after the revision that you give it; ignore puts, and return its result (task 8B.4)",
		ZH: "等待刪除：`watch`自己就會從傳入的revision之後開始；忽略put，並傳回它的結果（任務8B.4）",
	})
	ruleOneRead = explain.Rule(lang.Text{
		EN: "one waiter reads once: a deletion wakes only the waiter right behind that key, and that waiter sends a single request (task 8B.4; P4)",
		ZH: "一個等待者讀一次：刪除會喚醒緊接在那個鍵之後的等待者，它只送出一個請求（任務8B.4；P4）",
	})
	ruleAhead = explain.Rule(lang.Text{
		EN: "the key ahead: it is the newest key that is older than yours; if there is none, you own the lock, and your key's create revision is the token (task 8B.4; P1)",
		ZH: "前面的鍵：比自己早的鍵當中最新的一個；沒有的話就取得鎖，token是自己的鍵創建時的revision（任務8B.4；P1）",
	})
	ruleOwnKey = explain.Rule(lang.Text{
		EN: "check your own key: if it is not the one that was created at rev, you have lost your place in the queue, so return an empty view (task 8B.4; P1, P2)",
		ZH: "檢查自己的鍵：如果它不是在rev創建的那一個，就失去了位置，要傳回空的view（任務8B.4；P1、P2）",
	})
	ruleFailedRead = explain.Rule(lang.Text{
		EN: "failed read: return the error together with a view that contains rev, so that a newer key is not removed by mistake (task 8B.4)",
		ZH: "讀取失敗：傳回錯誤時，view仍要帶著rev，才不會移除較新的鍵（任務8B.4）",
	})
	ruleQueue = explain.Rule(lang.Text{
		EN: "one owner: the oldest key owns the lock, its create revision is the token, and all other keys belong to calls that are still waiting (P1, P3)",
		ZH: "只有一個持有者：最早的鍵持有鎖，它創建時的revision是token，其他的鍵都屬於等待中的呼叫（P1、P3）",
	})
)
