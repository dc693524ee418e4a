package lock

import "insideetcd/labs/explain"

func init() {
	explain.Chinese(map[string]string{
		// The sessions.
		"%s calls %s":                                  "%s呼叫%s",
		"%s with a canceled context":                   "%s（context已取消）",
		"TryLock with a timeout of 1 ms":               "TryLock（1毫秒後逾時）",
		"%s cancels its call":                          "%s取消自己的呼叫",
		"%s puts the key data if IsOwner":              "%s以IsOwner為條件，put鍵data",
		"the lease of %s expires":                      "%s的租約到期",
		"the session of b ends":                        "b的session結束",
		"a has never called Lock":                      "a從未呼叫過Lock",
		"c has read the queue, and does not watch yet": "c已讀取佇列，但還沒開始watch",

		// The server.
		"the store is empty, at revision 1":      "目前沒有任何鍵，revision是1",
		"another call puts %s":                   "另一個呼叫寫入%s",
		"another call deletes %s":                "另一個呼叫刪除%s",
		"the watches get their events":           "各個watch收到事件",
		"the watch of b ends: compacted":         "b的watch因壓縮而結束",
		"the watch of b ends: permission denied": "b的watch因權限不足（permission denied）而結束",
		"attempt %d is about to arrive":          "第%d次嘗試的請求即將送達",

		// The faults.
		"the next request is refused":                                  "下一個請求會被拒絕",
		"the next request gets no answer":                              "下一個請求不會得到回覆",
		"the next answer is lost":                                      "下一個回覆會遺失",
		"the next answer is lost, and the request after it is delayed": "下一個回覆會遺失，緊接著的請求會延遲",
		"the delayed request arrives, and deletes jobs/a":              "延遲的請求送達，刪除了jobs/a",

		// What is checked.
		"the call of %s":           "%s的呼叫結果（no error表示成功，has not returned表示還在等待）",
		"the token of %s":          "%s的token",
		"executed":                 "寫入已執行",
		"queue":                    "佇列",
		"watches":                  "watch數",
		"requests":                 "請求數",
		"times of the requests":    "各個請求的時間",
		"error of the transaction": "交易的錯誤",
		"revision of b's header":   "b的header裡的revision",
		"revision of c's header":   "c的header裡的revision",
	})
}
