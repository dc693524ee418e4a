package capstone

import (
	"insideetcd/ch01-intro/support/lang"
	"insideetcd/labs/internal/explain"
)

// The rules that the failures of this lab cite, with their sources.
var (
	ruleRecord = explain.Rule(lang.Text{
		EN: "the record of a sale: the key of an order has its seat; an order without a key has seat 0 (task 9A.1)",
		ZH: "售票記錄：訂單的鍵存放它的座位；沒有這個鍵，座位就是0（任務9A.1）",
	})
	ruleFresh = explain.Rule(lang.Text{
		EN: "no stale read: a lookup sees every sale that was acknowledged before it (book §2.5.2)",
		ZH: "不讀舊資料：查詢必須看得到先前已確認的每一筆銷售（書中§2.5.2）",
	})
	ruleUnknown = explain.Rule(lang.Text{
		EN: "unknown outcome: a request without an answer may have been executed or not; a sale is complete or has not happened (book §2.5.1)",
		ZH: "結果未知：沒有回覆的請求可能執行了，也可能沒有；一筆銷售必須全部完成，或完全沒發生（書中§2.5.1）",
	})
	ruleNext = explain.Rule(lang.Text{
		EN: "the next seat: seats are sold in order from 1, and none is wasted (task 9A.2)",
		ZH: "下一個座位：座位從1開始依序賣出，一個也不浪費（任務9A.2）",
	})
	ruleOnce = explain.Rule(lang.Text{
		EN: "one seat an order: a repeated order gets the seat that it has, also while another office is selling it (book §2.5.1)",
		ZH: "一張訂單一個座位：重送的訂單得到原來的座位，即使另一個售票處正在處理它（書中§2.5.1）",
	})
	ruleAlone = explain.Rule(lang.Text{
		EN: "one order a seat: a sale succeeds only if what it has read is still true (book §7.4.2)",
		ZH: "一個座位一張訂單：先前讀到的內容仍然成立，銷售才能成功（書中§7.4.2）",
	})
	ruleAnswer = explain.Rule(lang.Text{
		EN: "an office answers: it uses the caller's context, ends within 100 requests, and fails only if a request has failed (task 9A.2)",
		ZH: "售票處必須回覆：使用呼叫者的context，在100個請求內結束，而且只有請求失敗時才傳回錯誤（任務9A.2）",
	})
	ruleAisle = explain.Rule(lang.Text{
		EN: "aisles: multiples of aisle are left out, and no other seats (task 9A.v)",
		ZH: "走道：跳過aisle的倍數，其他座位都要賣（任務9A.v）",
	})
	ruleLimit = explain.Rule(lang.Text{
		EN: "the limit: a new order is refused exactly if its customer has reached the limit, at all offices together (task 9A.v)",
		ZH: "購買上限：顧客在所有售票處合計達到上限時，才拒絕新訂單，而且一定要拒絕（任務9A.v）",
	})
	ruleForms = explain.Rule(lang.Text{
		EN: "known commands: a runbook has at most 30 commands of these forms, with $A, $B or $C for $X (README, Runbooks)",
		ZH: "可用的命令：維運手冊最多30個命令，格式必須如上，並把$X換成$A、$B或$C（README的「維運手冊」）",
	})
	ruleSucceeds = explain.Rule(lang.Text{
		EN: "every command succeeds: a runbook ends at its first error (README, Runbooks)",
		ZH: "每個命令都要成功：一出現錯誤，維運手冊就停止執行（README的「維運手冊」）",
	})
	ruleKept = explain.Rule(lang.Text{
		EN: "no acknowledged write is lost: it is on a majority of the disks, not on each (Raft §5.4; book §2.2)",
		ZH: "已確認的寫入不能遺失：它存在過半數的磁碟上，但不一定每個磁碟都有（Raft論文§5.4；書中§2.2）",
	})
	ruleWhole = explain.Rule(lang.Text{
		EN: "whole again: at the end three members run and vote, and no alarm is on (README, Invariants)",
		ZH: "恢復完整：最後三個成員都在執行、都能投票，而且沒有警報（README的「不變量」）",
	})
	ruleMajority = explain.Rule(lang.Text{
		EN: "a majority first: a change needs a majority of the listed voters, and an added voter counts before it runs (book §7.2)",
		ZH: "先要過半數：變更需要名單上過半數的投票成員同意；新成員還沒啟動就已經算在名單內（書中§7.2）",
	})
	ruleServing = explain.Rule(lang.Text{
		EN: "keep serving: if the incident has left a majority, the runbook keeps one (README, Invariants)",
		ZH: "服務不中斷：事故之後若仍有過半數的成員，維運手冊就必須一直維持過半數（README的「不變量」）",
	})
	ruleIdentity = explain.Rule(lang.Text{
		EN: "one disk an ID: a member that has lost its votes and its log is removed; a new one is added, and starts with an empty disk (book §7.2, §7.3.1)",
		ZH: "ID跟著磁碟走：失去投票記錄和日誌的成員必須移除；新成員要先加入名單，再用空的磁碟啟動（書中§7.2、§7.3.1）",
	})
	ruleOneCluster = explain.Rule(lang.Text{
		EN: "one cluster: no other member runs when one is forced to be a new cluster (book §7.3.1)",
		ZH: "只能有一個叢集：強制一個成員自成新叢集時，其他成員都不能在執行（書中§7.3.1）",
	})
	ruleSpace = explain.Rule(lang.Text{
		EN: "space first: before the alarm is disarmed, the history is compacted, and then the file of every member is defragmented (book §6.2.1, §7.5)",
		ZH: "先騰出空間：解除警報之前，先壓縮歷史，再對每個成員做碎片整理（書中§6.2.1、§7.5）",
	})
)
