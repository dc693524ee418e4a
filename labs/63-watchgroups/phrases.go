package watchgroups

import "insideetcd/labs/explain"

func init() {
	explain.Chinese(map[string]string{
		// What happens.
		"revision %d: %s":                        "revision %d：%s",
		"revisions %d to %d: %s each":            "revision %d到%d：每一個都是%s",
		"W%d watches %c from revision %d":        "W%[1]d從revision %[3]d開始watch %[2]c",
		"W%d requests progress":                  "W%d請求進度通知",
		"one step of the sync loop":              "sync loop執行一步",
		"compaction at %d":                       "在revision %d壓縮",
		"the receiver takes the responses":       "接收端取走回覆",
		"only W1 has prevKV":                     "只有W1設定了prevKV",
		"deliver panics":                         "deliver發生panic",
		"advance panics":                         "advance發生panic",
		"W1 and W2 are canceled during the read": "W1和W2在讀取期間被取消",

		"W2 has to wait for the next pass; the receiver requests progress for all watchers (W-1)":    "W2必須等到下一輪；接收端請求所有watcher的進度通知（W-1）",
		"revision 4 did not fit; to see where W1 continues, the test empties the store and keeps W1": "revision 4放不下；為了看出W1從哪裡繼續，測試清空store，但是保留W1",

		// What is checked.
		"responses":                           "回覆",
		"watchers":                            "各狀態的watcher數",
		"events":                              "事件",
		"missing events":                      "遺漏的事件",
		"missing events of W%d":               "W%d遺漏的事件",
		"panic":                               "panic（none表示沒有）",
		"the stream":                          "stream（released表示已解鎖，locked表示仍鎖住）",
		"a response was offered and flushed":  "已放入回覆並呼叫flush",
		"error for another watcher with ID 1": "另一個watcher使用ID 1時的錯誤",
		"a response after the last one":       "watcher結束之後還有回覆",
		"progress goes back":                  "進度倒退",
		"it needs a compacted revision":       "它需要的revision已被壓縮",
		"the sync loop ends":                  "sync loop會結束",

		// The trace.
		"All watchers share one stream. +a!! fits only into an empty stream.":                       "所有watcher共用一個stream。+a!!只放得進空的stream。",
		"only now the sync loop runs; the receiver takes all responses, until no watcher is behind": "sync loop到這時才開始執行；接收端持續取走所有回覆，直到沒有watcher落後",
	})
}
