package main

import "insideetcd/ch01-intro/lang"

// What the demonstration explains, in the order in which it is printed.
var (
	bytesScene = lang.Text{
		EN: "1. A client writes hello = world. The request is a protobuf message of %d bytes:",
		ZH: "1. 客戶端寫入hello = world。這個請求是%d個位元組的protobuf訊息：",
	}
	bytesMeaning = lang.Text{
		EN: "0a 05 begins field 1 with 5 bytes, the key. 12 05 begins field 2 with 5 bytes, the value.",
		ZH: "0a 05表示接下來的5個位元組是欄位1，也就是鍵；12 05表示接下來的5個位元組是欄位2，也就是值。",
	}
	answerScene = lang.Text{
		EN: "2. The client reads the key. The answer contains the bytes of the database as they are:",
		ZH: "2. 客戶端讀取這個鍵。資料庫裡的位元組原封不動地放在回覆中：",
	}
	answerMeaning = lang.Text{
		EN: "The value was encoded once, when it was written. Reads do not encode it again.",
		ZH: "資料只在寫入時編碼一次，讀取時不必重新編碼。",
	}
	refusalScene = lang.Text{
		EN: "3. Two requests that are refused at once, without an entry in the log:",
		ZH: "3. 兩個不正確的請求。伺服器立刻拒絕，不會在日誌中加入條目：",
	}
	versionScene = lang.Text{
		EN: "4. The same port also answers ordinary HTTP requests, here GET /version:",
		ZH: "4. 同一個連接埠也回覆一般的HTTP請求，這裡是GET /version：",
	}
)

// traceScene is for -trace.
var traceScene = lang.Text{
	EN: "The path of one %s request from the client through one member. Each time is measured from the previous line:",
	ZH: "一個%s請求從客戶端到成員，再回到客戶端的每一步。時間是與前一步的間隔：",
}

var next = []lang.Command{
	{Line: "go run ./ch08-client/cmd/scene", What: lang.Text{EN: "the scenes of §8.2 and §8.3", ZH: "列出8.2與8.3節的場景"}},
	{Line: "go run ./final/cmd/etcd", What: lang.Text{EN: "a server; then, in another terminal:", ZH: "啟動伺服器；然後在另一個終端機執行："}},
	{Line: "go run ./final/cmd/etcdctl put hello world", What: lang.Text{EN: "the same request", ZH: "送出同樣的請求"}},
}
