package servers

import "insideetcd/labs/explain"

func init() {
	explain.Chinese(map[string]string{
		"server 1 of %d starts %s":                    "節點1啟動（共%d個節點）：%s",
		"as %v in term %d, vote %d, log up to %d/t%d": "角色是%v，任期%d，votedFor是%d，日誌到%d/t%d",
		"%d ticks pass":                               "經過%d個tick",
		"after %d ticks: %s":                          "經過%d個tick：%s",
		"server %d sends %v (term %d) %v":             "節點%d送來%v（任期%d）%v",
		"%s: now %s":                                  "%s：現在%s",
		"it has followed the rule %v":                 "它依據的規則是%v",
		"it sends server %d %v (term %d) %v":          "它向節點%d送出%v（任期%d）%v",
		"the rule %q is named":                        "記錄了規則%q",
		"it wins an election, and sends its empty entry in round 1: now %s": "它當選，並在第1輪送出空條目：現在%s",
		"server %d answers round %d: it has saved the log up to %d":         "節點%d回覆第%d輪：到索引%d為止的日誌已寫入磁碟",
		"a client writes: the leader saves and sends entry %d":              "客戶端寫入：Leader把條目%d寫入磁碟並送出",
	})
}
