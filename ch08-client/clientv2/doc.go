// Package clientv2 is a client for etcd's v2 API (book §8.3), which uses HTTP and JSON. It covers keys
// and directories, watches, members, users and roles. A program written for etcd's own v2 package,
// named client, needs only its import changed.
//
//	c, err := clientv2.New(clientv2.Config{Endpoints: []string{"http://127.0.0.1:2379"}})
//	keys := clientv2.NewKeysAPI(c)
//	_, err = keys.Set(ctx, "/greeting", "hello", nil)
//	r, err := keys.Get(ctx, "/greeting", nil) // r.Node.Value
//
// Each call creates an action, such as a setAction, which can build an HTTP request for any endpoint.
// The client first tries the endpoint that responded most recently, which is called the pinned endpoint.
// What happens after a failure depends on whether the request is a read or a write:
//
//	outcome                         read            write
//	no connection                   next endpoint   next endpoint
//	redirect                        followed        followed
//	sent, but no complete response  next endpoint   error: may have taken effect
//	response with status 5xx        next endpoint   error: may have taken effect
//	any other response              returned        returned
//
// A write is therefore executed at most once. If a member fails in the middle of a write, the caller gets
// a *[ClusterError] for which [MayHaveTakenEffect] is true. The write may be executed even after a later
// read, so only a conditional write is safe to repeat. The client sends the next request to another
// member.
//
// etcd's own client instead retries Set and CreateInOrder, and reports success. As a result, its Set can
// undo another client's write, a conditional Set can fail even though its first attempt succeeded, and a
// job can end up in a queue twice.
//
// If no endpoint responds, the error is a *ClusterError that lists each endpoint's failure, or the
// context's error if the context is done.
//
// Read the files in this order:
//
//	keys.go, errors.go               requests and responses
//	watcher.go, follow.go            watching a key, and maintaining a copy of it
//	client.go, endpoints.go          the configuration, and choosing an endpoint
//	retry.go                         which requests are retried
//	redirect.go, http.go, socket.go  redirects, single requests, and Unix sockets
//	members.go, auth.go              members, DNS discovery, users and roles
package clientv2
