package reconfig

import (
	"insideetcd/ch01-intro/support/lang"
	"insideetcd/labs/internal/explain"
)

// These are the rules that the lab's tests cite when they fail. Each rule begins with its name,
// followed by a colon. The bugs that are planted to check the tests (see labs/bugs) refer to the rules
// by these names.
var (
	ruleUpdate = explain.Rule(lang.Text{
		EN: "an update is only a proposal: it is a ConfChangeUpdateNode for the ID, whose context is the member with a sorted copy of the URLs (task 7A.1; book §7.2)",
		ZH: "更新只是提案：針對該ID的ConfChangeUpdateNode，Context裡的成員帶有URL排序後的副本（任務7A.1；書中§7.2）",
	})
	ruleRole = explain.Rule(lang.Text{
		EN: "an update keeps the role: it carries the member's current IsLearner, or false if the ID is unknown (task 7A.1; book §7.2)",
		ZH: "更新不改變身分：提案帶有目前的IsLearner；ID不存在時是false（任務7A.1；書中§7.2）",
	})
	ruleMajority = explain.Rule(lang.Text{
		EN: "a started majority: more than half of the remaining voters must have started, and learners do not count (task 7A.2; book §7.2)",
		ZH: "啟動過的要過半：剩下的投票者中，啟動過的必須超過半數；Learner不算（任務7A.2；書中§7.2）",
	})
	ruleGrow = explain.Rule(lang.Text{
		EN: "adding a voter: the new member counts as a voter, but not as started; the majority is waived only if there is a single voter and it has started (task 7A.2; book §7.2)",
		ZH: "新增投票者：它計入投票者，但不算啟動過；只有唯一的投票者啟動過時，才不要求過半（任務7A.2；書中§7.2）",
	})
	rulePromote = explain.Rule(lang.Text{
		EN: "promoting: check in this order that the ID has not been removed, is known, is a learner and has started; it then counts as a started voter (task 7A.2; book §7.2)",
		ZH: "升級：依序確認ID沒有被移除、存在、是Learner、啟動過；然後把它算成啟動過的投票者（任務7A.2；書中§7.2）",
	})
	ruleRemoved = explain.Rule(lang.Text{
		EN: "a removed ID stays removed: check this first, for every kind of change (task 7A.3; book §7.2)",
		ZH: "已移除的ID不再使用：每一種變更都先檢查這一點（任務7A.3；書中§7.2）",
	})
	ruleIDs = explain.Rule(lang.Text{
		EN: "the ID must suit the change: an addition needs a new ID, a promotion needs a learner, and other changes need an existing member, whether or not it has started; check this before the URLs (task 7A.3; book §7.2)",
		ZH: "ID必須符合變更的種類：新增需要新的ID，升級需要Learner，其他需要現有的成員，不論是否啟動過；這些都在URL之前檢查（任務7A.3；書中§7.2）",
	})
	ruleURLs = explain.Rule(lang.Text{
		EN: "a URL belongs to one member: an addition or update must not use any URL of another member, but a member may keep its own; check this before the number of learners (task 7A.3; book §7.2)",
		ZH: "一個URL只屬於一個成員：新增和更新都不能使用其他成員的任何URL，但可以保留自己的；這在Learner的個數之前檢查（任務7A.3；書中§7.2）",
	})
	ruleLearners = explain.Rule(lang.Text{
		EN: "at most maxLearners learners: this limit applies only when a learner is added (task 7A.3; book §7.2)",
		ZH: "Learner最多maxLearners個：只有新增Learner受這個限制（任務7A.3；書中§7.2）",
	})
	ruleMalformed = explain.Rule(lang.Text{
		EN: "malformed changes are refused: return the error from decodeContext, or an error that mentions the unknown type (task 7A.3; book §7.2)",
		ZH: "格式錯誤的變更要拒絕：傳回decodeContext的錯誤，或指出未知類型的錯誤（任務7A.3；書中§7.2）",
	})
	ruleInvariants = explain.Rule(lang.Text{
		EN: "valid changes: a change is valid if and only if its ID suits it, and it results in neither a shared URL nor a second learner (task 7A.3; book §7.2)",
		ZH: "有效的變更：ID符合變更的種類，而且之後沒有重複的URL，也沒有第二個Learner（任務7A.3；書中§7.2）",
	})
	ruleApply = explain.Rule(lang.Text{
		EN: "each change has its method: both types of addition add a member, unless IsPromote is set; the only possible error comes from decodeContext (task 7A.4; book §7.2)",
		ZH: "每種變更各有對應的方法：兩種新增類型都是新增，除非設定了IsPromote；錯誤只會來自decodeContext（任務7A.4；書中§7.2）",
	})
	rulePlaces = explain.Rule(lang.Text{
		EN: "a removal reaches three places: the v2 tree, the backend, and memory, where it updates both maps (task 7A.4; book §7.2)",
		ZH: "移除要寫到三個地方：v2樹、backend，以及記憶體中的兩個map（任務7A.4；書中§7.2）",
	})
	ruleLock = explain.Rule(lang.Text{
		EN: "the mutex is locked once: do not call any method of the cluster while holding c.mu, not even c.stores, and unlock it at the end (task 7A.4; book §7.2)",
		ZH: "互斥鎖只能鎖一次：持有c.mu時不要呼叫叢集的方法，c.stores也不行；最後要解鎖（任務7A.4；書中§7.2）",
	})
)
