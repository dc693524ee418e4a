package demo

import (
	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch01-intro/demo/board"
	"insideetcd/ch01-intro/model"
	"insideetcd/ch01-intro/support/lang"
)

// drawService begins the picture of a service that watches its configuration.
func drawService(story lang.Story, store *model.Store) *board.Board {
	clients := []lang.Text{{EN: "Operator", ZH: "運維人員"}, {EN: "Service", ZH: "服務"}}
	picture := board.New(story, "configuration", clients, historyOf("etcd", store))
	picture.Draw(startsWatch, call{Client: 1, Request: "watch log-level", Note: isWatching})
	return picture
}

// drawSilence draws a moment after server B has crashed, with a request from server A if there is one.
func drawSilence(picture *board.Board, store *model.Store, request string) {
	second := store.Now().Seconds()
	picture.Draw(listsServers.With(second, keysIn(store, "web/", "web0")),
		call{Request: request},
		call{Client: 1, Note: hasCrashed.With(second), Offline: true})
}

// drawLock draws a client's attempt to take the lock. Only the first client should succeed.
func drawLock(picture *board.Board, client int, name string, resp *pb.TxnResponse) {
	attempt := txnCall(client, "if create_revision = 0\nput lock "+name, resp)
	attempt.Note = lacksLock
	if resp.Succeeded {
		attempt.Note, attempt.Wrong = holdsLock, client > 0
	}
	picture.PointOut("lock", "create_revision")
	picture.Draw(triesLock.With(name), attempt)
}

var (
	startsWatch = lang.Text{
		EN: "A service watches the key log-level.",
		ZH: "服務開始watch鍵log-level。",
	}
	isWatching = lang.Text{EN: "watches log-level", ZH: "正在watch log-level"}
	setsLevel  = lang.Text{
		EN: "An operator sets log-level to %s.",
		ZH: "運維人員把log-level改成%s。",
	}
	getsEvents = lang.Text{EN: "The service receives both changes, in order.", ZH: "服務依序收到了兩次變更。"}

	bothRegister = lang.Text{
		EN: "Each server puts a key with a lease of 10 seconds.",
		ZH: "每台伺服器寫入一個鍵，各帶10秒的租約。",
	}
	listsServers = lang.Text{EN: "At second %v, etcd lists %v.", ZH: "第%v秒，etcd列出的是%v。"}
	hasCrashed   = lang.Text{EN: "crashed %v s ago", ZH: "已當機%v秒"}

	isUnlocked = lang.Text{
		EN: "The key lock does not exist, so the lock is free.",
		ZH: "鍵lock不存在，說明沒有人持有鎖。",
	}
	triesLock = lang.Text{
		EN: "Client %s asks to put the key if it does not exist.",
		ZH: "客戶端%s請求：如果這個鍵不存在，就寫入。",
	}
	holdsLock = lang.Text{EN: "holds the lock", ZH: "持有鎖"}
	lacksLock = lang.Text{EN: "did not get the lock", ZH: "沒有拿到鎖"}
)
