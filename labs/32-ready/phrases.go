package ready

import "insideetcd/labs/explain"

func init() {
	explain.Chinese(map[string]string{
		// Saving and planning.
		"%s fails": "%s失敗",
		"storage has a snapshot up to 9, and refuses one up to 5": "storage已有到9為止的快照，會拒絕到5為止的快照",
		"last index of storage during %s":                         "執行%s時，storage的最後一個索引",
		"last index of storage":                                   "storage的最後一個索引",
		"error":                                                   "錯誤",
		"calls of log":                                            "對log的呼叫",
		"number of calls of log":                                  "呼叫log的次數",
		"the error is returned":                                   "傳回了這個錯誤",
		"one of the two is nil":                                   "SendNow和SendAfterSave有一個是nil",
		"the entries 2, 4 and 6 change the configuration":         "條目2、4、6是成員變更",
		"ConfChange for Entries [4 5 6], CommittedEntries %v":     "Entries是[4 5 6]、CommittedEntries是%v時的ConfChange",

		// Flow control.
		"node 1 of %v campaigns; entry 1 is applied, and its empty entry will be %d": "叢集%v的節點1發起選舉；條目1已套用，它當選後的空條目會在索引%d",
		"node 2 votes for it":                                                              "節點2投票給它",
		"node %d acknowledges the entries up to %d":                                        "節點%d確認了到%d為止的條目",
		"node 2 answers a heartbeat":                                                       "節點2回覆心跳",
		"node 2 refuses the first probe: its log ends at 1":                                "節點2拒絕第一次探測：它的日誌只到1",
		"node 2 is reported as unreachable":                                                "應用程式回報節點2無法連線",
		"the leader handles it":                                                            "Leader處理這個訊息",
		"a message holds 2 entries of 10 bytes, and the window %d messages":                "一個訊息容得下2個各10位元組的條目，視窗容得下%d個訊息",
		"the next probe has the entries 2 and 3":                                           "下一次探測帶有條目2和3",
		"%v, ProbeSent %t; a window of 2 messages or 100 bytes holds messages of %v bytes": "%v，ProbeSent是%t；視窗的上限是2個訊息或100位元組，其中各訊息的位元組數是%v",
		"9 is committed while the window of node 2 is full":                                "條目9提交時，節點2的視窗是滿的",
		"the log is compacted up to 8, and the snapshot is not available yet":              "日誌已壓縮到8，快照還沒準備好",
		"a learner in StateProbe, Match 0, Next 100; no probe was sent":                    "Learner處於StateProbe，Match是0，Next是100；還沒送出探測",
		"StateReplicate, IsLearner %t, Match %d, a window of %d messages":                  "StateReplicate，IsLearner是%t，Match是%d，視窗容得下%d個訊息",
		"IsPaused with %d messages in flight and Next %d":                                  "%d個訊息尚未確認、Next是%d時的IsPaused",
		"messages in the window":                                                           "視窗裡的訊息個數",
		"bytes in the window":                                                              "視窗裡的位元組數",
		"entries of each MsgApp to node 2":                                                 "送給節點2的各個MsgApp所帶的條目",
		"the leader stops calling sendAppend":                                              "Leader停止呼叫sendAppend",

		// Changes of the configuration.
		"a proposal from index %d on: %s": "從索引%d開始的提案：%s",
		"add node %d":                     "加入節點%d",
		"add node 2":                      "加入節點2",
		"add node 3":                      "加入節點3",
		"a write":                         "一筆寫入",
		"a write, add node 2, add node 3": "一筆寫入、加入節點2、加入節點3",
		"add node 2, remove node 1":       "加入節點2、移除節點1",
		"remove the only voter":           "移除唯一的投票成員",
		"a damaged change":                "內容損壞的變更",
		"an EntryConfChangeV2 leaves a joint configuration, but there is none":                    "用EntryConfChangeV2離開聯合共識，但目前不在聯合共識中",
		"it is committed, but not applied":                                                        "它已提交，但尚未套用",
		"committed up to %d, applied up to %d":                                                    "已提交到%d，已套用到%d",
		"DisableConfChangeValidation is set":                                                      "設定了DisableConfChangeValidation",
		"its application declines each change when it applies it, so node 1 stays the only voter": "應用程式在套用時取消每個變更，所以節點1始終是唯一的投票成員",
		"entries":                "條目（kept表示保留，empty表示變成空條目）",
		"refused entry":          "被拒絕的條目",
		"\n\nanother cluster:\n": "\n\n另一個叢集：\n",
	})
}
