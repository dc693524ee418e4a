package appendlog

import "insideetcd/labs/explain"

func init() {
	explain.Chinese(map[string]string{
		// What happens.
		"a new log; a segment is full at %d bytes":                 "新的日誌；日誌檔案達到%d位元組就算寫滿",
		"the disk fails at: %s":                                    "這次磁碟操作失敗了：%s",
		"%s with %d bytes of data":                                 "%s，帶有%d位元組的資料",
		"SaveSnap writes the file of %s":                           "SaveSnap寫入%s的檔案",
		"SaveSnapshot writes and syncs the record of %s":           "SaveSnapshot寫入並同步%s的記錄",
		"unsafeNoFsync is set":                                     "設定了unsafeNoFsync",
		"the records have %d bytes":                                "記錄共有%d位元組",
		"the power fails (%s)":                                     "斷電了（%s）",
		"the log is closed":                                        "日誌已關閉",
		"while Save writes, another goroutine calls ReleaseLockTo": "Save正在寫入時，另一個goroutine呼叫ReleaseLockTo",
		"the file of snapshot 2/6 is damaged":                      "快照2/6的檔案損壞了",
		"the last record is torn":                                  "最後一筆記錄只寫了一部分",
		"%s has %s":                                                "%s裡有%s",
		"undecodable %s":                                           "無法解碼的%s記錄",
		"the process is killed, and loses the buffer of its encoder; no segment was full": "行程被強制終止，編碼器緩衝區的內容遺失了；過程中沒有任何日誌檔案寫滿",

		// What is checked.
		"loaded":                                 "載入的快照",
		"valid":                                  "有效的快照",
		"calls":                                  "磁碟操作",
		"calls after the failure":                "失敗之後的磁碟操作",
		"synced":                                 "做了同步",
		"segments":                               "日誌檔案",
		"entries and states in %s":               "%s裡的條目和狀態",
		"openSegment has locked the new segment": "openSegment已鎖定新的日誌檔案",
		"0.tmp is still open":                    "0.tmp還沒關閉",
		"that call returns before Save":          "那個呼叫比Save先返回",
		"error":                                  "錯誤",
		"an error is returned":                   "傳回了錯誤",
		"error of Save":                          "Save的錯誤",
		"error of the next Save":                 "下一次Save的錯誤",
		"error when the log is read":             "讀取日誌時的錯誤",
		"error when the snapshot is chosen":      "選擇快照時的錯誤",
		"Save returns the disk's error":          "Save傳回磁碟的錯誤",
		"the last call returns the disk's error": "最後一次呼叫傳回磁碟的錯誤",
		"%s after the restart":                   "重新啟動後的%s",
		"last index":                             "最後一個索引",
		"index of the snapshot":                  "快照索引",
		"term":                                   "任期",
		"vote":                                   "投票",
	})
}
