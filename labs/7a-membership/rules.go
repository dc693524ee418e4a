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
		ZH: "只構造提案：Type是ConfChangeUpdateNode，NodeID是這個ID，Context中的成員帶有這個ID和排好序的URL；不能修改傳入的切片和成員列表（任務7A.1；書中§7.2）",
	})
	ruleRole = explain.Rule(lang.Text{
		EN: "an update keeps the role: it carries the member's current IsLearner, or false if the ID is unknown (task 7A.1; book §7.2)",
		ZH: "更新不改變角色：提案要帶上這個成員目前的IsLearner；ID不存在就填false（任務7A.1；書中§7.2）",
	})
	ruleMajority = explain.Rule(lang.Text{
		EN: "a started majority: more than half of the remaining voters must have started, and learners do not count (task 7A.2; book §7.2)",
		ZH: "啟動過的要過半：變更之後的投票者中，啟動過的必須超過半數；Learner不算（任務7A.2；書中§7.2）",
	})
	ruleGrow = explain.Rule(lang.Text{
		EN: "adding a voter: the new member counts as a voter, but not as started; the majority is waived only if there is a single voter and it has started (task 7A.2; book §7.2)",
		ZH: "新增投票者：新成員計入投票者，但不算啟動過；唯一的例外是現在只有一個投票者，而且它啟動過，這時不要求過半（任務7A.2；書中§7.2）",
	})
	rulePromote = explain.Rule(lang.Text{
		EN: "promoting: check in this order that the ID has not been removed, is known, is a learner and has started; it then counts as a started voter (task 7A.2; book §7.2)",
		ZH: "提升：依次排除四種情況，即ID已被移除、ID不存在、不是Learner、從未啟動；然後把它算作啟動過的投票者，檢查是否過半（任務7A.2；書中§7.2）",
	})
	ruleRemoved = explain.Rule(lang.Text{
		EN: "a removed ID stays removed: check this first, for every kind of change (task 7A.3; book §7.2)",
		ZH: "移除過的ID不能再用：不管是哪種變更，都要最先檢查這一點（任務7A.3；書中§7.2）",
	})
	ruleIDs = explain.Rule(lang.Text{
		EN: "the ID must suit the change: an addition needs a new ID, a promotion needs a learner, and other changes need an existing member, whether or not it has started; check this before the URLs; IsPromote makes either type of addition a promotion, and is otherwise ignored (task 7A.3; book §7.2)",
		ZH: "檢查ID：新增的ID不能已經存在，其他變更的ID必須存在，提升的還必須是Learner；這與是否啟動過無關，而且要先於URL檢查；表示新增的兩種Type帶上IsPromote都是提升，其他Type忽略IsPromote（任務7A.3；書中§7.2）",
	})
	ruleURLs = explain.Rule(lang.Text{
		EN: "a URL belongs to one member: an addition or update must not use any URL of another member, but a member may keep its own; check this before the number of learners (task 7A.3; book §7.2)",
		ZH: "一個URL只屬於一個成員：新增和更新都不能使用別的成員的URL，但可以保留自己的；這一項要先於Learner的個數檢查（任務7A.3；書中§7.2）",
	})
	ruleLearners = explain.Rule(lang.Text{
		EN: "at most maxLearners learners: this limit applies only when a learner is added (task 7A.3; book §7.2)",
		ZH: "Learner最多maxLearners個：只有新增Learner時才檢查這一項（任務7A.3；書中§7.2）",
	})
	ruleMalformed = explain.Rule(lang.Text{
		EN: "malformed changes are refused: first return the error from decodeContext, unchanged, and then an error that mentions the unknown type and its number; both come before checking whether the member exists (task 7A.3; book §7.2)",
		ZH: "拒絕格式錯誤的變更：解碼失敗就原樣傳回decodeContext的錯誤；其次，Type未知時，錯誤中要有「unknown type」和它的數值；這兩項都要先於成員是否存在的檢查（任務7A.3；書中§7.2）",
	})
	ruleInvariants = explain.Rule(lang.Text{
		EN: "valid changes: a change is valid if and only if its ID suits it, and it results in neither a shared URL nor a second learner (task 7A.3; book §7.2)",
		ZH: "有效的變更：ID符合這種變更的要求，而且變更之後URL不重複，Learner不超過一個；滿足這些就必須接受，否則必須拒絕（任務7A.3；書中§7.2）",
	})
	ruleApply = explain.Rule(lang.Text{
		EN: "each change has its method: both types of addition add a member, unless IsPromote is set, which the other types ignore; pass on the member or its RaftAttributes unchanged; the only possible error comes from decodeContext (task 7A.4; book §7.2)",
		ZH: "每種變更呼叫對應的方法：ConfChangeAddNode和ConfChangeAddLearnerNode都是新增，但IsPromote為true時是提升，其他Type忽略IsPromote；Context中的成員或它的RaftAttributes要原樣傳入；只有decodeContext出錯才傳回錯誤（任務7A.4；書中§7.2）",
	})
	rulePlaces = explain.Rule(lang.Text{
		EN: "a removal reaches three places: the v2 tree, the backend, and memory, where it updates both maps (task 7A.4; book §7.2)",
		ZH: "移除要改三個地方：v2樹、backend，以及記憶體中的c.members和c.removed（任務7A.4；書中§7.2）",
	})
	ruleAtomic = explain.Rule(lang.Text{
		EN: "no half-finished removal: call c.mu.Lock before changing any of the three places, and unlock only after changing all of them (task 7A.4; book §7.2)",
		ZH: "移除要一次做完：先用c.mu.Lock加鎖，三個地方全部改完之後才能解鎖（任務7A.4；書中§7.2）",
	})
	ruleLock = explain.Rule(lang.Text{
		EN: "the mutex is locked once: do not call any method of the cluster while holding c.mu, not even c.stores, and unlock it at the end (task 7A.4; book §7.2)",
		ZH: "不能重複加鎖：持有c.mu時，不要呼叫c.stores等會自己加鎖的方法；最後別忘了解鎖（任務7A.4；書中§7.2）",
	})
)
