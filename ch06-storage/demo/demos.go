// Package demo contains the demos of chapter 6. Each one is in the file of the same name, and prints
// what happens as it uses a real store. The helpers for the v2 demos are in v2.go, and those for the v3
// demos are in storage.go.
//
// A demo can also produce a picture for the browser, as a series of frames that hold plain data.
// The files whose names end in _picture.go build those frames, and JavaScript in final/course/companion
// draws them.
package demo

import (
	"time"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch01-intro/support/play"
)

// All lists the chapter's demos. The walks in ../book explain them.
var All = []play.Demo{
	{
		Name:    "node",
		Section: "6.1.1",
		Play:    playNode,
		About:   lang.Text{EN: "v2: files, directories and their indexes", ZH: "v2：檔案、目錄和它們的索引"},
	},
	{
		Name:    "event",
		Section: "6.1.2",
		Play:    playEvent,
		About: lang.Text{
			EN: "v2: events, and the history of the last 1000",
			ZH: "v2：事件，以及最近1000個事件的歷史",
		},
	},
	{
		Name:    "hub",
		Section: "6.1.3",
		Play:    playHub,
		About:   lang.Text{EN: "v2: which watchers get an event", ZH: "v2：哪些watcher會收到事件"},
	},
	{
		Name:    "store",
		Section: "6.1.4",
		Play:    playStore,
		About:   lang.Text{EN: "v2: writes, expiry and snapshots", ZH: "v2：寫入、到期與快照"},
	},
	{
		Name:    "bbolt",
		Section: "6.2.1",
		Play:    playBbolt,
		About:   lang.Text{EN: "v3: the pages of the file, commit by commit", ZH: "v3：每次提交之後檔案中的頁"},
	},
	{
		Name:    "backend",
		Section: "6.2.1",
		Play:    playBackend,
		About:   lang.Text{EN: "v3: batch, buffer and defragmentation", ZH: "v3：批次交易、緩衝區與碎片整理"},
	},
	{
		Name:    "mvcc",
		Section: "6.2.1",
		Play:    playMVCC,
		About:   lang.Text{EN: "v3: records, key index, a crash and compactions", ZH: "v3：記錄、鍵索引、當機與壓縮"},
	},
	{
		Name:    "btree",
		Section: "6.2.1",
		Play:    playBtree,
		About:   lang.Text{EN: "v3: how many pages 100 puts write", ZH: "v3：100次put要寫入多少頁"},
	},
	{
		Name:    "reads",
		Section: "6.2.1",
		Play:    playReads,
		About:   lang.Text{EN: "v3: what a read fetches from the file", ZH: "v3：讀取要從檔案取出什麼"},
	},
	{
		Name:    "size",
		Section: "6.2.1",
		Play:    playSize,
		About:   lang.Text{EN: "v3: when the file grows and shrinks", ZH: "v3：檔案什麼時候變大、變小"},
	},
	{
		Name:    "defrag",
		Section: "6.2.1",
		Play:    playDefrag,
		About:   lang.Text{EN: "v3: defragmenting while writes continue", ZH: "v3：一邊寫入，一邊做碎片整理"},
	},
	{
		Name:    "watch",
		Section: "6.2.2",
		Play:    playWatch,
		About: lang.Text{
			EN: "v3: a watcher is synced, unsynced or a victim",
			ZH: "v3：watcher的synced、unsynced與victim狀態",
		},
	},
	{
		Name:    "lessor",
		Section: "6.2.3",
		Play:    playLessor,
		About:   lang.Text{EN: "v3: a lease while the leader changes", ZH: "v3：更換Leader時的租約"},
	},
}

// must and check abort a demo when a call fails or an expectation is not met. They keep error
// handling from obscuring the calls that the demo is meant to show.
var must, check = play.Must, play.Check

// A clock is a fake clock that counts the seconds since a demo began. It moves only when the demo
// sets it.
type clock float64

func (c *clock) now() time.Time { return second(float64(*c)) }

// second returns the time n seconds after the start of a demo. Demos start in the year 2020, because
// the v2 store takes an expiry time before the year 2000 to mean "never expires".
func second(n float64) time.Time {
	start := time.Date(2020, time.January, 1, 0, 0, 0, 0, time.UTC)
	return start.Add(time.Duration(n * float64(time.Second)))
}
