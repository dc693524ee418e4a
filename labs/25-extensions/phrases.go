package extensions

import "insideetcd/labs/explain"

func init() {
	explain.Chinese(map[string]string{
		// The stories.
		"%s\n\nanother cluster:\n%s":                          "%s\n\n另一個叢集：\n%s",
		"ElectionTicks is %d":                                 "ElectionTicks是%d",
		"ticks since the heartbeat: %d":                       "收到心跳之後已經過%d個tick",
		"a client asks for read %d":                           "客戶端送來讀取%d",
		"Transfer(%d) is called":                              "呼叫Transfer(%d)",
		"tick %d of the transfer":                             "轉移的第%d個tick",
		"clients ask for 2000 reads, and no follower answers": "客戶端送來2000個讀取，但沒有Follower回覆",
		"LeaseRead is %t; a lease lasts 9 ticks, and the stamp of the next reply is %d ticks old": "LeaseRead是%t；租約為期9個tick，下一個回覆帶的是%d個tick之前的Stamp",

		// What is checked.
		"role":                    "角色",
		"leader":                  "Leader",
		"term":                    "任期",
		"vote":                    "投票對象",
		"error":                   "錯誤",
		"reply":                   "回覆",
		"reads answered":          "已回覆的讀取數",
		"answered":                "已回覆的讀取",
		"answered again":          "重複回覆的讀取",
		"reads accepted":          "接受的讀取數",
		"role at its own timeout": "自己逾時之後的角色",
		"error of Propose":        "Propose傳回的錯誤",

		// The messages.
		"request":                        "請求",
		"term of the request":            "請求的任期",
		"term of the grant":              "同意時回覆的任期",
		"term of the refusal":            "拒絕時回覆的任期",
		"the reply waits for the save":   "回覆等到寫入磁碟才送出",
		"PreVote to":                     "PreVote的收件者",
		"PreVoteReply to":                "PreVoteReply的收件者",
		"RequestVote to":                 "RequestVote的收件者",
		"ReadIndexReply to":              "ReadIndexReply的收件者",
		"TimeoutNow to":                  "TimeoutNow的收件者",
		"PreVote before the timeout to":  "逾時之前PreVote的收件者",
		"heartbeats to":                  "心跳的收件者",
		"more heartbeats to":             "額外心跳的收件者",
		"sent":                           "送出的訊息",
		"messages sent by the last call": "最後一次呼叫送出的訊息數",
	})
}
