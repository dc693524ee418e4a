package reads

import "insideetcd/labs/explain"

func init() {
	explain.Chinese(map[string]string{
		"node 1 starts in term 1, with last index 3, commit index 2 and %s":           "節點1啟動：任期1，最後索引3，提交索引2，%s",
		"leader 2 sends a heartbeat with commit index 3":                              "Leader 2送來心跳，提交索引是3",
		"it wins term 2, and appends its empty entry at index 4":                      "它在任期2當選，在索引4追加空條目",
		"it appends proposals up to index %d":                                         "它追加提案，直到索引%d",
		"all voters acknowledge the entries up to %d":                                 "所有投票成員都確認收到索引%d為止的條目",
		"it has applied the entries up to %d":                                         "它已套用到索引%d",
		"read %s arrives":                                                             "讀取%s到達",
		"node %d answers round %d":                                                    "節點%d回覆第%d輪",
		"ticks that pass (with a lease or a waiting read, each begins a round): %d":   "經過%d個tick（使用租約或有讀取在等待時，每個tick都開始新的一輪）",
		"reads answered so far, as name@index":                                        "至今回覆的讀取（名稱@索引）",
		"rounds of the heartbeats so far (0: none)":                                   "至今各次心跳的輪次（0表示沒有輪次）",
		"read c arrives with From 1, and read d with From 3":                          "讀取c（From是1）和讀取d（From是3）到達",
		"forwarded reads, as name→node":                                               "轉送的讀取（名稱→節點）",
		"before the next Ready, the leader answers a with index 2 and b with index 9": "下一個Ready之前，Leader用索引2回覆a，用索引9回覆b",
		"node 3 answers a heartbeat without a context":                                "節點3回覆一個沒有context的心跳",
		"leaseTicks is 15; round n begins at tick n; with a lease, reads do not wait": "leaseTicks是15；第n輪在第n個tick開始；持有租約時，讀取會立刻得到回覆",
		"it applies the changes [%s] with %s":                                         "它套用變更[%s]，方式是%s",
		"configuration":                                                               "組態",
		"returned ConfState":                                                          "傳回的ConfState",
		"it panics with: %s":                                                          "panic的內容：%s",
		"the text has %q":                                                             "訊息包含%q",
		"role, with StepDownOnRemoval":                                                "角色（已啟用StepDownOnRemoval）",
		"its leader":                                                                  "它的Leader",
		"last index":                                                                  "最後索引",
		"indexes of the empty changes that it has sent":                               "已送出的空變更的索引",
		"still joint":    "仍是聯合組態",
		"answered reads": "回覆的讀取數",
		"newly answered reads with From 0, 1, 2 and 3": "這次回覆的讀取數（From依序是0、1、2、3）",
		"%d reads arrive with From %d":                 "%d個讀取到達，From是%d",
		"entry 31 is an empty ConfChangeV2":            "條目31是空的ConfChangeV2",
	})
}
