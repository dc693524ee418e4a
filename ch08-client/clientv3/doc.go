// Package clientv3 is a client for etcd's v3 API (book §8.2.3). It works with this project's server and
// with etcd itself, and its API follows that of etcd's own Go client.
//
// Create a [Client] with [New], share it between goroutines, and close it when you are done:
//
//	c, err := clientv3.New(clientv3.Config{Endpoints: []string{"localhost:2379"}})
//	if err != nil {
//		return err
//	}
//	defer c.Close()
//
//	ctx, cancel := context.WithTimeout(context.Background(), 5*time.Second)
//	defer cancel()
//	_, err = c.Put(ctx, "color", "red")
//
// A Client gets its methods from the interfaces [KV], [Watcher], [Lease], [Cluster], [Auth] and
// [Maintenance]. Options such as [WithPrefix] and [WithRev] modify a call, and [Txn] groups several
// operations atomically. For locks and elections, see package
// [insideetcd/ch08-client/clientv3/concurrency].
//
// # Errors
//
// A call waits for a connection for as long as its context allows, so give every call a deadline. If the
// deadline expires, the error is context.DeadlineExceeded. With [Config.ExplainErrors], it is wrapped in
// an [UnansweredError], which explains how far the client got with each endpoint. Errors from the server
// are the values in package [insideetcd/ch08-client/v3rpc/rpctypes].
//
// # Retries
//
// The client keeps a connection to each endpoint and uses them in round-robin order, skipping members
// that have stopped responding. A read that fails with the code Unavailable is retried on the next
// member, and so is a call that does no harm if it is executed twice, such as granting a lease. A write
// to a key that may have taken effect is never retried. The caller gets the error, and can safely
// repeat the write only if it is conditional, because it may still take effect later. A call that was
// certainly rejected is safe to retry, so the client does retry it if the auth token was out of date, or
// if the member was a learner.
// [Config.DisableRetry] turns all of this off, for programs that need to see every failure.
//
// Watches and lease renewals run on long-lived gRPC streams, and many watches or renewals can share one
// stream. If a stream breaks, the client opens another and continues where it left off.
//
// # Reading the code
//
//	client.go, config.go         the client and its connection
//	kv.go, op.go, txn.go         requests and responses
//	retry.go                     which calls are retried
//	balancer.go                  choosing a member for each call
//	token.go                     fetching and renewing the auth token
//	watch.go, watch_core.go      the watch API, and the state of the watches on one stream
//	watch_stream.go              the goroutines that drive that state
//	lease.go, keepalive_core.go  the lease API, and the schedule of renewals
//	keepalive.go                 the goroutines that drive that schedule
//	connections.go               reopening broken streams
//	auth.go, cluster.go          users and roles, and cluster membership
//	maintenance.go               alarms, status, hashes and snapshots
//	unanswered.go                diagnosing why no member responded
package clientv3
