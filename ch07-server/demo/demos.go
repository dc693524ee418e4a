// Package demo contains the demos of chapter 7.
//
// Each demo has a file of its own. It gets a single member or a bare state machine from setup.go, or
// a whole cluster from group.go. The file picture.go and those that end in _picture.go draw the demos
// for the browser.
package demo

import (
	"os"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch01-intro/support/play"
)

// All lists the chapter's demos. The walks in ../book explain them.
var All = []play.Demo{
	{Name: "ready", Section: "7.1", Play: withMember(ready),
		About: lang.Text{EN: "a single member says OK only after the sync", ZH: "單一成員在落盤之後才回覆OK"}},
	{Name: "waits", Section: "7.1", Play: withGroup(3, waits), Virtual: true,
		About: lang.Text{EN: "what puts and reads wait for", ZH: "put和讀請求在等什麼"}},
	{Name: "slowdisk", Section: "7.1", Play: withGroup(3, slowDisk),
		About: lang.Text{EN: "what a slow disk does to etcd", ZH: "磁碟慢對etcd有什麼影響"}},
	{Name: "members", Section: "7.2", Play: withMember(members),
		About: lang.Text{EN: "a member is added, updated and removed", ZH: "新增、更新和移除成員"}},
	{Name: "replace", Section: "7.2", Play: withGroup(5, replace), Virtual: true,
		About: lang.Text{EN: "a lost member is replaced", ZH: "替換故障的成員"}},
	{Name: "open", Section: "7.3.1", Play: withMember(open),
		About: lang.Text{EN: "an empty, a used and a damaged data directory", ZH: "空的、用過的和損壞的資料目錄"}},
	{Name: "restore", Section: "7.3.1", Play: withMember(restore),
		About: lang.Text{EN: "IDs, revisions and a watcher after a restore", ZH: "從備份還原之後的ID、revision和watcher"}},
	{Name: "handlers", Section: "7.3.2", Play: withMember(handlers),
		About: lang.Text{EN: "HTTP requests of peers, clients and probes", ZH: "來自peer、客戶端和健康檢查的HTTP請求"}},
	{Name: "start", Section: "7.3.3", Play: withMember(start),
		About: lang.Text{EN: "a member catches up with its own log", ZH: "成員啟動後補上日誌中的寫入"}},
	{Name: "behind", Section: "7.3.3", Play: withGroup(3, behind), Virtual: true,
		About: lang.Text{EN: "a member catches up by entries, or by a snapshot", ZH: "落後的成員靠條目或快照追上"}},
	{Name: "v2", Section: "7.4.1", Play: withMachine(applyV2),
		About: lang.Text{EN: "v2 entries, and the time in the log", ZH: "v2的條目，以及日誌中的時間"}},
	{Name: "v3", Section: "7.4.2", Play: withMachine(applyV3),
		About: lang.Text{EN: "v3 entries that are executed or refused", ZH: "v3的條目：執行或拒絕"}},
	{Name: "compact", Section: "7.4.2", Play: withMachine(compact),
		About: lang.Text{EN: "entries about leases and compaction", ZH: "租約和壓縮的條目"}},
	{Name: "auth", Section: "7.4.2", Play: withMachine(permissions),
		About: lang.Text{EN: "entries that need a permission", ZH: "需要權限的條目"}},
	{Name: "full", Section: "7.5", Play: withMember(full),
		About: lang.Text{EN: "what happens when the database is full", ZH: "把資料庫寫滿，看看會怎樣"}},
	{Name: "trace-put", Section: "7.1", Play: withMember(tracePut),
		About: lang.Text{EN: "each step of one put request", ZH: "一個put請求經過的每一步"}},
}

// withDir wraps a demo function so that it receives an empty temporary directory, which is removed
// afterward.
func withDir(run func(lang.Story, string) error) func(lang.Story) error {
	return func(story lang.Story) error {
		dir, err := os.MkdirTemp("", "ch07-demo-")
		if err != nil {
			return err
		}
		defer os.RemoveAll(dir)
		return run(story, dir)
	}
}

// outcome returns the text of err, or "OK" if it is nil.
func outcome(err error) string {
	if err != nil {
		return err.Error()
	}
	return "OK"
}
