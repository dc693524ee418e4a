package ranges

import "insideetcd/labs/explain"

func init() {
	explain.Chinese(map[string]string{
		"revision %d: %s":                                                      "revision %d：%s",
		"a read transaction begins":                                            "讀取交易開始",
		"the store stays locked":                                               "store一直被鎖住",
		"a write transaction begins: [%s]":                                     "寫入交易開始：[%s]",
		"the next writer has to wait":                                          "下一個寫入交易必須等待",
		"the writer calls End":                                                 "寫入交易呼叫End",
		"the writer calls Abort":                                               "寫入交易呼叫Abort",
		"a compaction at %d begins":                                            "開始壓縮到revision %d",
		"a transaction at revision %d reads [a, x) with %+v":                   "位於revision %d的交易讀取[a, x)，選項是%+v",
		"the batch is locked when it is used":                                  "使用batch時，它是鎖住的",
		"a record is put under its revision in BucketKey":                      "記錄以revision為鍵放進BucketKey",
		"the consistent index is set to 0":                                     "consistent index被設成0",
		"FirstRev and Rev of the first reader":                                 "第一個讀取交易的FirstRev和Rev",
		"FirstRev and Rev of the second reader":                                "第二個讀取交易的FirstRev和Rev",
		"the compaction removes records":                                       "壓縮開始移除記錄",
		"the oldest read transaction ends":                                     "最早的讀取交易結束",
		"result":                                                               "結果",
		"a caller reads a, and overwrites the value in its result":             "呼叫者讀取a，然後覆寫結果中的值",
		"a caller reads with %+v":                                              "呼叫者以%+v讀取",
		"Framed begins with the tag":                                           "Framed以FrameTag開頭",
		"a caller reads 1 MiB with a tag, but the memory for lists is used up": "呼叫者指定FrameTag讀取1 MiB，但清單可用的記憶體已經用完",
		"it unlocks the batch":                                                 "它解鎖batch",
		"records in the batch":                                                 "batch中的記錄",
		"consistent index":                                                     "consistent index",
		"revision of the store":                                                "store的revision",
		"it calls publish":                                                     "它呼叫publish",
		"the batch is locked":                                                  "batch是鎖住的",
		"calls of publish":                                                     "呼叫publish的次數",
		"revisions of a in the key index":                                      "a在鍵索引中的revision",
		"the last three records":                                               "最後三筆記錄",
		"the next put to the batch will panic":                                 "下一次寫入batch會panic",
		"growth of %s":                                                         "%s的增加量",
		"number of records, Count and error":                                   "記錄筆數、Count和錯誤",
	})
}
