// Package v3rpc is the gRPC side of the server (book §8.2): it checks a request, hands it to an
// EtcdServer, and gives the response the form in which clients expect it.
//
// The life of a put, as far as this package sees it:
//
//	HTTP/2 frame → Codec.Unmarshal → interceptor.admit → kvServer.Put
//	                                                       checkPutRequest
//	                                                       EtcdServer.Put   (ch07: log, apply)
//	                                                       header.fill
//	HTTP/2 frame ← Codec.Marshal   ← togRPCError ←─────────┘
//
// Vocabulary. A service is a group of methods; its ServiceDesc says how a method's request is decoded
// and which handler gets it. A status is a gRPC code with a message. A stub is the code generated from
// a proto file (package stub). Every call passes the interceptor before its handler: it counts the
// call, and applies the rules that hold for all methods.
//
// The files, in the order of reading:
//
//	grpc.go, server.go             the gRPC server; what its services need of a member
//	key.go, header.go, errors.go   the KV service; the header of a response, the status of an error
//	check.go, overlap.go           requests that are refused before the log
//	interceptor.go, permission.go  the rules for every call; who may call which method
//	watch.go, lease.go, stream.go  the services with streams, and what ends a stream
//	member.go, maintenance.go      the services for operators
//	auth.go                        the service for users and roles
//	lock.go, election.go           locks and elections, which use the client in inprocess.go
//	metrics.go                     counts calls, and logs slow ones
//	fast_watch.go                  encodes an event once for all watchers
//	limit_txn.go                   rejects a huge transaction before it is decoded
//
// Two things differ from generated code, both for speed. The responses of KV carry key-values as they
// are stored, already encoded. So KV has its own ServiceDesc, whose handlers return ch07's responses,
// and package codec lets a response append itself. And the interceptor is put around each method when
// its service is registered, so that no call has to look up its rules and counters.
//
// A handler that panics brings the process down: a member with a broken invariant must not go on
// answering. Input from outside never causes a panic.
package v3rpc
