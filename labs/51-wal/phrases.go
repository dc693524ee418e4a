package tornlog

import "insideetcd/labs/explain"

func init() {
	explain.Chinese(map[string]string{
		// The log.
		"term %d vote %d commit %d":          "任期%d、投給%d、提交索引%d",
		"entry %d/%d":                        "條目%d/%d",
		"state %s":                           "HardState：%s",
		"Save %s, %s":                        "Save %s，%s",
		"Save %s, of %d bytes":               "Save %s，共%d個位元組",
		"read from the snapshot at %d/%d on": "從快照%d/%d之後開始讀取",
		"error":                              "錯誤",
		"entries":                            "條目",
		"data of entry %s":                   "條目%s的資料",

		// Lost entries.
		"the log ends at index %d, HardState.Commit is %d, the backend's consistent index %d": "日誌到索引%d為止，提交索引是%d，consistent index是%d",
		"no error":                             "沒有錯誤",
		"an error":                             "傳回錯誤",
		"an error that wraps ErrLostEntries":   "包裝ErrLostEntries的錯誤",
		"an error that says %q":                "錯誤的文字包含%q",
		"is the error ErrSliceOutOfRange":      "錯誤是否為ErrSliceOutOfRange",
		"is Verify's error ErrSliceOutOfRange": "Verify的錯誤是否為ErrSliceOutOfRange",

		// Repair.
		"Repair cuts nothing off":            "Repair沒有截掉任何內容",
		"Repair cuts the log off at byte %d": "Repair在位置%d截掉日誌",
		"error of Repair":                    "Repair的錯誤",
		"cut off":                            "是否截掉",
		"cut off at byte":                    "截掉的位置",
		"the log then ends at byte":          "之後日誌結束的位置",
		"Repair refuses with a *DamageError": "Repair以*DamageError拒絕",
		"torn":                               "是否算不完整",
		"damaged at byte":                    "損壞的位置",
		"the file has changed":               "檔案是否改變",
		"sectors tried":                      "試過的磁區數",
		"type of the fourth record":          "第四筆記錄的類型",

		// Damage.
		"the file ends at byte %d, in the record that begins at byte %d":            "檔案在位置%d結束，斷在從位置%d開始的記錄裡",
		"from byte %d on all is zero, in the record that begins at byte %d":         "記錄從位置%[2]d開始，而檔案從它中途的位置%[1]d起全是零",
		"bytes %d to %d are zero, in the last record, bytes %d to %d":               "位置%d到%d全是零，位於最後一筆記錄（位置%d到%d）",
		"bytes %d to %d are zero, and the file ends with the record":                "位置%d到%d全是零，而且檔案在這筆記錄的結尾結束",
		"bit %d of byte %d is flipped, in the last record, bytes %d to %d":          "位置%[2]d的位元%[1]d翻轉，位於最後一筆記錄（位置%[3]d到%[4]d）",
		"bytes %d to %d are zero, which is no sector, in the last record":           "最後一筆記錄裡，位置%d到%d全是零，但這不是一個完整的磁區",
		"bytes %d to %d are zero, in the record of entry 1/1, bytes %d to %d":       "位置%d到%d全是零，位於條目1/1的記錄（位置%d到%d）",
		"the record of entry 1/1 ends in 700 zeros, and entry 1/2 stands behind it": "條目1/1的記錄以700個零結尾，後面還有條目1/2",
		"from byte %d on all is zero, but for the last byte of the file":            "從位置%d起全是零，只有檔案的最後一個位元組例外",
		"bit %d of byte %d is flipped, in the length field of entry 1/1":            "位置%[2]d的位元%[1]d翻轉，位於條目1/1的長度欄位",

		"the last length field says 256 bytes too many, and the file ends just after the length inside the record": "最後一個長度欄位的值多了256，而檔案剛好在記錄內部的長度之後結束",
		"the last length field is invalid, and the file ends in the data of its record":                            "最後一個長度欄位無效，而檔案在這筆記錄的資料中途結束",

		// The variant.
		"the length field of the last record says %d bytes, and %s": "最後一筆記錄的長度是%d個位元組，而且%s",
		"the file ends in it":    "檔案在記錄的中途結束",
		"it ends in zeros":       "記錄的結尾全是零",
		"a sector in it is zero": "記錄裡有一個磁區全是零",

		// Power cuts.
		"Save %s, %s: %v":                        "Save %s，%s：%v",
		"Save %s: %v":                            "Save（%s）：%v",
		"the power fails":                        "斷電",
		"done":                                   "完成",
		"power is back; %v":                      "恢復供電；%v",
		"Repair mends what a power cut has left": "Repair能修復斷電留下的日誌",
		"the log opens after a power cut":        "斷電之後能開啟日誌",
		"read %s, %s":                            "讀到%s，%s",
		"%s, and any number of %s":               "%s，再加上%s開頭的任意幾個",
		"a HardState of %v":                      "HardState是%v的其中之一",
		"nothing was promised beyond the log":    "提交索引和consistent index都沒有超過日誌",
		"a bit of byte %d is flipped in %s, in the record at byte %d": "%[2]s的位置%[1]d有一個位元翻轉，位於從位置%[3]d開始的記錄",
		"Repair refuses with a *DamageError that is not torn":         "Repair以*DamageError拒絕，而且Torn是false",

		// TestMutant.

		// The trace.
		"%s\n\nbyte  record, entries as term/index\n":                                                    "%s\n\n位置  記錄（位置以位元組計；條目以「任期/索引」表示）\n",
		"\nThe last Save does not return: the power fails, and then the file is zero from byte %d on.\n": "\n最後一次Save還沒返回就斷電，檔案從位置%d起全是零。\n",
	})
}
