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
		EN: "progress for all watches: every open watch gets the header, and its state does not change, including the revision at which it would resume (task 8A.1; book §8.2.3)",
		ZH: "所有watch的進度通知：每個watch都得到一份只有header的報告；它的狀態不變，包括斷線後繼續的位置（任務8A.1；書中§8.2.3）",
	})
	ruleReport = explain.Rule(lang.Text{
		EN: "delivering a report: new events reach the caller only if `to` is the watch and the second result is true (task 8A.2)",
		ZH: "交出報告：報告的`to`要填這個watch，第二個傳回值要是true，否則呼叫方收不到事件（任務8A.2）",
	})
	ruleOnce = explain.Rule(lang.Text{
		EN: "each event once: events from w.next onward are reported in their original order with the response's Header, with all events of a revision kept together, and earlier events are dropped (task 8A.2; book §8.2.3)",
		ZH: "每個事件只報告一次：丟掉revision小於w.next的事件，其餘的按原來的順序，連同回應的Header一起報告；同一個revision的事件要放在同一份報告裡（任務8A.2；書中§8.2.3）",
	})
	ruleKept = explain.Rule(lang.Text{
		EN: "a slow caller: it also gets each new event exactly once, so a report must not share its array with w.pieces or a later report (task 8A.2; invariant 1)",
		ZH: "呼叫方讀得慢：每個新事件仍然要恰好收到一次，所以報告不能和w.pieces或者之後的報告共用底層陣列（任務8A.2；不變量1）",
	})
	ruleResume = explain.Rule(lang.Text{
		EN: "resume revision: it is the revision after the last reported event, and it never decreases (task 8A.2; book §8.2.3)",
		ZH: "從哪裡繼續：取已報告的最後一個事件的revision加一，這個位置只增不減（任務8A.2；書中§8.2.3）",
	})
	ruleFragments = explain.Rule(lang.Text{
		EN: "incomplete responses: fragments are held back until the last one arrives, and until then they do not advance the watch (task 8A.2; book §8.2.3)",
		ZH: "片段：先暫存，等最後一個到了再一起報告；在那之前，斷線後繼續的位置不變（任務8A.2；書中§8.2.3）",
	})
	ruleJoined = explain.Rule(lang.Text{
		EN: "one response: take all the events out of w.pieces first, and only then drop duplicates or decide that it is a progress notification; each report needs its own array (task 8A.2)",
		ZH: "片段合起來算一個回應：先從w.pieces取出全部事件，再判斷是不是進度通知、有沒有重複的事件；各份報告不能共用底層陣列（任務8A.2）",
	})
	ruleBack = explain.Rule(lang.Text{
		EN: "a server that goes back: every progress notification is reported and leaves w.next unchanged, only events below w.next are dropped, and w.resume never decreases (task 8A.2)",
		ZH: "伺服器倒退：進度通知一律要報告，而且不改w.next；只丟掉revision小於w.next的事件；w.resume只增不減（任務8A.2）",
	})
	ruleQuiet = explain.Rule(lang.Text{
		EN: "progress for one watch: it is reported, and the watch resumes after that revision, but never earlier than it would have (task 8A.2; book §8.2.3)",
		ZH: "單個watch的進度通知：要報告給呼叫方，並把繼續的位置推進到header的revision加一；這個位置只增不減（任務8A.2；書中§8.2.3）",
	})
	ruleRead = explain.Rule(lang.Text{
		EN: "retrying reads: a request for which isRepeatable is true is retried after an Unavailable error and a call to c.pause; any other code is not a reason to retry (task 8A.3; book §8.2.3)",
		ZH: "重試讀請求：isRepeatable為true的請求，狀態碼是Unavailable才重試，重試前要呼叫c.pause（任務8A.3；書中§8.2.3）",
	})
	ruleWrite = explain.Rule(lang.Text{
		EN: "at most once: a write that may have taken effect is never sent again (task 8A.3; book §8.2.3)",
		ZH: "最多執行一次：可能已經生效的寫請求不能重發（任務8A.3；書中§8.2.3）",
	})
	ruleLearner = explain.Rule(lang.Text{
		EN: "learner: a call that was rejected by a learner is retried after c.pause, but only if c.canAvoidLearner is true (task 8A.3)",
		ZH: "Learner：被Learner拒絕的請求沒有生效，c.canAvoidLearner為true才重試，重試前要呼叫c.pause（任務8A.3）",
	})
	rulePause = explain.Rule(lang.Text{
		EN: "pausing: c.pause gets the number of the failed attempt, counting every attempt from 0; if it returns false, return the error of ctx, converted with status.FromContextError (task 8A.3)",
		ZH: "重試前等待：把剛才那次嘗試的序號傳給c.pause，從0算起，每次嘗試都算；它傳回false時，用status.FromContextError轉換ctx的錯誤並傳回（任務8A.3）",
	})
	ruleResult = explain.Rule(lang.Text{
		EN: "the result: it is nil if an attempt succeeds, and otherwise the error of the last attempt, or of the sign-in if that fails (task 8A.3)",
		ZH: "傳回值：嘗試成功就傳回nil，否則傳回最後一次嘗試的錯誤；重新登入失敗時，傳回登入的錯誤（任務8A.3）",
	})
	ruleLimit = explain.Rule(lang.Text{
		EN: "end of retries: there are at most MaxUnaryRetries attempts in total, and no retries with DisableRetry or once the context is done; in these cases, return immediately, whatever the error (task 8A.3; book §8.2.3)",
		ZH: "停止重試：總共最多嘗試MaxUnaryRetries次；DisableRetry為true或者context已經結束時，不再重試；這幾種情況下，不管是什麼錯誤，都立即傳回（任務8A.3；書中§8.2.3）",
	})
	ruleToken = explain.Rule(lang.Text{
		EN: "old token: if c.tokenRefused is true for any call except Authenticate, the token is refreshed; if that succeeds, the call is retried immediately (task 8A.3; book §8.2.3)",
		ZH: "token被拒絕：c.tokenRefused為true時先重新登入，成功就立即重試；登入請求（Authenticate）本身除外（任務8A.3；書中§8.2.3）",
	})
	ruleCounted = explain.Rule(lang.Text{
		EN: "every attempt counts: that includes an attempt that failed because of the token (task 8A.3)",
		ZH: "每次嘗試都要計數：因為token被拒絕而失敗的也算；次數用完後，不再重新登入（任務8A.3）",
	})
)
