// Code that runs around every call, on both sides, without changes to the methods:
//
//	go run ./ch08-client/lessons/interceptors
//
// In this way etcd counts calls, checks permissions and retries reads. The book's etcd uses server
// interceptors; here gate (ch08-client/v3rpc/gate.go) does the same work around each method, without
// allocations. The client's interceptor is retryUnary (ch08-client/clientv3/retry.go).
package main

import (
	"insideetcd/ch01-intro/lang"
	"insideetcd/ch04-rafthttp/lessons"
)

func main() {
	lessons.Main(steps, lang.Text{
		EN: `In etcd: steps 1 to 3 are gate and countedStream in ch08-client/v3rpc/gate.go, step 4 is Client.retryUnary
in ch08-client/clientv3/retry.go.
Try next: exchange the two interceptors in step 2 and predict the lines before you run it.`,
		ZH: `在etcd中：第1到3步是ch08-client/v3rpc/gate.go的gate和countedStream，
第4步是ch08-client/clientv3/retry.go的Client.retryUnary。
接下來可以試試：交換第2步的兩個攔截器，先猜猜會印出什麼，再執行。`,
	})
}
