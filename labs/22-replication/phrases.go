package replication

import "insideetcd/labs/explain"

func init() {
	explain.Chinese(map[string]string{
		// The stories.
		"%s\n\nanother cluster:\n%s":                                              "%s\n\n另一個叢集：\n%s",
		"the terms of its log are %v":                                             "它的日誌中，各條目的任期是%v",
		"it saves its log":                                                        "它把日誌寫入磁碟",
		"its own disk is slow":                                                    "它自己的磁碟很慢",
		"a client asks for a linearizable read":                                   "客戶端要求線性一致的讀取",
		"a snapshot has replaced the entries up to 3":                             "快照已經取代了到索引3為止的條目",
		"server 2 has matchIndex %d and nextIndex %d":                             "節點2的matchIndex是%d，nextIndex是%d",
		"server 5 has led term 3, and has an entry 2/t3 that no other server has": "節點5當過任期3的Leader，只有它有條目2/t3",
		"2/t2 is on a majority, but server 5 can still win the votes of 2, 3 and 4, and replace it": "2/t2已經複製到多數節點，但節點5仍然可能得到節點2、3、4的票，然後取代這個條目",

		// What is checked.
		"role":                         "角色",
		"leader":                       "Leader",
		"error":                        "錯誤",
		"reply":                        "回覆",
		"reads answered":               "已回覆的讀取數",
		"AppendEntriesReply to":        "AppendEntriesReply的收件者",
		"the reply waits for the save": "回覆等到寫入磁碟才送出",
		"replies":                      "回覆的個數",
		"success":                      "成功",
		"RuleLeaders4 is named again":  "再次記錄了規則RuleLeaders4",

		// The follower's log.
		"last index":                        "最後的索引",
		"entries to be saved":               "要寫入磁碟的條目數",
		"entries in the request afterwards": "處理之後請求裡的條目數",
		"terms of the log":                  "日誌各條目的任期",
		"terms of the log from 4 on":        "日誌從索引4起各條目的任期",
		"terms of the log after %s":         "日誌各條目的任期（%s之後）",
		"new entries":                       "收到新的條目",
		"known and new entries":             "收到已有的和新的條目",
		"a late request":                    "收到遲到的請求",
		"a late heartbeat":                  "收到遲到的心跳",
		"a conflict at entry 3":             "條目3發生衝突",
		"a conflict at the last entry":      "最後一個條目發生衝突",

		// After a refusal.
		"message":                                     "訊息",
		"messages sent":                               "送出的訊息",
		"the message has entries":                     "訊息帶有條目",
		"nextIndex (%s)":                              "nextIndex（%s）",
		"the follower's log is too short":             "Follower的日誌太短",
		"the leader has no entry of term 3":           "Leader沒有任期3的條目",
		"the leader has entries of term 2":            "Leader有任期2的條目",
		"nextIndex after the probe itself is refused": "試探也被拒絕之後的nextIndex",
	})
}
