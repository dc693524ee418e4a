// Data outside the messages: the caller's identity, and what the server adds to its answer:
//
//	go run ./ch08-client/lessons/metadata
//
// In etcd the metadata "token" has the client's token, and "hasleader" requires a member that knows a
// leader: see token (ch08-client/clientv3/token.go) and wantsLeader (ch08-client/v3rpc/gate.go).
package main

import (
	"insideetcd/ch01-intro/lang"
	"insideetcd/ch04-rafthttp/lessons"
)

func main() {
	lessons.Main(steps, lang.Text{
		EN: `In etcd: step 1 is withCredentials in ch08-client/v3rpc/permission.go, step 2 token in ch08-client/clientv3/token.go,
step 4 Handler in ch08-client/gateway/handler.go.
Try next: in step 1, send two tokens in one call. What does the server see?`,
		ZH: `在etcd中：第1步是ch08-client/v3rpc/permission.go的withCredentials，
第2步是ch08-client/clientv3/token.go的token，第4步是ch08-client/gateway/handler.go的Handler。
接下來可以試試：在第1步的一個呼叫裡送出兩個token。伺服器會看到什麼？`,
	})
}
