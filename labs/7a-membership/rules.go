package reconfig

import (
	"insideetcd/ch01-intro/support/lang"
	"insideetcd/labs/internal/explain"
)

// The rules that the failures of this lab cite, with their sources.
var (
	ruleUpdate = explain.Rule(lang.Text{
		EN: "an update is only a proposal: a ConfChangeUpdateNode for the ID, whose context is the member with a sorted copy of the URLs (task 7A.1; book §7.2)",
		ZH: "更新只是提議：針對該ID的ConfChangeUpdateNode，Context裡的成員帶有URL排序後的副本（任務7A.1；書中§7.2）",
	})
	ruleRole = explain.Rule(lang.Text{
		EN: "an update keeps the role: it has the present IsLearner, and false for an unknown ID (task 7A.1; book §7.2)",
		ZH: "更新不改變身分：提議帶有目前的IsLearner；ID不存在時是false（任務7A.1；書中§7.2）",
	})
	ruleMajority = explain.Rule(lang.Text{
		EN: "a started majority: more than half of the remaining voters must have started; learners do not count (task 7A.2; book §7.2)",
		ZH: "啟動過的要過半：剩下的投票成員中，啟動過的必須超過半數；Learner不算（任務7A.2；書中§7.2）",
	})
	ruleGrow = explain.Rule(lang.Text{
		EN: "adding a voter: it counts as a voter, but not as started; only a sole voter that has started needs no majority (task 7A.2; book §7.2)",
		ZH: "新增投票成員：它計入投票成員，但不算啟動過；只有唯一的投票成員啟動過時，才不要求過半（任務7A.2；書中§7.2）",
	})
	rulePromote = explain.Rule(lang.Text{
		EN: "promoting: the ID must be not removed, known, a learner and started, in this order; it then counts as a started voter (task 7A.2; book §7.2)",
		ZH: "升級：依序確認ID沒有被移除、存在、是Learner、啟動過；然後把它算成啟動過的投票成員（任務7A.2；書中§7.2）",
	})
	ruleRemoved = explain.Rule(lang.Text{
		EN: "a removed ID stays removed: this is checked first, for every change (task 7A.3; book §7.2)",
		ZH: "已移除的ID不再使用：每一種變更都先檢查這一點（任務7A.3；書中§7.2）",
	})
	ruleIDs = explain.Rule(lang.Text{
		EN: "the ID must suit the change: an addition needs a new one, a promotion a learner, others a member, started or not; this comes before URLs (task 7A.3; book §7.2)",
		ZH: "ID必須符合變更的種類：新增需要新的ID，升級需要Learner，其他需要現有的成員，不論是否啟動過；這些都在URL之前檢查（任務7A.3；書中§7.2）",
	})
	ruleURLs = explain.Rule(lang.Text{
		EN: "a URL belongs to one member: additions and updates take none of another member, but may keep their own; this comes before the number of learners (task 7A.3; book §7.2)",
		ZH: "一個URL只屬於一個成員：新增和更新都不能使用其他成員的任何URL，但可以保留自己的；這在Learner的個數之前檢查（任務7A.3；書中§7.2）",
	})
	ruleLearners = explain.Rule(lang.Text{
		EN: "at most maxLearners learners: this only limits the addition of a learner (task 7A.3; book §7.2)",
		ZH: "Learner最多maxLearners個：只有新增Learner受這個限制（任務7A.3；書中§7.2）",
	})
	ruleMalformed = explain.Rule(lang.Text{
		EN: "malformed changes are refused: with the error of decodeContext, or one that names the unknown type (task 7A.3; book §7.2)",
		ZH: "格式錯誤的變更要拒絕：傳回decodeContext的錯誤，或指出未知類型的錯誤（任務7A.3；書中§7.2）",
	})
	ruleInvariants = explain.Rule(lang.Text{
		EN: "valid changes: exactly those whose ID suits them, and that leave no shared URL and no second learner (task 7A.3; book §7.2)",
		ZH: "有效的變更：ID符合變更的種類，而且之後沒有重複的URL，也沒有第二個Learner（任務7A.3；書中§7.2）",
	})
	ruleApply = explain.Rule(lang.Text{
		EN: "each change has its method: both types of addition add, unless IsPromote is set; only decodeContext causes an error (task 7A.4; book §7.2)",
		ZH: "每種變更各有對應的方法：兩種新增類型都是新增，除非設定了IsPromote；錯誤只會來自decodeContext（任務7A.4；書中§7.2）",
	})
	rulePlaces = explain.Rule(lang.Text{
		EN: "a removal reaches three places: the v2 tree, the backend, and both maps in memory (task 7A.4; book §7.2)",
		ZH: "移除要寫到三個地方：v2樹、backend，以及記憶體中的兩個map（任務7A.4；書中§7.2）",
	})
	ruleLock = explain.Rule(lang.Text{
		EN: "the mutex is locked once: call no method of the cluster while you hold c.mu, not even c.stores, and release it at the end (task 7A.4; book §7.2)",
		ZH: "互斥鎖只能鎖一次：持有c.mu時不要呼叫叢集的方法，c.stores也不行；最後要解鎖（任務7A.4；書中§7.2）",
	})
	ruleLimits = explain.Rule(lang.Text{
		EN: "limits of a cluster: after all other checks, refuse an addition or promotion that raises the voters above `mostVoters`, and a change that gives a member more than `mostURLs` URLs; without an assignment there are no limits (task 7A.v)",
		ZH: "叢集的上限：其他檢查都通過之後，拒絕會使投票成員超過 `mostVoters` 個的新增或升級，也拒絕會使某個成員的URL超過 `mostURLs` 個的變更；沒有作業檔時不設上限（任務7A.v）",
	})
)
