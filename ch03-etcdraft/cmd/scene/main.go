// This program shows single sections of chapter 3; the walks in book/ explain what it prints. Sections
// 3.1.3 to 3.1.5 have scripts instead, see package script.
//
//	go run ./ch03-etcdraft/cmd/scene config
package main

import (
	"context"
	"errors"

	"insideetcd/ch01-intro/lang"
	"insideetcd/ch01-intro/scene"
)

func main() { scene.Main(scenes...) }

var scenes = []scene.Scene{
	{Name: "config", Section: "3.1.1", Play: playConfig, About: lang.Text{EN: "checks, timeouts and limits", ZH: "設定的檢查、逾時與上限"}},
	{Name: "storage", Section: "3.1.2", Play: playStorage, About: lang.Text{EN: "compaction and the dummy entry", ZH: "壓縮與dummy條目"}},
	{Name: "ready", Section: "3.2.1", Play: playReady, About: lang.Text{EN: "which messages wait for the disk", ZH: "哪些訊息必須等待磁碟"}},
	{Name: "start", Section: "3.2.2", Play: playStart, About: lang.Text{EN: "a first start and two restarts", ZH: "第一次啟動與兩次重新啟動"}},
	{Name: "run", Section: "3.2.3", Play: playRun, About: lang.Text{EN: "when the loop uses which channel", ZH: "迴圈何時使用哪個channel"}},
	{Name: "calls", Section: "3.2.4", Play: playCalls, About: lang.Text{EN: "what the result of a call means", ZH: "各方法的傳回值代表什麼"}},
	{Name: "raftnode", Section: "3.3.1", Play: playRaftNode, About: lang.Text{EN: "a write, and a disk that fails", ZH: "一筆寫入與故障的磁碟"}},
	{Name: "http", Section: "3.3.2", Play: playHTTP, About: lang.Text{EN: "PUT and GET at three members", ZH: "對三個節點送出PUT與GET"}},
	{Name: "kvstore", Section: "3.3.3", Play: playKVStore, About: lang.Text{EN: "entries, a snapshot, a restart", ZH: "條目、快照與重新啟動"}},
}

var background = context.Background()

// must is for calls that fail only if the scene is written wrongly.
func must(err error) {
	if err != nil {
		panic(err)
	}
}

func get[T any](value T, err error) T {
	must(err)
	return value
}

// expect returns an error unless what the scene is to show holds.
func expect(holds bool, what string) error {
	if !holds {
		return errors.New("does not hold: " + what)
	}
	return nil
}
