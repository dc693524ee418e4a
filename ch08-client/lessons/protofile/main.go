// What a proto file defines, and which parts of it are sent (book §8.1.1):
//
//	go run ./ch08-client/lessons/protofile
//
// Read tinykvpb/tinykv.proto first: 60 lines. `go run ./ch01-intro/cmd/genproto` generates the Go code
// beside it. etcd's messages are in ch01-intro/api/etcdserverpb, its services in
// ch08-client/v3rpc/stub.
package main

import (
	"insideetcd/ch01-intro/lang"
	"insideetcd/ch04-rafthttp/lessons"
)

func main() {
	lessons.Main(steps, lang.Text{
		EN: `In etcd: the services are ch08-client/v3rpc/stub/*.proto, the messages ch01-intro/api/etcdserverpb/*.proto.
Try next: give PutRequest a field "int64 lease = 3;" in ch08-client/lessons/tinykvpb/tinykv.proto, run
  go run ./ch01-intro/cmd/genproto
and then this lesson again: step 4 no longer holds, for the field is known now.`,
		ZH: `在etcd中：服務定義在ch08-client/v3rpc/stub/*.proto，訊息在ch01-intro/api/etcdserverpb/*.proto。
接下來可以試試：在ch08-client/lessons/tinykvpb/tinykv.proto替PutRequest加上「int64 lease = 3;」，執行
  go run ./ch01-intro/cmd/genproto
再執行一次本程式：第4步不再成立，因為程式已經認得這個欄位。`,
	})
}
