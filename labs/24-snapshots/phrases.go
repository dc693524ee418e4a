package snapshots

import "insideetcd/labs/explain"

func init() {
	explain.Chinese(map[string]string{
		// What happens.
		"the entries up to %d are of term 1, later ones of term 2; committed and applied up to %d": "到索引%d為止的條目屬於任期1，之後的屬於任期2；已提交並套用到%d",
		"the entries up to 50 are committed, but the state machine is still at 40":                 "條目已提交到50，但狀態機只套用到40",
		"the snapshot is lost": "快照遺失了",
		"clients write up to entry 600; server 2 is slow, and is sent only as many as fit into maxWindow": "客戶端寫入到條目600；節點2很慢，Leader只把maxWindow容得下的條目送給它",
		"a client asks for a linearizable read, which waits for round 2":                                  "客戶端要求線性一致讀取，這個讀取要等第2輪的確認",
		"server 2 accepts the message that the leader has just sent":                                      "節點2接受了Leader剛送出的訊息",
		"server 2 sends InstallSnapshot (term %d) %v\n-- %s --":                                           "節點2送來InstallSnapshot（任期%d）%v\n-- %s --",
		"\n\nanother cluster:\n": "\n\n另一個叢集：\n",

		// What is checked.
		"snapshot to be saved":                     "要寫入磁碟的快照",
		"snapshot for the state machine":           "交給狀態機的快照",
		"index of the snapshot":                    "快照的索引",
		"last index":                               "最後一個索引",
		"Compact(1) fails":                         "Compact(1)失敗",
		"Compact(41) fails":                        "Compact(41)失敗",
		"error":                                    "錯誤",
		"InstallSnapshot to":                       "InstallSnapshot的接收者",
		"InstallSnapshotReply to":                  "InstallSnapshotReply的接收者",
		"it waits for a save":                      "它等資料寫入磁碟才送出",
		"the reply waits for the save":             "回覆等資料寫入磁碟才送出",
		"entries sent to server 2":                 "送給節點2的條目",
		"entries to be saved":                      "要寫入磁碟的條目",
		"entries to be applied":                    "等待套用的條目",
		"leader":                                   "Leader",
		"role":                                     "角色",
		"reads answered after a reply of round %d": "收到第%d輪的回覆後，完成的讀取個數",
	})
}
