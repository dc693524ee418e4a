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
		ZH: "所有watch的進度通知：每個watch都得到一份只有header的報告，斷線後繼續的位置不變（任務8A.1；書中§8.2.3）",
	})
	ruleReport = explain.Rule(lang.Text{
		EN: "delivering a report: new events reach the caller only if `to` is the watch and the second result is true (task 8A.2)",
		ZH: "交出報告：報告的`to`要填這個watch，第二個傳回值要是true，否則呼叫方收不到事件（任務8A.2）",
	})
	ruleOnce = explain.Rule(lang.Text{
		EN: "each event once: new events are reported along with the header, with all events of a revision kept together, and events that were already reported are dropped (task 8A.2; book §8.2.3)",
		ZH: "每個事件只報告一次：丟掉已經報告過的事件，其餘的連同header一起報告；同一個revision的事件要放在同一份報告裡（任務8A.2；書中§8.2.3）",
	})
	ruleResume = explain.Rule(lang.Text{
		EN: "resume revision: it is the revision after the last reported event, and it never decreases (task 8A.2; book §8.2.3)",
		ZH: "從哪裡繼續：取已報告的最後一個事件的revision加一，這個位置只增不減（任務8A.2；書中§8.2.3）",
	})
	ruleFragments = explain.Rule(lang.Text{
		EN: "incomplete responses: fragments are held back until the last one arrives, and until then they do not advance the watch (task 8A.2; book §8.2.3)",
		ZH: "片段：先暫存，等最後一個到了再一起報告；在那之前，斷線後繼續的位置不變（任務8A.2；書中§8.2.3）",
	})
	ruleQuiet = explain.Rule(lang.Text{
		EN: "progress for one watch: it is reported, and the watch resumes after that revision, but never earlier than it would have (task 8A.2; book §8.2.3)",
		ZH: "單個watch的進度通知：要報告給呼叫方，並把繼續的位置推進到header的revision加一；這個位置只增不減（任務8A.2；書中§8.2.3）",
	})
	ruleRead = explain.Rule(lang.Text{
		EN: "retrying reads: a read is retried only after an Unavailable error, and only after a pause (task 8A.3; book §8.2.3)",
		ZH: "重試讀請求：狀態碼是Unavailable才重試，重試前要呼叫c.pause（任務8A.3；書中§8.2.3）",
	})
	ruleWrite = explain.Rule(lang.Text{
		EN: "at most once: a write that may have taken effect is never sent again (task 8A.3; book §8.2.3)",
		ZH: "最多執行一次：可能已經生效的寫請求不能重發（任務8A.3；書中§8.2.3）",
	})
	ruleLearner = explain.Rule(lang.Text{
		EN: "learner: a call that was rejected by a learner is sent to the next endpoint (task 8A.3)",
		ZH: "Learner：被Learner拒絕的請求沒有生效，只要還有別的成員可選，就要重試（任務8A.3）",
	})
	ruleLimit = explain.Rule(lang.Text{
		EN: "end of retries: there are at most MaxUnaryRetries attempts in total, and no retries with DisableRetry or once the context is done (task 8A.3; book §8.2.3)",
		ZH: "停止重試：總共最多嘗試MaxUnaryRetries次；DisableRetry為true或者context已經結束時，不再重試（任務8A.3；書中§8.2.3）",
	})
	ruleToken = explain.Rule(lang.Text{
		EN: "old token: for any call except Authenticate, the token is refreshed and the call is retried (task 8A.3; book §8.2.3)",
		ZH: "token被拒絕：先重新登入，再重試；登入請求（Authenticate）本身除外（任務8A.3；書中§8.2.3）",
	})
	ruleCounted = explain.Rule(lang.Text{
		EN: "every attempt counts: that includes an attempt that failed because of the token (task 8A.3)",
		ZH: "每次嘗試都要計數：因為token被拒絕而失敗的也算；次數用完後，不再重新登入（任務8A.3）",
	})
)
