// The scenes of chapter 8. The walks in ch08-client/book explain what they print. §8.1 has lessons
// instead, in ch08-client/lessons.
//
//	go run ./ch08-client/cmd/scene             lists them
//	go run ./ch08-client/cmd/scene kvserver
package main

import (
	"insideetcd/ch01-intro/lang"
	"insideetcd/ch01-intro/scene"
)

func main() {
	scene.Main(
		scene.Scene{Name: "kvserver", Section: "8.2.1", Play: playKVServer,
			About: lang.Text{EN: "which requests reach the log", ZH: "哪些請求會進入日誌"}},
		scene.Scene{Name: "reads", Section: "8.2.2", Play: playReads,
			About: lang.Text{EN: "two reads on a member that is behind", ZH: "落後的成員如何回覆兩種讀取"}},
		scene.Scene{Name: "client", Section: "8.2.3", Play: playClient,
			About: lang.Text{EN: "the v3 client when answers are lost", ZH: "回覆遺失時，v3客戶端怎麼做"}},
		scene.Scene{Name: "keys", Section: "8.3.1", Play: playKeys,
			About: lang.Text{EN: "the HTTP requests of KeysAPI", ZH: "KeysAPI送出的HTTP請求"}},
		scene.Scene{Name: "failover", Section: "8.3.2", Play: playFailover,
			About: lang.Text{EN: "when the v2 client tries the next endpoint", ZH: "v2客戶端何時改用下一個endpoint"}},
	)
}
