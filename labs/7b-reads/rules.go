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
		ZH: "可以讀舊資料的交易：至少要有一個操作，而且每個操作都是Serializable為true的range；兩個分支和巢狀的交易都要檢查（任務7B.1；書中§8.2.2）",
	})
	ruleApplied = explain.Rule(lang.Text{
		EN: "wait for the index: a read succeeds as soon as the index confirmed by its round has been applied, and not before (task 7B.2; book §7.3.3)",
		ZH: "等待套用：成員一套用到Leader給出的索引，就放行這一輪的讀請求，但不能提前（任務7B.2；書中§7.3.3）",
	})
	ruleShare = explain.Rule(lang.Text{
		EN: "one round for all: a read signals the loop without blocking; each signal starts one round after the previous one has finished, and all waiting reads share it (task 7B.2; book §7.3.3)",
		ZH: "共用一輪：讀請求通知迴圈時不能阻塞；上一輪結束後，迴圈收到通知才發起下一輪，所有正在等待的讀請求共用這一輪（任務7B.2；書中§7.3.3）",
	})
	ruleNext = explain.Rule(lang.Text{
		EN: "the next round: a read that starts during a round must not use that round's index, so replace next before asking the leader (task 7B.2; book §7.3.3)",
		ZH: "等下一輪：讀請求只能使用在它到達之後才發起的那一輪，所以迴圈要先給r.next換上新的一輪，再去問Leader（任務7B.2；書中§7.3.3）",
	})
	ruleAnswer = explain.Rule(lang.Text{
		EN: "responses in this round: a response to any of the round's attempts counts; ignore any other response and its index, and keep waiting without sending a new request (task 7B.2)",
		ZH: "只認本輪的回應：本輪發出的ReadIndex請求，任何一個得到回應都算數；其他回應連同它的索引一律忽略，繼續等，不要因此重發請求（任務7B.2）",
	})
	ruleLeader = explain.Rule(lang.Text{
		EN: "leader change: it fails the round that is waiting for a response with ErrLeaderChanged, and does not affect any other round (task 7B.2)",
		ZH: "更換Leader：正在等待回應的那一輪以ErrLeaderChanged結束；已經得到索引的和還沒有發起的，都不受影響（任務7B.2）",
	})
	ruleTime = explain.Rule(lang.Text{
		EN: "no response: when retry fires, return without an error so that the request is sent again; the deadline fails the round with ErrTimeout (task 7B.2)",
		ZH: "收不到回應：retry觸發時，awaitAnswer傳回0、false和nil，讓呼叫方重發請求；deadline到期時，這一輪以ErrTimeout結束（任務7B.2）",
	})
	ruleStop = explain.Rule(lang.Text{
		EN: "every wait ends: a read whose context is done returns ctx.Err(); when the server stops, wait and awaitAnswer return ErrStopped and the loop exits (task 7B.2)",
		ZH: "不能永遠等下去：讀請求被取消或ctx到期時，傳回ctx.Err()；伺服器停止時，wait和awaitAnswer都傳回ErrStopped，讀取迴圈也要退出（任務7B.2）",
	})
	ruleWakeUp = explain.Rule(lang.Text{
		EN: "no lost wake-up: the loop may consume a signal immediately, so a read that gets its round only after signaling would wait for a round that no signal starts (task 7B.2)",
		ZH: "先讀r.next，再發通知：否則迴圈可能搶先取走通知，換上新的一輪；讀請求等的是新的這一輪，卻沒有通知讓迴圈發起它（任務7B.2）",
	})
)
