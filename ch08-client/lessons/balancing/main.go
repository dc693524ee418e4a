// How one client uses several servers, and what happens when one of them dies:
//
//	go run ./ch08-client/lessons/balancing
//
// etcd's client has a list of endpoints. endpointList (ch08-client/clientv3/endpoint.go) passes the
// list to gRPC, as addresses does in this lesson, and a balancer uses the endpoints in turn.
package main

import (
	"insideetcd/ch01-intro/lang"
	"insideetcd/ch04-rafthttp/lessons"
)

func main() {
	lessons.Main(steps, lang.Text{
		EN: `In etcd: endpointList in ch08-client/clientv3/endpoint.go, Client.dialOptions in ch08-client/clientv3/client.go, and
Client.Sync there, which asks the cluster for its members as step 4 changes the list.
Try next: go run ./final/cmd/cluster, kill a member, and let etcdctl with three endpoints put and get.`,
		ZH: `在etcd中：請看ch08-client/clientv3/endpoint.go的endpointList，以及ch08-client/clientv3/client.go的
Client.dialOptions和Client.Sync。Sync向叢集查詢有哪些成員，再像第4步那樣更換清單。
接下來可以試試：執行go run ./final/cmd/cluster，強制結束一個成員，再用etcdctl指定三個endpoint來讀寫。`,
	})
}
