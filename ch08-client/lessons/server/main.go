// How a gRPC server calls the methods of a service (book §8.1.2):
//
//	go run ./ch08-client/lessons/server
//
// The methods are in tinykv/server.go and tinykv/watch.go: read them first. In etcd this is kvServer
// (ch08-client/v3rpc/key.go). NewServer (ch08-client/v3rpc/grpc.go) registers it with eight other
// services.
package main

import (
	"insideetcd/ch01-intro/lang"
	"insideetcd/ch04-rafthttp/lessons"
)

func main() {
	lessons.Main(steps, lang.Text{
		EN: `In etcd: step 1 is NewServer in ch08-client/v3rpc/grpc.go, step 5 Server.StopClients in ch08-client/serve/server.go.
Try next: add "rpc Delete(GetRequest) returns (PutResponse);" to the service KV in
ch08-client/lessons/tinykvpb/tinykv.proto, run
  go run ./ch01-intro/cmd/genproto
and then this lesson again: the server still compiles, and step 1 lists Delete. Write it in
ch08-client/lessons/tinykv/server.go.`,
		ZH: `在etcd中：第1步是ch08-client/v3rpc/grpc.go的NewServer，第5步是ch08-client/serve/server.go的Server.StopClients。
接下來可以試試：在ch08-client/lessons/tinykvpb/tinykv.proto的KV服務中加上
「rpc Delete(GetRequest) returns (PutResponse);」，執行
  go run ./ch01-intro/cmd/genproto
再執行一次本程式：伺服器仍然可以編譯，第1步會列出Delete。請在
ch08-client/lessons/tinykv/server.go實作它。`,
	})
}
