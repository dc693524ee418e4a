package traffic

import "insideetcd/labs/explain"

func init() {
	explain.Chinese(map[string]string{
		// URLs and reports.
		"b's URLs are %v, and only %s works. Both streams of a dial the first URL at the same time": "b的URL是%v，只有%s能用。a的兩條stream同時連第一個URL",
		"streams to a after a second":                                              "一秒後通往a的stream",
		"streams to a at once":                                                     "一開始通往a的stream",
		"streams to a, half a second after both dials have failed":                 "兩次連線都失敗的半秒後，通往a的stream",
		"while a dials b, the list of b's URLs becomes empty; then the dial fails": "a正在連b時，b的URL清單被清空；接著連線失敗",
		"b is reachable": "連得上b",
		"b has opened the message stream and reads nothing; a sends it %d proposals of 1 MiB": "b建立了message stream卻不讀取；a送給它%d個1 MiB的提案",
		"raft was told of most of them": "其中大部分回報給了raft",
		"b answers no request; a sends %d snapshots without a database, which is what the pipeline holds": "b不回覆任何請求；a送出%d個不含資料庫的快照，剛好塞滿pipeline",
		"raft was told":                       "raft收到的回報（無法連線的次數、快照的結果）",
		"and one more":                        "再送一個",
		"raft was told that b is unreachable": "回報b無法連線的次數",
		"raft was told of snapshots":          "回報的快照結果",

		// Encoding and decoding.
		"a sends %d entries of term %d, after entry %d of term %d": "a在任期%[2]d送出%[1]d個條目，接在任期%[4]d的條目%[3]d之後",
		"first byte (01: short, 02: whole)":                        "第一個位元組（01是短格式，02是完整格式）",
		"the other bytes":                                          "其餘的位元組",
		"nothing is sent for five seconds":                         "五秒內沒有送出任何訊息",
		"two link heartbeats":                                      "兩次連線心跳",
		"then an append":                                           "接著送出一個追加訊息",
		"bytes on the stream":                                      "stream上的位元組",
		"b writes %x":                                              "b寫入%x",
		"raft gets":                                                "raft收到",
		"b announces %s: %x":                                       "b宣稱有%s：%x",
		"a million entries":                                        "一百萬個條目",
		"2^60 entries":                                             "2^60個條目",
		"two entries that are exactly at the limit":                "兩個條目，合計剛好等於上限",
		"two entries that are one byte above the limit, with entryWeight": "兩個條目，連同entryWeight比上限多一個位元組",
		"an entry of 2^62 bytes":               "一個2^62位元組的條目",
		"lengths whose sum wraps around":       "加總後會溢位的長度",
		"an entry that is no protobuf":         "一個條目，但內容不是protobuf",
		"less than 4 MiB were allocated":       "配置的記憶體少於4 MiB",
		"the decoder returns an error at once": "解碼器立刻傳回錯誤",
		"the error is %q":                      "錯誤是%q",
		"it contains \"append of more than\"":  "錯誤包含「append of more than」",

		// The checkpoint and the trace.
		"%v, behind the %d messages that are right":                   "%v，在%d個正確的訊息之後",
		"%d appends, connections broken %d times, %s":                 "%d個追加訊息，連線中斷%d次，%s",
		"what arrives was sent, in that order":                        "收到的都是送出過的訊息，順序也相同",
		"the last message arrives: streams have come back":            "stream已經恢復，最後一個訊息會送達",
		"the last that arrived is %d of %d":                           "最後送達的是第%d個，共送出%d個",
		"raft is told if anything was lost":                           "有遺失就回報給raft",
		"%d lost, told %d times":                                      "遺失%d個，回報%d次",
		"The stream is new: both ends remember term 0 and index 0.":   "stream剛建立：兩端記住的任期和索引都是0。",
		"append %d: term %d, after entry %d of term %d, %d entries\n": "追加訊息%d：任期%d，接在條目%d（任期%d）之後，有%d個條目\n",
		"all in all %d entries in %d bytes":                           "總共%d個條目，%d個位元組",
	})
}
