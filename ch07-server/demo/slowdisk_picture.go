package demo

import (
	"insideetcd/ch01-intro/support/lang"
)

// slowDiskFilm shows what waits while the disk of m1 is busy. Measured times would differ in every run,
// so the frames hold the configured intervals, along with the outcome of each stall.
func slowDiskFilm(story lang.Story, m1, m2 *member) *film {
	f := newFilm(story, "stall", slowDiskWords, slowDiskCaptions)
	f.observe = func() facts {
		return facts{"heartbeat": m1.cfg.TickMs, "electionTicks": m1.cfg.ElectionTicks, "leads": m2.Leader() == m1.ID()}
	}
	f.begin()
	return f
}

var slowDiskWords = map[string]lang.Text{
	"hint": {
		EN: "Times are drawn as the demo configures them. The warnings and the election come from its run.",
		ZH: "時間按示範的設定畫出，警告和選舉則來自實際執行的結果。",
	},
	"disk":     {EN: "m1: disk", ZH: "m1：磁碟"},
	"apply":    {EN: "m1: apply loop", ZH: "m1：套用迴圈"},
	"raft":     {EN: "m1: raft loop", ZH: "m1：raft迴圈"},
	"follower": {EN: "A follower", ZH: "某個Follower"},
	"timer":    {EN: "election timer", ZH: "選舉計時器"},
	"saving":   {EN: "WAL sync, {} ms", ZH: "WAL的fsync，{}毫秒"},
	"applying": {EN: "database commit, {} ms", ZH: "資料庫提交，{}毫秒"},
	"millis":   {EN: "{} ms", ZH: "{}毫秒"},
	"waits":    {EN: "waits", ZH: "等待"},
	"beats":    {EN: "heartbeats, {} ms", ZH: "心跳，每{}毫秒"},
	"silence":  {EN: "no heartbeats", ZH: "沒有心跳"},
	"timeout":  {EN: "timeout ≥ {} ms", ZH: "逾時 ≥ {}毫秒"},
	"elected":  {EN: "new\nleader", ZH: "新\nLeader"},
	"logs":     {EN: "m1 logs: {}", ZH: "m1警告：{}"},
}

var slowDiskCaptions = []caption{{
	EN: "While the raft loop waits for the WAL, it sends no heartbeats.",
	ZH: "raft迴圈等待WAL的時候，發不出心跳。",
}, {
	EN: "A slow commit delays the apply loop, but the heartbeats continue.",
	ZH: "提交慢會耽誤套用迴圈，但心跳照常發出。",
}, {
	EN: "The sync outlasts the election timeout, and a follower takes over.",
	ZH: "fsync比選舉逾時還久，一個Follower接任了Leader。",
}}
