// Package demo contains the demos of chapter 8.
//
// The demos in protofile.go, grpc_server.go and grpc_client.go introduce gRPC, using the small service in
// package tinykv. Those in kvserver.go, trace.go, reads.go, client.go, keys.go and failover.go run in real
// time, on members that members.go starts. Those in calls.go, retry.go, watches.go and locks.go need
// timeouts to expire, so they run in virtual time, on the cluster in cluster.go. The files named
// *_picture.go draw the demos for the browser.
package demo

import (
	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch01-intro/support/play"
)

// All lists the chapter's demos. The walks in ../book explain them.
var All = []play.Demo{
	protoFileDemo,
	grpcServerDemo,
	grpcClientDemo,
	{Name: "kvserver", Section: "8.2.1", Play: playKVServer,
		About: lang.Text{EN: "which requests reach the log", ZH: "哪些請求會進入日誌"}},
	{Name: "auth", Section: "8.2.1", Virtual: true, Play: inCluster(playAuth, "m1"),
		About: lang.Text{EN: "calls with and without a token", ZH: "帶token和不帶token的呼叫"}},
	{Name: "reads", Section: "8.2.2", Play: playReads,
		About: lang.Text{EN: "two reads on a member that is behind", ZH: "落後的成員如何回覆兩種讀取"}},
	{Name: "timeout", Section: "8.2.2", Virtual: true, Play: inCluster(playTimeout, "m1", "m2", "m3"),
		About: lang.Text{EN: "two puts time out, and one takes effect", ZH: "兩個put都逾時，其中一個卻生效了"}},
	{Name: "client", Section: "8.2.3", Play: playClient,
		About: lang.Text{EN: "the v3 client when responses are lost", ZH: "回覆遺失時，v3客戶端怎麼做"}},
	{Name: "retry", Section: "8.2.3", Virtual: true, Play: playRetry,
		About: lang.Text{EN: "repeating a write that has timed out", ZH: "重試一個逾時的寫入"}},
	{Name: "endpoints", Section: "8.2.3", Virtual: true, Play: inCluster(playEndpoints, "m1", "m2", "m3"),
		About: lang.Text{EN: "which member gets a call", ZH: "呼叫會送到哪個成員"}},
	{Name: "progress", Section: "8.2.3", Virtual: true, Play: inCluster(playProgress, "m1"),
		About: lang.Text{EN: "a watch on a quiet key, and a compaction", ZH: "watch一個沒有變化的鍵，然後壓縮"}},
	{Name: "cutoff", Section: "8.2.3", Virtual: true, Play: inCluster(playCutOff, "m1", "m2", "m3"),
		About: lang.Text{EN: "watches on a member that is cut off", ZH: "被隔離的成員上的watch"}},
	{Name: "kubernetes", Section: "8.2.3", Virtual: true, Play: inCluster(playKubernetes, "m1"),
		About: lang.Text{EN: "the requests of an API server", ZH: "API server送出的請求"}},
	{Name: "lease", Section: "8.2.3", Virtual: true, Play: inCluster(playLease, "m1"),
		About: lang.Text{EN: "renewals, and what happens when they stop", ZH: "續約，以及續約中斷之後"}},
	{Name: "lock", Section: "8.2.3", Virtual: true, Play: inCluster(playLock, "m1"),
		About: lang.Text{EN: "a lock, its fencing token, and optimistic locking", ZH: "鎖、fencing token與樂觀鎖"}},
	{Name: "keys", Section: "8.3.1", Play: playKeys,
		About: lang.Text{EN: "the HTTP requests of KeysAPI", ZH: "KeysAPI送出的HTTP請求"}},
	{Name: "failover", Section: "8.3.2", Play: playFailover,
		About: lang.Text{EN: "when the v2 client tries the next endpoint", ZH: "v2客戶端何時改用下一個endpoint"}},
	traceOf("put"),
	traceOf("get"),
	traceOf("watch"),
	traceOf("lease"),
}
