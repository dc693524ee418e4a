package demo

import (
	"math"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch07-server/apply"
)

// fullFilm shows the database file against its quota, and the alarms as barriers in front of it.
func fullFilm(story lang.Story, m *member) *film {
	// The exact sizes vary from run to run, so they are rounded.
	inMiB := func(bytes int64) float64 { return math.Round(float64(bytes) / mib) }

	f := newFilm(story, "quota", fullWords, fullCaptions)
	f.observe = func() facts {
		state := facts{
			"quota":     inMiB(quotaBytes),
			"file":      inMiB(m.Backend().Size()),
			"compacted": m.KV().FirstRev() > 0,
			"lanes":     []string{"put, txn", "del, compact", "get, defrag, disarm"},
			"barriers": []facts{
				{"alarm": "CORRUPT", "lanes": 2, "refusal": apply.ErrCorrupt.Error()},
				{"alarm": "NOSPACE", "lanes": 1, "refusal": apply.ErrNoSpace.Error()},
			},
		}
		for _, raised := range m.Alarms() {
			state[raised.Alarm.String()] = true
		}
		return state
	}
	return f
}

var fullWords = map[string]lang.Text{
	"file":    {EN: "File: {} MiB", ZH: "檔案：{} MiB"},
	"quota":   {EN: "quota {} MiB", ZH: "配額{} MiB"},
	"used":    {EN: "old values\nof big", ZH: "big的\n歷史值"},
	"free":    {EN: "free pages", ZH: "空閒頁"},
	"history": {EN: "File size and alarms after each request", ZH: "每個請求之後的檔案大小和警報"},
}

var fullCaptions = []caption{{
	Request: "put k one",
	EN:      "The database is almost empty.",
	ZH:      "資料庫幾乎是空的。",
}, {
	Request: "put big, put big, …",
	EN:      "The history of one key reaches the quota, and raises NOSPACE.",
	ZH:      "一個鍵的歷史用完了配額，引發NOSPACE警報。",
}, {
	Request: "get k",
	EN:      "Reads continue under the alarm.",
	ZH:      "警報期間仍然可以讀取。",
}, {
	Request: "restart",
	EN:      "The alarm is in the database, so a restart does not end it.",
	ZH:      "警報存在資料庫中，重新啟動也不會解除。",
}, {
	Request: "txn { txn { put big } }",
	EN:      "A put inside two transactions is refused too.",
	ZH:      "包在兩層交易裡的put也被拒絕。",
	Expect:  facts{"result": apply.ErrNoSpace},
}, {
	Request: "del big",
	EN:      "A delete is allowed, but frees nothing.",
	ZH:      "可以刪除，但是不會釋放空間。",
	Expect:  facts{"result": "OK"},
}, {
	Request: "compact",
	EN:      "A compaction removes the history. The file keeps its size.",
	ZH:      "壓縮清除了歷史，檔案大小卻不變。",
	Expect:  facts{"result": "OK"},
}, {
	Request: "defrag",
	EN:      "Only a defragmentation shrinks the file.",
	ZH:      "只有碎片整理才能縮小檔案。",
	Expect:  facts{"file": 0},
}, {
	Request: "put k two",
	EN:      "The put is still refused: the alarm decides, not the size.",
	ZH:      "put仍然被拒絕：決定的是警報，不是檔案大小。",
	Expect:  facts{"file": 0},
}, {
	Request: "disarm",
	EN:      "The operator ends the alarm.",
	ZH:      "管理者解除警報。",
	Expect:  facts{"result": "OK"},
}, {
	Request: "put k two",
	EN:      "Now the put succeeds.",
	ZH:      "現在put成功了。",
	Expect:  facts{"result": "OK"},
}, {
	Request: "del k",
	EN:      "Under CORRUPT even a delete is refused.",
	ZH:      "在CORRUPT警報下，連刪除也被拒絕。",
}, {
	Request: "get k",
	EN:      "Reads continue under CORRUPT too.",
	ZH:      "在CORRUPT警報下也可以讀取。",
}}
