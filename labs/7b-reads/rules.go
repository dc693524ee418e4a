package reads

import (
	"insideetcd/ch01-intro/support/lang"
	"insideetcd/labs/internal/explain"
)

// These are the rules that the lab's tests cite when they fail. Each rule begins with its name,
// followed by a colon. The bugs that are planted to check the tests (see labs/bugs) refer to the rules
// by these names.
var (
	ruleSerializable = explain.Rule(lang.Text{
		EN: "serializable transaction: it has at least one operation, and every operation is a serializable range, in both branches and in nested transactions (task 7B.1; book §8.2.2)",
		ZH: "serializable的交易：至少有一個操作，而且兩個分支和巢狀交易裡的每個操作都是serializable的range（任務7B.1；書§8.2.2）",
	})
	ruleApplied = explain.Rule(lang.Text{
		EN: "wait for the index: a read succeeds as soon as the index confirmed by its round has been applied, and not before (task 7B.2; book §7.3.3)",
		ZH: "等待索引：這一輪確認的索引一套用，讀取就成功，但不能提早（任務7B.2；書§7.3.3）",
	})
	ruleShare = explain.Rule(lang.Text{
		EN: "one round for all: a read signals the loop without blocking; each signal starts one round after the previous one has finished, and all waiting reads share it (task 7B.2; book §7.3.3)",
		ZH: "共用一輪：讀取發出通知時不能阻塞；前一輪結束後，一個通知開始一輪，由所有等待中的讀取共用（任務7B.2；書§7.3.3）",
	})
	ruleNext = explain.Rule(lang.Text{
		EN: "the next round: a read that starts during a round must not use that round's index, so replace next before asking the leader (task 7B.2; book §7.3.3)",
		ZH: "等下一輪：一輪進行中才開始的讀取不能用這一輪的索引，所以要先換掉next再詢問（任務7B.2；書§7.3.3）",
	})
	ruleAnswer = explain.Rule(lang.Text{
		EN: "responses in this round: a response to any of the round's attempts counts; after any other response, keep waiting without sending a new request (task 7B.2)",
		ZH: "這一輪的回覆：其中任何一個請求的回覆都算數；收到其他回覆就繼續等，不送出新的請求（任務7B.2）",
	})
	ruleLeader = explain.Rule(lang.Text{
		EN: "leader change: it fails the round that is waiting for a response with ErrLeaderChanged, and does not affect any other round (task 7B.2)",
		ZH: "Leader更換：正在等回覆的那一輪以ErrLeaderChanged結束，其他各輪不受影響（任務7B.2）",
	})
	ruleTime = explain.Rule(lang.Text{
		EN: "no response: when retry fires, return without an error so that the request is sent again; the deadline fails the round with ErrTimeout (task 7B.2)",
		ZH: "沒有回覆：retry觸發時不帶錯誤返回，請求才會重送；期限一到，這一輪以ErrTimeout結束（任務7B.2）",
	})
	ruleStop = explain.Rule(lang.Text{
		EN: "every wait ends: a canceled read returns its context's error; when the server stops, reads return ErrStopped and the loop exits (task 7B.2)",
		ZH: "等待一定會結束：被取消的讀取傳回context的錯誤；伺服器停止時，讀取傳回ErrStopped，迴圈也要返回（任務7B.2）",
	})
	ruleWakeUp = explain.Rule(lang.Text{
		EN: "no lost wake-up: the loop may consume a signal immediately, so a read that gets its round only after signaling would wait for a round that no signal starts (task 7B.2)",
		ZH: "不遺失喚醒：迴圈可能立刻用掉通知；讀取如果這時才取得要等的那一輪，就沒有通知來開始那一輪了（任務7B.2）",
	})
)
