package leases

import (
	"insideetcd/ch01-intro/support/lang"
	"insideetcd/labs/internal/explain"
)

// These are the rules that the lab's tests cite when they fail. Each rule begins with its name,
// followed by a colon. The bugs that are planted to check the tests (see labs/bugs) refer to the rules
// by these names.
var (
	ruleLife = explain.Rule(lang.Text{
		EN: "life after a promotion: it is the checkpoint if checkpoints are enabled and there is one, and otherwise the full TTL; convert it with `seconds`, do not change the lease, and leave it to the caller to add extend (task 6C.1; book §6.2.3)",
		ZH: "更換Leader後的存活時間：checkpoint功能已啟用，租約也有checkpoint，就用它記下的秒數，否則用完整的TTL；用`seconds`換算，不要自己加extend，也不要修改租約（任務6C.1；書中§6.2.3）",
	})
	ruleExpired = explain.Rule(lang.Text{
		EN: "due leases: a lease is due from `l.offer.at` onward, never earlier; each call offers one snapshot of each due lease, in queue order, and later calls do not change that result (task 6C.2; book §6.2.3)",
		ZH: "上報過期的租約：按佇列的順序，傳回`l.offer.at`不晚於now的租約的副本；一次呼叫中，每個租約只傳回一次；之後的呼叫不能改動已經傳回的結果（任務6C.2；書中§6.2.3）",
	})
	ruleRetry = explain.Rule(lang.Text{
		EN: "repeated offers: a lease stays expired and unchanged after it is offered, and is due again `retryInterval` after each offer (task 6C.2; book §6.2.3)",
		ZH: "重複上報：租約上報之後仍然是過期的，到期時間和checkpoint都不變；每次上報之後，過了`retryInterval`要再上報一次（任務6C.2；書中§6.2.3）",
	})
	ruleLimit = explain.Rule(lang.Text{
		EN: "the limit: one call offers at most `limit` leases, and the rest remain due (task 6C.2; book §6.2.3)",
		ZH: "數量上限：一次最多傳回`limit`個租約，其餘的留到下一次（任務6C.2；書中§6.2.3）",
	})
	ruleTogether = explain.Rule(lang.Text{
		EN: "one transaction: the transaction holds the backend's lock, and before it ends it deletes the keys (in ascending order), the record and the lease, for which it calls `s.forget` (task 6C.3; book §6.2.3)",
		ZH: "同一個交易：在End之前，按從小到大的順序逐個刪除鍵，再刪除租約的記錄，並用`s.forget`刪除記憶體中的租約；交易已經持有backend的鎖，不要再加鎖（任務6C.3；書中§6.2.3）",
	})
	ruleKeys = explain.Rule(lang.Text{
		EN: "the current keys: read them only after the transaction has begun, by which time the lease may be gone (task 6C.3; book §6.2.3)",
		ZH: "讀取鍵的時機：交易開始之後才讀取租約的鍵；如果這時租約已經沒了，就傳回ErrLeaseNotFound（任務6C.3；書中§6.2.3）",
	})
	ruleAbort = explain.Rule(lang.Text{
		EN: "a failed revocation: the transaction is aborted, and neither the lease nor its record changes (task 6C.3; book §6.2.3)",
		ZH: "撤銷失敗：用Abort回滾交易，租約和它的記錄都要保持原樣（任務6C.3；書中§6.2.3）",
	})
	ruleOnce = explain.Rule(lang.Text{
		EN: "revoked once: revoking an unknown lease is an error, and does not need a transaction (task 6C.3; book §6.2.3)",
		ZH: "只撤銷一次：租約不存在就傳回ErrLeaseNotFound，不要開始交易（任務6C.3；書中§6.2.3）",
	})
	ruleRenew = explain.Rule(lang.Text{
		EN: "a renewal: it returns the TTL, and calls `c.start`, which updates both queues and makes the lease expire one TTL from now, but never earlier than it would have (task 6C.4; book §6.2.3)",
		ZH: "續約：用`c.start`把到期時間改成now加上TTL，然後傳回TTL；這個方法不會讓到期時間提前，還會重新安排上報和checkpoint（任務6C.4；書中§6.2.3）",
	})
	ruleRefuse = explain.Rule(lang.Text{
		EN: "refused renewals: check in this order whether the lessor is not primary, and whether the lease is unknown, expired or checkpointed; `cleared` skips only the last check, and a refusal changes nothing (task 6C.4; book §6.2.3)",
		ZH: "拒絕續約：依次檢查四種情況，即不是primary、租約不存在、已經過期、還有checkpoint；cleared為true時只跳過最後一種；拒絕時不修改任何狀態（任務6C.4；書中§6.2.3）",
	})
	ruleClear = explain.Rule(lang.Text{
		EN: "clearing a checkpoint: if checkpoints are enabled, one that has been applied or sent must be cleared before a renewal, exactly once and only through the log; the renewal resets `l.checkpointSent` (task 6C.4; book §6.2.3)",
		ZH: "清除checkpoint：功能啟用時，只要有已套用或已發出的checkpoint，就傳回errCheckpointed，除非cleared為true；續約成功要重置`l.checkpointSent`，但不能修改`l.remaining`（任務6C.4；書中§6.2.3）",
	})
	ruleConfirm = explain.Rule(lang.Text{
		EN: "confirmed leadership: a primary that has a Leadership may renew only before `s.confirmedUntil`; other lessors need no confirmation (task 6C.4; book §6.2.3)",
		ZH: "確認Leader身分：primary的`s.leadership`不是nil時，只有now早於`s.confirmedUntil`才能直接續約；其他lessor不需要確認（任務6C.4；書中§6.2.3）",
	})
	ruleMinimum = explain.Rule(lang.Text{
		EN: "the TTL is a minimum: a lease lives at least that long after a grant or a renewal, even if the leader changes (invariants of the lab; book §6.2.3)",
		ZH: "TTL是下限：從創建或續約時算起，租約至少要過一個TTL才到期，即使中途換了Leader（本實驗的不變量；書中§6.2.3）",
	})
)
