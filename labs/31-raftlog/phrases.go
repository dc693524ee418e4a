package raftlog

import "insideetcd/labs/explain"

func init() {
	explain.Chinese(map[string]string{
		// The node.
		"node %d starts in term %d with the log %s": "節點%d啟動，任期是%d，日誌是%s",
		"receives %s":                 "收到%s",
		"hands out a Ready":           "交出一個Ready",
		"it is to be written: %s":     "要寫入的條目：%s",
		"is told that %s are written": "得知%s已經寫入",
		"it answers: %s":              "回覆：%s",
		"messages of type %v":         "%v訊息的數量",

		// Votes.
		"%v for a log %s is granted":         "是否同意%v（Candidate的日誌：%s）",
		"empty, as mine":                     "和本節點一樣是空的",
		"equal to mine":                      "和本節點相同",
		"of the same last term and longer":   "最後的任期相同，比較長",
		"of the same last term and shorter":  "最後的任期相同，比較短",
		"of a later last term and shorter":   "最後的任期較大，比較短",
		"of an earlier last term and longer": "最後的任期較小，比較長",
		"empty, and mine is not":             "是空的，而本節點有條目",

		// Appends and refusals.
		"to be written":                   "要寫入的條目",
		"on disk":                         "磁碟上的條目",
		"there is something to do":        "是否還有Ready",
		"the Ready that is being written": "正在寫入的Ready",
		"panic of the next Ready":         "下一個Ready的panic",
		"refused":                         "是否拒絕",
		"hint, term/index":                "Hint（任期/索引）",
		"to":                              "接收的節點",
		"about index":                     "被拒絕的索引",
		"commit":                          "提交索引",

		// The trace.
		"entries as term/index\nnode 1: %s\nnode 2: %s\n": "條目以「任期/索引」表示\n節點1：%s\n節點2：%s\n",
	})
}
