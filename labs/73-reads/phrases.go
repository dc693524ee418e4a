package reads

import "insideetcd/labs/explain"

func init() {
	explain.Chinese(map[string]string{
		"a transaction with one compare and %s":                      "交易含有一個比較，以及%s",
		"a %s read; authentication is on: %t; a leader is known: %t": "%s讀取；已啟用認證：%t；知道Leader是誰：%t",
		"next step":                                         "下一步",
		"  meanwhile the accounts change":                   "  這段期間帳號有變動",
		"argument of permitted":                             "permitted的引數",
		"read %d begins; the applied index is %d":           "讀取%d開始；目前套用到索引%d",
		"read %d is cancelled":                              "讀取%d被取消",
		"request %d was sent":                               "請求%d已送出",
		"the leader answers request %d with index %d":       "Leader回覆請求%d，索引是%d",
		"the entries up to index %d are applied one by one": "逐筆套用到索引%d",
		"another member becomes the leader":                 "另一個成員成為Leader",
		"time passes: %v":                                   "經過%v",
		"the server stops":                                  "伺服器停止",
		"Stop has returned":                                 "Stop已返回",
		"result of read %d":                                 "讀取%d的結果",
		"  the follower sends ReadIndex request %d":         "  follower送出ReadIndex請求%d",
		"requests":                       "請求數",
		"requests before the first read": "第一次讀取之前的請求數",
		"records of hop.Waiting":         "hop.Waiting的記錄",
		"records of hop.CaughtUp":        "hop.CaughtUp的記錄",
		"records of hop.Woken":           "hop.Woken的記錄",
	})
}
