// Command scene shows the sections of chapter 6, one at a time. The walks in ../../book explain its lines.
//
//	go run ./ch06-storage/cmd/scene
//	go run ./ch06-storage/cmd/scene lessor -lang zh
package main

import (
	"time"

	"insideetcd/ch01-intro/lang"
	"insideetcd/ch01-intro/scene"
)

func main() {
	scene.Main(
		scene.Scene{Name: "node", Section: "6.1.1", Play: playNode,
			About: lang.Text{EN: "v2: files, directories and their indexes", ZH: "v2：檔案、目錄和它們的索引"}},
		scene.Scene{Name: "event", Section: "6.1.2", Play: playEvent,
			About: lang.Text{EN: "v2: events, and the history of the last 1000", ZH: "v2：事件，以及最近1000個事件的歷史"}},
		scene.Scene{Name: "hub", Section: "6.1.3", Play: playHub,
			About: lang.Text{EN: "v2: which watchers get an event", ZH: "v2：哪些watcher會收到事件"}},
		scene.Scene{Name: "store", Section: "6.1.4", Play: playStore,
			About: lang.Text{EN: "v2: writes, expiry and snapshots", ZH: "v2：寫入、到期與快照"}},
		scene.Scene{Name: "backend", Section: "6.2.1", Play: playBackend,
			About: lang.Text{EN: "v3: records, key index, a crash and compactions", ZH: "v3：記錄、鍵索引、當機與壓縮"}},
		scene.Scene{Name: "watch", Section: "6.2.2", Play: playWatch,
			About: lang.Text{EN: "v3: a watcher is synced, unsynced or a victim", ZH: "v3：watcher的synced、unsynced與victim狀態"}},
		scene.Scene{Name: "lessor", Section: "6.2.3", Play: playLessor,
			About: lang.Text{EN: "v3: a lease while the leader changes", ZH: "v3：更換Leader時的租約"}},
	)
}

// clock is the number of seconds since a scene began. It moves only when the scene sets it.
type clock float64

func (c *clock) now() time.Time { return second(float64(*c)) }

// second returns a moment of a scene. It is after the year 2000: for v2 an earlier expiry means never.
func second(n float64) time.Time {
	return time.Date(2020, time.January, 1, 0, 0, 0, 0, time.UTC).Add(time.Duration(n * float64(time.Second)))
}
