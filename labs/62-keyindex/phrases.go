package keyindex

import "insideetcd/labs/explain"

func init() {
	explain.Chinese(map[string]string{
		// What happens.
		"on disk: %s":     "磁碟上的記錄：%s",
		"restarted":       "重新啟動",
		"+%s, aborted":    "+%s，隨後取消",
		"compacted at %d": "在%d壓縮",
		"the compaction does not come to its end":                               "壓縮一直沒有結束",
		"the newest record of k is %s":                                          "k最新的記錄是%s",
		"2.0 was compacted; the record of 3.0 has create revision 2, version 2": "2.0已被壓縮；3.0這筆記錄的create_revision是2，version是2",
		"then a compaction at %d, and one more put of k at %d\n":                "接著在%d壓縮，然後在%d再put一次k\n",

		// What is checked.
		`generations of "k"`:      "k的generation",
		"generations of %s":       "%s的generation",
		"the record":              "寫入的記錄",
		"the newest record of %s": "%s最新的記錄",
		"k on disk":               "k在磁碟上的記錄",
		"%s on disk":              "%s在磁碟上的記錄",
		"a read of %s at %d":      "在%[2]d讀取%[1]s",
		"a read of k at %d":       "在%d讀取k",
		"a read of k at 2":        "在2讀取k",
		"a read of k at 3":        "在3讀取k",
		"a read of k at 9":        "在9讀取k",
		"a read of x at 2":        "在2讀取x",
		"a read of x at 13":       "在13讀取x",
	})
}
