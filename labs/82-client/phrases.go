package client

import "insideetcd/labs/explain"

func init() {
	explain.Chinese(map[string]string{
		// The watches.
		"the caller watches from revision %d":                   "呼叫端從revision %d開始watch",
		"the server sends events %v, header %d":                 "伺服器送出事件%v，標頭的revision是%d",
		"the server sends a fragment with events %v, header %d": "伺服器送出含有事件%v的片段，標頭的revision是%d",
		"the server sends progress of all watches, header %d":   "伺服器通知所有watch的進度，標頭的revision是%d",
		"the stream breaks":                                     "stream中斷",
		"resumes at":                                            "接續的revision",
		"the caller gets a report":                              "呼叫端收到回報",
		"reports":                                               "回報",
		"new reports":                                           "新的回報",
		"reports of the first":                                  "第一個watch的回報",
		"reports of the second":                                 "第二個watch的回報",

		// The retries.
		"the caller makes a %s; the server will answer %v, then OK":                                              "呼叫端發出%s；伺服器會依序回覆%v，之後都回覆OK",
		"the context ends during the first attempt; there is a second endpoint, so c.pause returns true at once": "context在第一次嘗試途中結束；因為還有第二個端點，c.pause會立刻傳回true",
		"the context ends during the first pause":                                                                "context在第一次等待途中結束",
		"MaxUnaryRetries is 2":              "MaxUnaryRetries是2",
		"MaxUnaryRetries is 3":              "MaxUnaryRetries是3",
		"DisableRetry is set":               "設定了DisableRetry",
		"both pauses, without their jitter": "兩次等待的總時間（不計隨機的增減）",
		"calls":                             "送出的呼叫與結果",
		"attempts":                          "嘗試次數",
		"milliseconds":                      "經過的毫秒數",
	})
}
