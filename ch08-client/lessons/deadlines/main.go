// The time limit of a call, and how a server learns that its client has canceled it:
//
//	go run ./ch08-client/lessons/deadlines
//
// etcd's server also has its own time limit for a request, and stops waiting when the context of the
// call ends: EtcdServer.Range and EtcdServer.Put (ch07-server/etcdserver). After a timeout a write may
// still have been executed, so clientv3 does not send it again (ch08-client/clientv3/retry.go).
package main

import (
	"insideetcd/ch01-intro/lang"
	"insideetcd/ch08-client/lessons/virtual"
)

func main() {
	virtual.Main(steps, lang.Text{
		EN: `In etcd: step 4 is why Client.retryUnary in ch08-client/clientv3/retry.go does not repeat a write without an answer.
Try next: in step 3, remove the line that looks at the context, and run it: the lesson says what it costs.`,
		ZH: `在etcd中：第4步說明了ch08-client/clientv3/retry.go的Client.retryUnary為什麼不重送沒有回覆的寫入。
接下來可以試試：拿掉第3步中對context的檢查，再執行一次，看看伺服器多做了多少工作。`,
	})
}
