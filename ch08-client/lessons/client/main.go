// How a gRPC client calls the four kinds of methods (book §8.1.3):
//
//	go run ./ch08-client/lessons/client
//
// The generated client is NewKVClient in tinykvpb/tinykv_grpc.pb.go. etcd's clientv3
// (ch08-client/clientv3/client.go) is built around such generated clients: it adds endpoints,
// retries, tokens, and watches that survive their stream.
package main

import (
	"insideetcd/ch01-intro/lang"
	"insideetcd/ch04-rafthttp/lessons"
)

func main() {
	lessons.Main(steps, lang.Text{
		EN: `In etcd: New in ch08-client/clientv3/client.go makes the connection, step 5 is watchStream in ch08-client/clientv3/watch_stream.go.
Try next: start a real server with go run ./final/cmd/etcd -data-dir /tmp/lesson.etcd, and call it with the
generated client of ch08-client/v3rpc/stub, as ch08-client/main.go does.`,
		ZH: `在etcd中：ch08-client/clientv3/client.go的New建立連線，第5步是ch08-client/clientv3/watch_stream.go的watchStream。
接下來可以試試：用go run ./final/cmd/etcd -data-dir /tmp/lesson.etcd啟動真正的伺服器，再仿照
ch08-client/main.go，用ch08-client/v3rpc/stub中產生的客戶端呼叫它。`,
	})
}
