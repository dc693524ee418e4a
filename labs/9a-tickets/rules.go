package tickets

import (
	"insideetcd/ch01-intro/support/lang"
	"insideetcd/labs/internal/explain"
)

// These are the rules that the lab's tests cite when they fail. Each rule begins with its name,
// followed by a colon. The bugs that are planted to check the tests (see labs/bugs) refer to the rules
// by these names.
var (
	ruleRecord = explain.Rule(lang.Text{
		EN: "the record of a sale: an order's key holds its seat number, an order without a key has seat 0, and Seat returns the error if its request fails (task 9A.1)",
		ZH: "售票記錄：座位號存在訂單的鍵裡；鍵不存在時，Seat傳回0；請求失敗時，Seat傳回錯誤（任務9A.1）",
	})
	ruleFresh = explain.Rule(lang.Text{
		EN: "no stale read: a lookup sees every sale that was acknowledged before it started (book §2.5.2)",
		ZH: "不讀舊資料：查詢開始之前已經賣出的座位，都必須能查到（書中§2.5.2）",
	})
	ruleUnknown = explain.Rule(lang.Text{
		EN: "unknown outcome: a request that gets no response may or may not have been executed, so a sale must happen either completely or not at all (book §2.5.1)",
		ZH: "結果未知：沒有收到回應的請求，可能執行了，也可能沒有；所以一次售票的寫入要麼全部生效，要麼都不生效（書中§2.5.1）",
	})
	ruleNext = explain.Rule(lang.Text{
		EN: "the next seat: seats are sold in order starting at 1, and none is skipped (task 9A.2)",
		ZH: "按順序賣：座位從1號開始賣，不能跳號（任務9A.2）",
	})
	ruleOnce = explain.Rule(lang.Text{
		EN: "one seat per order: a repeated order gets the seat that it already has, even while another office is processing the same order (book §2.5.1)",
		ZH: "一張訂單一個座位：重複提交的訂單得到同一個座位，哪怕另一個售票處正在處理它（書中§2.5.1）",
	})
	ruleAlone = explain.Rule(lang.Text{
		EN: "one order per seat: a sale succeeds only if everything that it read is still true (book §7.4.2)",
		ZH: "一個座位一張訂單：只有先前讀到的內容都沒有變，才能賣出這個座位（書中§7.4.2）",
	})
	ruleResponds = explain.Rule(lang.Text{
		EN: "an office responds: it uses the given ctx, finishes within 100 requests, and fails only if one of those requests failed (task 9A.2)",
		ZH: "售票處要給出結果：請求要使用傳入的ctx，一張訂單最多發100個請求，只有請求失敗時才能傳回錯誤（任務9A.2）",
	})
	ruleKept = explain.Rule(lang.Text{
		EN: "an acknowledged seat is kept: once Sell has returned a seat, the order's key holds that seat, even after a crash (task 9A.2)",
		ZH: "確認過的座位不能丟：Sell傳回了哪個座位，訂單的鍵裡就必須是哪個座位，成員當機之後也一樣（任務9A.2）",
	})
)
