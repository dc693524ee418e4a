package watchers

import "insideetcd/labs/explain"

func init() {
	explain.Chinese(map[string]string{
		// The watchers.
		"watcher of one event":   "單次watcher",
		"stream":                 "非遞迴stream",
		"recursive stream":       "遞迴stream",
		"%s at %s from index %d": "%[2]s的%[1]s（從索引%[3]d開始）",
		"a %s begins":            "建立%s",
		"the %s":                 "%s收到的事件",
		"the stream has ended":   "stream已經結束",
		"its last event":         "它的最後一個事件",

		// The changes.
		"from here on /a is a file": "從這裡開始，/a是檔案",
		"write 101 has waited":      "第101次寫入曾經等待",
		"1–100: set /a; the receiver takes nothing, so its channel is full": "1–100: set /a；接收端沒有取走任何事件，所以channel滿了",
		"that is %d levels below the first watcher, with %d bytes":          "這比第一個watcher的路徑深%d層，值有%d個位元組",
	})
}
