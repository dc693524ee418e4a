// Package stub contains the generated gRPC code for etcd's v3 API. For each service there is a client,
// a server interface, and a ServiceDesc that lists the methods.
//
// The proto files here define only the services. The messages are in ch01-intro/api, so that the
// storage and consensus layers can use them without importing gRPC. Both sets of files declare the
// same proto packages, so the split is invisible on the wire: a method is still called
// /etcdserverpb.KV/Range, and its request is still an etcdserverpb.RangeRequest.
//
// See book §8.1.1 for proto files, §8.1.2 for servers and §8.1.3 for clients. To regenerate the code:
//
//	go generate ./...
package stub
