// Package clientv3 is the client of the v3 API (book §8.2.3): keys, transactions,
// watches, leases, members and maintenance of a cluster, over one gRPC connection to
// each endpoint.
//
// The life of a call: Put makes an Op; the Op becomes a request; a balancer picks one of the connected
// endpoints in turn, but skips those that do not answer. Without a connection the call waits as long
// as its context allows. Errors are values of package rpctypes, or the context's error inside an
// UnansweredError, which has the step that each endpoint reached. Compare them with errors.Is, not
// with ==.
//
//	client.go, config.go         the client and its connection
//	kv.go, op.go, txn.go         requests and responses
//	retry.go                     which calls are sent again
//	balancer.go                  choice of a member: in turn, without those that are silent
//	token.go                     the token of a user, fetched and renewed
//	watch.go, watch_core.go      the API of watches; their state on one stream, without goroutines
//	watch_stream.go              the goroutines around that state
//	lease.go, keepalive_core.go  the API of leases; when each is renewed, without goroutines
//	keepalive.go                 the goroutines around that state
//	connections.go               the streams of watches and leases, one after the other
//	auth.go, cluster.go          users and roles; members
//	maintenance.go               alarms, status, hashes, and the database as an io.Reader
//	unanswered.go                why no member answered: the failed step of each endpoint
//	limit_watch.go               backpressure: pauses a watch whose caller reads slowly
//
// What is retried. A request waits for a connection. A read that failed with Unavailable is sent to
// the next member. A write that may have taken effect is never sent again: the caller gets the error
// and has to read whether it did. A call that was refused because of its token is sent once more, with
// a new token, and a call that a learner rejected is sent to the next member. With Config.DisableRetry
// nothing waits and nothing is retried, so that a program that records histories sees every failure.
//
// Terms: a caller opens a watch; a stream is one gRPC stream with many watches; a watch continues
// after the end of its stream.
package clientv3
