// How a client and a server notice that the other side has disappeared without a packet:
//
//	go run ./ch08-client/lessons/keepalive
//
// This lesson covers hours in no time: its clock advances when all goroutines wait (lessons/virtual).
// In etcd the client's pings are configured by DialKeepAliveTime (ch08-client/clientv3/config.go), the
// server's by Options.KeepAliveInterval and KeepAliveMinTime (ch08-client/v3rpc/grpc.go).
package main

import (
	"insideetcd/ch01-intro/lang"
	"insideetcd/ch08-client/lessons/virtual"
)

func main() {
	virtual.Main(steps, lang.Text{
		EN: `In etcd: Config.DialKeepAliveTime in ch08-client/clientv3/config.go; Options in ch08-client/v3rpc/grpc.go, which are the
flags --grpc-keepalive-min-time (5s), --grpc-keepalive-interval (2h) and --grpc-keepalive-timeout (20s).
Try next: let the client of step 2 ping every second (Time: time.Second). gRPC makes 10 seconds of it.`,
		ZH: `在etcd中：請看ch08-client/clientv3/config.go的Config.DialKeepAliveTime，以及
ch08-client/v3rpc/grpc.go的Options。後者對應命令列參數--grpc-keepalive-min-time（5秒）、
--grpc-keepalive-interval（2小時）和--grpc-keepalive-timeout（20秒）。
接下來可以試試：讓第2步的客戶端每秒ping一次（Time: time.Second）。gRPC會把間隔調成10秒。`,
	})
}
