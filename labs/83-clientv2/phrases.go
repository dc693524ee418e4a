package v2client

import "insideetcd/labs/explain"

func init() {
	explain.Chinese(map[string]string{
		"no connection":                  "無法連線",
		"%s, then the connection breaks": "%s，接著連線中斷",
		"empty body":                     "本文是空的",
		"the client has the endpoints %v, and begins at the first": "客戶端的endpoint是%v，從第一個開始",
		"number of requests":                               "請求數",
		"the program calls %s":                             "程式呼叫%s",
		"the program creates a watcher with AfterIndex %d": "程式建立watcher，AfterIndex是%d",
		"result": "結果",
		"method, URL, Host and value of the last request":     "最後一個請求的方法、URL、Host和值",
		"the target gets the password":                        "目標收到密碼",
		"the write is sent again":                             "重送寫入",
		"endpoints of the requests":                           "各請求的endpoint",
		"while this write waits at e1, there is another call": "這次寫入還在等e1回覆時，又有另一個呼叫",
		"endpoint of the last call":                           "最後一個呼叫的endpoint",
		"waitIndex of the requests":                           "各請求的waitIndex",
		"milliseconds in this call":                           "這次呼叫經過的毫秒數",
		"the program calls Next with a timeout of %v":         "程式呼叫Next，時限是%v",
		"the program follows /k; recursive is %t":             "程式對/k呼叫Follow，recursive是%t",
		"the follower's next step":                            "follower的下一步",
		"ctx is passed on":                                    "有傳入ctx",
		"key, Recursive, Sort and Quorum of Get":              "Get的鍵、Recursive、Sort和Quorum",
		"key and Recursive of the watcher":                    "watcher的鍵和Recursive",
		"the key is missing, and the store is at index 30":    "鍵不存在，store的索引是30",
		"fewer than 1000 requests":                            "請求少於1000個",

		"changes since the state at index %d: %d; distance: %d": "索引%d的狀態之後有%d個變更，索引相差%d",
	})
}
