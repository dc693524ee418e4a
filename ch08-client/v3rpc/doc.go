// Package v3rpc serves the v3 API over gRPC (book §8.2). It validates each request, passes it to an
// [EtcdServer], and puts the response into the form that clients expect.
//
// This is the path of a put through the package:
//
//	HTTP/2 frame → interceptor.admit → Codec.Unmarshal → kvServer.Put
//	                                                       checkPutRequest
//	                                                       EtcdServer.Put   (ch07: log, apply)
//	                                                       header.fill
//	HTTP/2 frame ← Codec.Marshal, or togRPCError ←─────────┘
//
// In gRPC's terms, a service is a group of methods, and its ServiceDesc specifies how each request is
// decoded and which handler receives it. An error travels as a status, which is a code and a message.
// The code generated from a proto file is called a stub (see package stub). Every call passes through
// the interceptor, which counts it and applies the rules that all methods share.
//
// Read the files in this order:
//
//	grpc.go, server.go             the gRPC server, and what its services need from a member
//	key.go, header.go, errors.go   the KV service, response headers, and error statuses
//	check.go, overlap.go           validation of requests before they are proposed
//	interceptor.go, permission.go  the rules for every call, and who may call which method
//	watch.go, lease.go, stream.go  the streaming services, and how streams are shut down
//	watch_response.go              sending events that were encoded once for all watchers
//	member.go, maintenance.go      the services for operators
//	auth.go                        the service for users and roles
//	lock.go, election.go           locks and elections, which use the client in inprocess.go
//	metrics.go                     counting calls and logging slow ones
//	limit_txn.go                   rejecting a huge transaction before it is decoded
//	limit_streams.go               logging that a client has reached the limit on concurrent calls
//
// For speed, the package departs from the generated code in two ways. First, range responses and watch
// events carry key-value pairs exactly as they are stored, already encoded, and package codec lets those
// responses encode themselves. The KV service therefore has its own ServiceDesc, whose Range returns the
// response type of chapter 7's package apply. Second, each method is wrapped in the interceptor when its
// service is registered, so that a call does not have to look up its rules and counters.
//
// A panic in a handler is not recovered, because a member with a broken invariant must stop serving.
// No input from a client should be able to cause a panic.
package v3rpc
