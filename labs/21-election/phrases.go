package election

import "insideetcd/labs/explain"

func init() {
	explain.Chinese(map[string]string{
		// The stories.
		"%s\nanother cluster:\n%s":                                     "%s\n另一個叢集：\n%s",
		"server %d sends %v (term %d) %v":                              "節點%d送來%v（任期%d）%v",
		"server 1 answers: %v":                                         "節點1回覆：%v",
		"a client asks for a linearizable read":                        "客戶端要求線性一致的讀取",
		"ElectionTicks is %d; resetElectionTimer draws the timeout %d": "ElectionTicks是%d；resetElectionTimer抽到的逾時是%d",

		// What is checked.
		"role":                           "角色",
		"leader":                         "Leader",
		"term":                           "任期",
		"vote":                           "投票對象",
		"PreVote to":                     "PreVote的收件者",
		"RequestVote to":                 "RequestVote的收件者",
		"RequestVoteReply to":            "RequestVoteReply的收件者",
		"AppendEntries to":               "AppendEntries的收件者",
		"the reply waits for the save":   "回覆等到寫入磁碟才送出",
		"the requests wait for the save": "請求等到寫入磁碟才送出",
		"saved":                          "寫入磁碟的狀態",
		"ticks until it campaigns":       "參選之前經過的tick數",

		// Granting a vote.
		"granted":                   "同意投票",
		"granted again":             "再次同意投票",
		"granted (%s)":              "同意投票（%s）",
		"the vote for 2 is granted": "同意投給節點2",
		"the vote for 3 is granted": "同意投給節點3",
		"the vote for 3, who asks again because the answer was lost, is granted": "節點3因為回覆遺失而再問一次，仍然同意",
		"both logs are empty":             "兩份日誌都是空的",
		"the same last entry":             "最後一個條目相同",
		"the same last term and longer":   "最後的任期相同，Candidate的日誌較長",
		"the same last term and shorter":  "最後的任期相同，Candidate的日誌較短",
		"a later last term and shorter":   "Candidate最後的任期較新，日誌較短",
		"an earlier last term and longer": "Candidate最後的任期較舊，日誌較長",
		"an empty log":                    "Candidate的日誌是空的",

		// Becoming leader.
		"role with %d of %d votes":                            "得到%d票（共%d票）時的角色",
		"role with the votes of 1, 4 and 2":                   "得到節點1、4、2的票之後的角色",
		"last entry index/term":                               "最後一個條目的索引／任期",
		"its command":                                         "這個條目的命令",
		"previous entry in the first AppendEntries":           "第一個AppendEntries所指的前一個條目",
		"matchIndex of %d":                                    "節點%d的matchIndex",
		"AppendEntries are sent":                              "送出了AppendEntries",
		"reads answered before entry 3 is committed":          "條目3提交之前回覆的讀取數",
		"reads answered after entry 3 is committed":           "條目3提交之後回覆的讀取數",
		"reads answered without a reply to a later heartbeat": "之後的心跳還沒得到回覆，就已回覆的讀取數",
	})
}
