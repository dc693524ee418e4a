package applying

import "insideetcd/labs/explain"

func init() {
	explain.Chinese(map[string]string{
		// The cost.
		"Success has %d puts, Failure %d; each costs %d bytes":                              "Success有%d個put，Failure有%d個；每個的成本是%d個位元組",
		"a deletion, which costs nothing, is added to each branch":                          "兩個分支各加上一個刪除，刪除的成本是0",
		"one branch has a deletion and %d puts, the other %d puts; each put costs %d bytes": "一個分支有一個刪除和%d個put，另一個有%d個put；每個put的成本是%d個位元組",
		"bytes":                         "位元組數",
		"bytes if the first is Success": "前者是Success時的位元組數",
		"bytes if the first is Failure": "前者是Failure時的位元組數",

		// The transactions.
		"if version(a) = 1 then put a else put b":                                       "如果version(a) = 1，就put a，否則put b",
		"if version(%s) = %d then put %[1]s else delete %[1]s":                          "如果version(%s) = %d，就put %[1]s，否則刪除%[1]s",
		"if version(a) = 9 else { put a; { if version(a) = 2 then put b else put c } }": "如果version(a) = 9，就什麼都不做，否則｛put a；｛如果version(a) = 2，就put b，否則put c｝｝",
		"put %s=v":                          "執行put %s=v",
		"b does not exist":                  "b不存在",
		"from here on every read fails":     "從這裡開始，每次讀取都失敗",
		"success without compares":          "沒有任何比較時執行Success分支",
		"value(a) = v":                      "比較value(a) = v成立",
		"version(a) = 1 and version(a) = 2": "比較version(a) = 1和version(a) = 2都成立",
		"version(b) = 0":                    "比較version(b) = 0成立",
		"version(b) = 1":                    "比較version(b) = 1成立",
		`the compare value(b) = "" holds`:   `比較value(b) = ""成立`,
		`the compare value(b) != "x" holds`: `比較value(b) != "x"成立`,
		"versions in [a, c) = 1":            "區間[a, c)的version都是1",
		"versions in [a, e) = 1":            "區間[a, e)的version都是1",
		"versions of a and b":               "a和b的version",
		"versions of b and c":               "b和c的version",
		"version of %s":                     "%s的version",

		// The guard.
		"entry 7: %s; fits before its execution: %t, after it: false; its own error: %v": "條目7：%s；執行前是否放得下：%t，執行後：false；條目本身的錯誤：%v",
		"%s; the database has %d of %d bytes":                                            "%s；資料庫已使用%d個位元組，上限是%d",
		"alarm %v active: %t":                                                            "是否有%v警報：%t",
		"delete":                                                                         "刪除",
		"list alarms":                                                                    "列出警報",
		"executed entries":                                                               "已執行的條目",
		"error":                                                                          "錯誤",
		"has a response":                                                                 "有回覆內容",
		"calls of raise":                                                                 "呼叫raise的次數",
	})
}
