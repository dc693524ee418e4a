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
		EN: "life after a promotion: it is the checkpoint if checkpoints are enabled and there is one, and otherwise the full TTL; convert it with `seconds`, and leave it to the caller to add extend (task 6C.1; book §6.2.3)",
		ZH: "成為primary之後的存活時間：checkpoint已開啟而且存在時就用它，否則用完整的TTL；以`seconds`換算，extend由呼叫者加上（任務6C.1；書中§6.2.3）",
	})
	ruleExpired = explain.Rule(lang.Text{
		EN: "due leases: a lease is due from `l.offer.at` onward, never earlier; each call offers one snapshot of each due lease, in queue order (task 6C.2; book §6.2.3)",
		ZH: "該交出的租約：從`l.offer.at`那一刻起，依佇列的順序交出副本，每次呼叫只交一次，絕不提早（任務6C.2；書中§6.2.3）",
	})
	ruleRetry = explain.Rule(lang.Text{
		EN: "repeated offers: a lease stays expired after it is offered, and is due again `retryInterval` later (task 6C.2; book §6.2.3)",
		ZH: "重複交出：交出的租約維持到期狀態，從這次交出起經過`retryInterval`，就再交一次（任務6C.2；書中§6.2.3）",
	})
	ruleLimit = explain.Rule(lang.Text{
		EN: "the limit: one call offers at most `limit` leases, and the rest remain due (task 6C.2; book §6.2.3)",
		ZH: "數量上限：每次呼叫最多交出`limit`個租約，其餘的留給下一次（任務6C.2；書中§6.2.3）",
	})
	ruleTogether = explain.Rule(lang.Text{
		EN: "one transaction: the transaction holds the backend's lock, and before it ends it deletes the keys (in ascending order), the record and the lease (task 6C.3; book §6.2.3)",
		ZH: "同一筆交易：交易持有backend的鎖，在結束之前由小到大刪除各個鍵，並刪除記錄和租約（任務6C.3；書中§6.2.3）",
	})
	ruleKeys = explain.Rule(lang.Text{
		EN: "the current keys: read them only after the transaction has begun, by which time the lease may be gone (task 6C.3; book §6.2.3)",
		ZH: "最新的鍵：交易開始之後才讀取；這時租約可能已經不存在（任務6C.3；書中§6.2.3）",
	})
	ruleAbort = explain.Rule(lang.Text{
		EN: "a failed revocation: the transaction is aborted, and neither the lease nor its record changes (task 6C.3; book §6.2.3)",
		ZH: "撤銷失敗：交易會取消，租約和它的記錄都保持原狀（任務6C.3；書中§6.2.3）",
	})
	ruleOnce = explain.Rule(lang.Text{
		EN: "revoked once: revoking an unknown lease is an error, and does not need a transaction (task 6C.3; book §6.2.3)",
		ZH: "只撤銷一次：租約不存在就傳回錯誤，不必開始交易（任務6C.3；書中§6.2.3）",
	})
	ruleRenew = explain.Rule(lang.Text{
		EN: "a renewal: it returns the TTL, and calls `c.start`, which updates both queues and makes the lease expire one TTL from now, but never earlier than it would have (task 6C.4; book §6.2.3)",
		ZH: "續約：傳回TTL，並用`c.start`把到期時間設為現在加上TTL，但不會比原來早；兩個佇列也會隨之更新（任務6C.4；書中§6.2.3）",
	})
	ruleRefuse = explain.Rule(lang.Text{
		EN: "refused renewals: check in this order whether the lessor is not primary, and whether the lease is unknown, expired or checkpointed; a refusal changes nothing (task 6C.4; book §6.2.3)",
		ZH: "拒絕續約：依序檢查不是primary、租約不存在、已經到期、還有checkpoint；拒絕時不改變任何狀態（任務6C.4；書中§6.2.3）",
	})
	ruleClear = explain.Rule(lang.Text{
		EN: "clearing a checkpoint: a checkpoint that has been applied or sent must be cleared before a renewal, exactly once and only through the log; the renewal resets `l.checkpointSent` (task 6C.4; book §6.2.3)",
		ZH: "清除checkpoint：已套用或已送出的checkpoint，要在續約之前透過日誌清除一次；續約會重設`l.checkpointSent`（任務6C.4；書中§6.2.3）",
	})
	ruleConfirm = explain.Rule(lang.Text{
		EN: "confirmed leadership: a primary that has a Leadership may renew only before `s.confirmedUntil`; other lessors need no confirmation (task 6C.4; book §6.2.3)",
		ZH: "確認Leader身分：設有Leadership的primary只能在`s.confirmedUntil`之前續約；其他lessor不需要確認（任務6C.4；書中§6.2.3）",
	})
	ruleMinimum = explain.Rule(lang.Text{
		EN: "the TTL is a minimum: a lease lives at least that long after a grant or a renewal, even if the leader changes (invariants of the lab; book §6.2.3)",
		ZH: "TTL是下限：授予或續約之後，租約至少存活這麼久，即使更換Leader也一樣（本實驗的不變量；書中§6.2.3）",
	})
)
