// Errors as clients receive them, and which calls may be retried:
//
//	go run ./ch08-client/lessons/statuscodes
//
// etcd's errors are a code and a text, without details. Server and client use the same list in
// rpctypes (ch08-client/v3rpc/rpctypes/errors.go). togRPCError (ch08-client/v3rpc/errors.go) converts
// the server's errors, and Error (ch08-client/v3rpc/rpctypes/doc.go) converts them back in the client.
package main

import (
	"insideetcd/ch01-intro/lang"
	"insideetcd/ch04-rafthttp/lessons"
)

func main() {
	lessons.Main(steps, lang.Text{
		EN: `In etcd: step 1 is togRPCError in ch08-client/v3rpc/errors.go and Error in ch08-client/v3rpc/rpctypes/doc.go, step 4
Client.retryUnary in ch08-client/clientv3/retry.go.
Try next: let mayRepeat in step 4 answer true for a Put that was Unavailable. What does the store hold?`,
		ZH: `在etcd中：第1步是ch08-client/v3rpc/errors.go的togRPCError和ch08-client/v3rpc/rpctypes/doc.go的Error，
第4步是ch08-client/clientv3/retry.go的Client.retryUnary。
接下來可以試試：讓第4步的mayRepeat在Put得到Unavailable時也傳回true。伺服器最後存了什麼？`,
	})
}
