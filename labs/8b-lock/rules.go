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
		ZH: "fencing：自己的鍵存在，而且create_revision等於token時，條件成立；否則不成立（任務8B.1）",
	})
	ruleNoToken = explain.Rule(lang.Text{
		EN: "no token: if the lock is not held, the condition must never be true, even though a missing key has a create revision of 0 (task 8B.1; P5)",
		ZH: "沒有token：沒有持有鎖時，條件一定不能成立；注意，鍵不存在時，create_revision按0算（任務8B.1；P5）",
	})
	ruleRelease = explain.Rule(lang.Text{
		EN: "release your own key: delete only the key that was created at the token's revision, and then clear the token (task 8B.2)",
		ZH: "只刪自己的鍵：鍵的create_revision等於token才刪除，之後把token清零（任務8B.2）",
	})
	ruleReleaseHeader = explain.Rule(lang.Text{
		EN: "results of release: it returns both the header and the error from Session.remove; Election.Resign calls it, and keeps that header (task 8B.2)",
		ZH: "release的傳回值：Session.remove得到的header和錯誤都要傳回；Election.Resign會呼叫release，並保存這個header（任務8B.2）",
	})
	ruleNotHeld = explain.Rule(lang.Text{
		EN: "nothing to release: if its key is gone, Unlock succeeds and clears the token; if there is no token, it returns ErrLockReleased without sending a request (task 8B.2)",
		ZH: "沒有鎖可以釋放：鍵已經不在時，Unlock照樣成功，並把token清零；沒有token時，不發請求，直接傳回ErrLockReleased（任務8B.2）",
	})
	ruleFailedUnlock = explain.Rule(lang.Text{
		EN: "failed release: Session.remove takes care of lost responses and canceled contexts; if it fails, return its error and keep the token (task 8B.2)",
		ZH: "解鎖失敗：回應丟失和context結束這兩種情況，都交給Session.remove處理；如果它出錯，就傳回這個錯誤，並保留token（任務8B.2）",
	})
	ruleFree = explain.Rule(lang.Text{
		EN: "only a free lock: if the whole queue is empty, a single transaction puts the key with an empty value; the call then succeeds, and the revision of that transaction is the token (task 8B.3)",
		ZH: "只拿空閒的鎖：在同一個交易裡確認佇列為空並創建鍵，鍵的值為空；鍵創建了就算成功，這個交易的revision就是token（任務8B.3）",
	})
	ruleLease = explain.Rule(lang.Text{
		EN: "key with a lease: the key is attached to the session's lease, so that it is deleted when the lease ends (task 8B.3)",
		ZH: "鍵要綁定租約：這樣session的租約一結束，鍵就會自動刪除（任務8B.3）",
	})
	ruleOldest = explain.Rule(lang.Text{
		EN: "the oldest key owns the lock: read it in the same transaction, and use its create revision as the token if it is p.key; otherwise change nothing (task 8B.3; P1)",
		ZH: "最早創建的鍵持有鎖：在同一個交易裡讀出這個鍵；如果是自己的，token就取它的create_revision，否則什麼也不改（任務8B.3；P1）",
	})
	ruleOldToken = explain.Rule(lang.Text{
		EN: "an old token proves nothing: only the transaction tells who owns the lock; success replaces the token, and ErrLocked changes nothing (task 8B.3; P1)",
		ZH: "舊token不能證明持有鎖：鎖是誰的，只能看交易的結果；成功時要更新token，傳回ErrLocked時什麼也不改（任務8B.3；P1）",
	})
	ruleHeader = explain.Rule(lang.Text{
		EN: "keep the header: the owner stores the header of the response that gave it the lock (tasks 8B.3 and 8B.4)",
		ZH: "記下header：拿到鎖時，要保存這次回應的header（任務8B.3、8B.4）",
	})
	ruleWithdraw = explain.Rule(lang.Text{
		EN: "leave no key: a failed transaction may have been executed, so whatever the error, call p.withdraw and return that error; an owner keeps its key and its token (task 8B.3; P3)",
		ZH: "不留下鍵：出錯的交易可能已經執行，所以不管是什麼錯誤，都要先呼叫p.withdraw，再傳回這個錯誤；持有者原有的鍵和token不受影響（任務8B.3；P3）",
	})
	ruleBefore = explain.Rule(lang.Text{
		EN: "before the transaction: if the context is done, return its error; if the key is still being removed, wait for that to finish (task 8B.3)",
		ZH: "發交易之前：如果context已經結束，就傳回它的錯誤；如果後台還在刪除自己的鍵，就先等它刪完（任務8B.3）",
	})
	ruleCanceled = explain.Rule(lang.Text{
		EN: "end with the context: pass the caller's context to the transaction (task 8B.3)",
		ZH: "可以中途取消：交易要使用呼叫方傳入的context（任務8B.3）",
	})
	ruleWatch = explain.Rule(lang.Text{
		EN: "wait for the deletion: `watch` already starts after the revision that you give it, and every deletion from then on counts; ignore puts and other keys, and return its result (task 8B.4)",
		ZH: "等待刪除：`watch`本來就從傳入的revision之後開始，不用再加一，此後的刪除都算數；要忽略put和別的鍵，並原樣傳回`watch`的結果（任務8B.4）",
	})
	ruleOneRead = explain.Rule(lang.Text{
		EN: "one waiter reads once: a deletion wakes only the waiter right behind that key, and that waiter sends a single request (task 8B.4; P4)",
		ZH: "只喚醒一個，只讀一次：一個鍵被刪除，只有緊排在它後面的等待者醒來，而且只發一個請求（任務8B.4；P4）",
	})
	ruleAhead = explain.Rule(lang.Text{
		EN: "the key ahead: it is the newest key that is older than yours; if there is none, you own the lock, and your key's create revision is the token (task 8B.4; P1)",
		ZH: "前面的鍵：在比自己早創建的鍵中取最晚的那個；一個也沒有就拿到鎖，token是自己的鍵的create_revision（任務8B.4；P1）",
	})
	ruleOwnKey = explain.Rule(lang.Text{
		EN: "check your own key: if it is not the one that was created at rev, you have lost your place in the queue, so return an empty view (task 8B.4; P1, P2)",
		ZH: "檢查自己的鍵：如果鍵已經不在，或者create_revision不等於rev，原來排的位置就作廢了，要傳回空的view（任務8B.4；P1、P2）",
	})
	ruleFailedRead = explain.Rule(lang.Text{
		EN: "failed read: do not retry, but return the error together with a view that contains rev, so that a newer key is not removed by mistake (task 8B.4)",
		ZH: "讀佇列失敗：不重試，直接傳回錯誤；view仍要帶上rev，以免呼叫方誤刪後來創建的同名鍵（任務8B.4）",
	})
	ruleQueue = explain.Rule(lang.Text{
		EN: "one owner: the oldest key owns the lock, its create revision is the token, and all other keys belong to calls that are still waiting (P1, P3)",
		ZH: "只有一個持有者：最早創建的鍵持有鎖，token是它的create_revision；其餘的鍵都必須屬於仍在等待的session（P1、P3）",
	})
)
