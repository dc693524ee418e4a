// Package v2 is an executable specification of etcd's v2 API (book §1.2). Whereas v3 is a list of
// changes, v2 is a tree of files and directories:
//
//	            v3                              v2
//	shape       a flat, sorted key space        a tree: /config/db/host
//	history     all revisions until compacted   the last 1000 events, for watches only
//	versions    revision, mod, create, version  index, modifiedIndex, createdIndex
//	conditions  transactions over many keys     the value or index of a single file
//	expiry      leases, which keys can share    a TTL on each node
//	protocol    gRPC                            HTTP and JSON
//
// A [Tree] is a plain value with no network, disk or goroutines, and the caller controls its clock.
// Every successful write and every expiry increases the index by one. An operation returns an
// [Event] or an [Error], whose JSON encoding is the body of the HTTP response.
//
// A real server has two trees that share one index, one for the clients' keys and one for its own
// data. This package models only the clients' tree, which is why a Tree can start at any index.
package v2
