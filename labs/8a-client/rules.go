package client

import (
	"insideetcd/ch01-intro/support/lang"
	"insideetcd/labs/internal/explain"
)

// These are the rules that the lab's tests cite when they fail. Each rule begins with its name,
// followed by a colon. The bugs that are planted to check the tests (see labs/bugs) refer to the rules
// by these names.
var (
	ruleAll = explain.Rule(lang.Text{
		EN: "progress for all watches: every open watch gets the header, and the revision at which it would resume does not change (task 8A.1; book §8.2.3)",
		ZH: "所有watch的進度：每個watch都收到標頭，接續的位置不變（任務8A.1；書中§8.2.3）",
	})
	ruleReport = explain.Rule(lang.Text{
		EN: "delivering a report: new events reach the caller only if `to` is the watch and the second result is true (task 8A.2)",
		ZH: "送達回報：`to`是這個watch，而且第二個傳回值是true，呼叫端才收得到新事件（任務8A.2）",
	})
	ruleOnce = explain.Rule(lang.Text{
		EN: "each event once: new events are reported along with the header, with all events of a revision kept together, and events that were already reported are dropped (task 8A.2; book §8.2.3)",
		ZH: "每個事件一次：新事件連同標頭回報，同一個revision的一起回報，舊事件則丟棄（任務8A.2；書中§8.2.3）",
	})
	ruleResume = explain.Rule(lang.Text{
		EN: "resume revision: it is the revision after the last reported event, and it never decreases (task 8A.2; book §8.2.3)",
		ZH: "接續的revision：是最後回報的事件的下一個，而且不會倒退（任務8A.2；書中§8.2.3）",
	})
	ruleFragments = explain.Rule(lang.Text{
		EN: "incomplete responses: fragments are held back until the last one arrives, and until then they do not advance the watch (task 8A.2; book §8.2.3)",
		ZH: "不完整的回覆：片段要留到最後一個抵達，在那之前watch不前進（任務8A.2；書中§8.2.3）",
	})
	ruleQuiet = explain.Rule(lang.Text{
		EN: "progress for one watch: it is reported, and the watch resumes after that revision, but never earlier than it would have (task 8A.2; book §8.2.3)",
		ZH: "單一watch的進度通知：必須回報，watch從它之後接續，但不會倒退（任務8A.2；書中§8.2.3）",
	})
	ruleRead = explain.Rule(lang.Text{
		EN: "retrying reads: a read is retried only after an Unavailable error, and only after a pause (task 8A.3; book §8.2.3)",
		ZH: "重送讀取：只有Unavailable才重送，而且要先等待（任務8A.3；書中§8.2.3）",
	})
	ruleWrite = explain.Rule(lang.Text{
		EN: "at most once: a write that may have taken effect is never sent again (task 8A.3; book §8.2.3)",
		ZH: "最多一次：可能已經生效的寫入不重送（任務8A.3；書中§8.2.3）",
	})
	ruleLearner = explain.Rule(lang.Text{
		EN: "learner: a call that was rejected by a learner is sent to the next endpoint (task 8A.3)",
		ZH: "Learner：被Learner拒絕的呼叫改送給下一個端點（任務8A.3）",
	})
	ruleLimit = explain.Rule(lang.Text{
		EN: "end of retries: there are at most MaxUnaryRetries attempts in total, and no retries with DisableRetry or once the context is done (task 8A.3; book §8.2.3)",
		ZH: "停止重試：總共最多MaxUnaryRetries次；設定DisableRetry或context結束後不再嘗試（任務8A.3；書中§8.2.3）",
	})
	ruleToken = explain.Rule(lang.Text{
		EN: "old token: for any call except Authenticate, the token is refreshed and the call is retried (task 8A.3; book §8.2.3)",
		ZH: "過期的token：除了Authenticate，每個呼叫都可以更新token並重送（任務8A.3；書中§8.2.3）",
	})
	ruleCounted = explain.Rule(lang.Text{
		EN: "every attempt counts: that includes an attempt that failed because of the token (task 8A.3)",
		ZH: "每次嘗試都要計入：因token而失敗的那次也算（任務8A.3）",
	})
)
