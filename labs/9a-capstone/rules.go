package capstone

import (
	"insideetcd/ch01-intro/support/lang"
	"insideetcd/labs/internal/explain"
)

// These are the rules that the lab's tests cite when they fail. Each rule begins with its name,
// followed by a colon. The bugs that are planted to check the tests (see labs/bugs) refer to the rules
// by these names.
var (
	ruleRecord = explain.Rule(lang.Text{
		EN: "the record of a sale: an order's key holds its seat number, and an order without a key has seat 0 (task 9A.1)",
		ZH: "售票記錄：訂單的鍵存放它的座位；沒有這個鍵，座位就是0（任務9A.1）",
	})
	ruleFresh = explain.Rule(lang.Text{
		EN: "no stale read: a lookup sees every sale that was acknowledged before it started (book §2.5.2)",
		ZH: "不讀舊資料：查詢必須看得到先前已確認的每一筆銷售（書中§2.5.2）",
	})
	ruleUnknown = explain.Rule(lang.Text{
		EN: "unknown outcome: a request that gets no response may or may not have been executed, so a sale must happen either completely or not at all (book §2.5.1)",
		ZH: "結果未知：沒有回覆的請求可能執行了，也可能沒有；一筆銷售必須全部完成，或完全沒發生（書中§2.5.1）",
	})
	ruleNext = explain.Rule(lang.Text{
		EN: "the next seat: seats are sold in order starting at 1, and none is skipped (task 9A.2)",
		ZH: "下一個座位：座位從1開始依序賣出，一個也不浪費（任務9A.2）",
	})
	ruleOnce = explain.Rule(lang.Text{
		EN: "one seat per order: a repeated order gets the seat that it already has, even while another office is processing the same order (book §2.5.1)",
		ZH: "一張訂單一個座位：重送的訂單得到原來的座位，即使另一個售票處正在處理它（書中§2.5.1）",
	})
	ruleAlone = explain.Rule(lang.Text{
		EN: "one order per seat: a sale succeeds only if everything that it read is still true (book §7.4.2)",
		ZH: "一個座位一張訂單：先前讀到的內容仍然成立，銷售才能成功（書中§7.4.2）",
	})
	ruleAnswer = explain.Rule(lang.Text{
		EN: "an office responds: it uses the caller's context, finishes within 100 requests, and fails only if one of those requests failed (task 9A.2)",
		ZH: "售票處必須回覆：使用呼叫者的context，在100個請求內結束，而且只有請求失敗時才傳回錯誤（任務9A.2）",
	})
	ruleForms = explain.Rule(lang.Text{
		EN: "known commands: a runbook consists of at most 30 commands of these forms, with $A, $B or $C in place of $X (README, Runbooks)",
		ZH: "可用的命令：維運手冊最多30個命令，格式必須如上，並把$X換成$A、$B或$C（README的「維運手冊」）",
	})
	ruleSucceeds = explain.Rule(lang.Text{
		EN: "every command succeeds: a runbook stops at its first error (README, Runbooks)",
		ZH: "每個命令都要成功：一出現錯誤，維運手冊就停止執行（README的「維運手冊」）",
	})
	ruleKept = explain.Rule(lang.Text{
		EN: "no acknowledged write is lost: such a write is on a majority of the disks, but not necessarily on all of them (Raft §5.4; book §2.2)",
		ZH: "已確認的寫入不能遺失：它存在過半數的磁碟上，但不一定每個磁碟都有（Raft論文§5.4；書中§2.2）",
	})
	ruleWhole = explain.Rule(lang.Text{
		EN: "fully recovered: at the end, three members are running and voting, and no alarm is active (README, Invariants)",
		ZH: "恢復完整：最後三個成員都在執行、都能投票，而且沒有警報（README的「不變量」）",
	})
	ruleMajority = explain.Rule(lang.Text{
		EN: "a majority first: a membership change needs a majority of the listed voters, and a newly added voter counts even before it is running (book §7.2)",
		ZH: "先要過半數：變更需要名單上過半數的投票者同意；新成員還沒啟動就已經算在名單內（書中§7.2）",
	})
	ruleServing = explain.Rule(lang.Text{
		EN: "keep serving: if a majority survived the incident, the runbook must never lose that majority (README, Invariants)",
		ZH: "服務不中斷：事故之後若仍有過半數的成員，維運手冊就必須一直維持過半數（README的「不變量」）",
	})
	ruleIdentity = explain.Rule(lang.Text{
		EN: "one disk per ID: a member that has lost its votes and its log must be removed; then a new member is added, and starts with an empty disk (book §7.2, §7.3.1)",
		ZH: "ID跟著磁碟走：失去投票記錄和日誌的成員必須移除；新成員要先加入名單，再用空的磁碟啟動（書中§7.2、§7.3.1）",
	})
	ruleOneCluster = explain.Rule(lang.Text{
		EN: "one cluster: no other member may be running when one member is forced to form a new cluster (book §7.3.1)",
		ZH: "只能有一個叢集：強制一個成員自成新叢集時，其他成員都不能在執行（書中§7.3.1）",
	})
	ruleSpace = explain.Rule(lang.Text{
		EN: "space first: before disarming the alarm, compact the history, and then defragment the database file of every member (book §6.2.1, §7.5)",
		ZH: "先騰出空間：解除警報之前，先壓縮歷史，再對每個成員做碎片整理（書中§6.2.1、§7.5）",
	})
)
