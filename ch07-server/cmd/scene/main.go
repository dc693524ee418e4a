// Scene shows one section of chapter 7 at a time; the walks in ../../book explain what it prints.
//
//	go run ./ch07-server/cmd/scene
//	go run ./ch07-server/cmd/scene full -lang zh
package main

import (
	"os"

	"insideetcd/ch01-intro/lang"
	"insideetcd/ch01-intro/scene"
)

func main() {
	scene.Main(
		scene.Scene{Name: "ready", Section: "7.1", Play: withMember(ready),
			About: lang.Text{EN: "an entry is saved before it is applied", ZH: "條目先寫入磁碟，再套用"}},
		scene.Scene{Name: "members", Section: "7.2", Play: withMember(members),
			About: lang.Text{EN: "a member is added, updated and removed", ZH: "新增、更新和移除成員"}},
		scene.Scene{Name: "open", Section: "7.3.1", Play: withMember(open),
			About: lang.Text{EN: "an empty, a used and a damaged data directory", ZH: "空的、用過的和損壞的資料目錄"}},
		scene.Scene{Name: "handlers", Section: "7.3.2", Play: withMember(handlers),
			About: lang.Text{EN: "HTTP requests of peers, clients and probes", ZH: "來自peer、客戶端和健康檢查的HTTP請求"}},
		scene.Scene{Name: "start", Section: "7.3.3", Play: withMember(start),
			About: lang.Text{EN: "a member catches up with its own log", ZH: "成員啟動後補上日誌中的寫入"}},
		scene.Scene{Name: "v2", Section: "7.4.1", Play: withMachine(applyV2),
			About: lang.Text{EN: "v2 entries, and the time in the log", ZH: "v2的條目，以及日誌中的時間"}},
		scene.Scene{Name: "v3", Section: "7.4.2", Play: withMachine(applyV3),
			About: lang.Text{EN: "v3 entries that are executed or refused", ZH: "v3的條目：執行或拒絕"}},
		scene.Scene{Name: "full", Section: "7.5", Play: withMember(full),
			About: lang.Text{EN: "make the database full and look", ZH: "把資料庫寫滿，看看會怎樣"}},
	)
}

// withDir gives a scene an empty directory, and removes it afterwards.
func withDir(play func(lang.Story, string) error) func(lang.Story) error {
	return func(story lang.Story) error {
		dir, err := os.MkdirTemp("", "ch07-scene-")
		if err != nil {
			return err
		}
		defer os.RemoveAll(dir)
		return play(story, dir)
	}
}

// outcome is how the scenes print the answer to a request.
func outcome(err error) string {
	if err != nil {
		return err.Error()
	}
	return "OK"
}
