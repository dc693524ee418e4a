// Package clientv3 is the client of the v3 API (book §8.2.3): keys, transactions,
// watches, leases, members and maintenance of a cluster, over one gRPC connection to
// each endpoint.
//
// The life of a call: Put makes an Op; the Op becomes a request; a balancer picks one of the connected
// endpoints in turn, but skips those that do not answer. Without a connection the call waits as long
// as its context allows. Errors are values of package rpctypes, or that of the context inside an
// UnansweredError, which has the step that each endpoint reached. Compare them with errors.Is, not
// with ==.
//
//	kv.go, op.go, compare.go, txn.go   requests and answers
//	client.go, endpoint.go, retry.go   connection, failover
//	picker.go, silence.go              choice of a member: in turn, without those that are silent
//	unanswered.go, attempts.go         why no member answered: the failed step of each endpoint
//	token.go                           the token of a user, fetched and renewed
//	connections.go                     the streams of watches and leases, one after the other
//	watch_core.go                      the state of the watches on one stream, without goroutines
//	watch_stream.go, watch.go          the goroutines around it, and the API
//	watch_backlog.go                   the limit for reports that a slow caller has not read
//	keepalive_core.go                  when each lease has to be renewed, without goroutines
//	keepalive.go, lease.go             the goroutines around it, and the other calls
//	auth.go                            users and roles
//	cluster.go, maintenance.go         members; alarms, status, hashes
//	snapshot.go                        the database of a member as an io.Reader
//
// What is retried. A request waits for a connection. A read that failed with Unavailable is sent to
// the next member. A write that may have taken effect is never sent again: the caller gets the error
// and has to read whether it did. A call that was refused because of its token is sent once more, with
// a new token. With Config.DisableRetry nothing waits and nothing is retried, so that a program that
// records histories sees every failure.
//
// Terms: a caller opens a watch; a stream is one gRPC stream with many watches; a watch continues
// after the end of its stream.
package clientv3
