// Package etcdserverpb defines the requests and responses of the v3 services, and the form that a
// request takes in the Raft log.
//
// For example, a client sends a [PutRequest]. The server wraps it in an [InternalRaftRequest],
// whose [RequestHeader] has a unique ID, and proposes the encoded bytes. Every member receives them
// as a committed entry, decodes them with [DecodeRaftEntry] and applies the put. The member that
// proposed the entry then uses the ID to find the waiting call, and returns a [PutResponse].
//
// Two messages are written by hand. [Request] belongs to the v2 API, but a 3.4 server also uses it
// to record member attributes and the cluster version. [Metadata] appears at the start of every WAL
// segment. All other messages are generated from the .proto files.
package etcdserverpb
