// Package model defines the meaning of etcd's v3 API (book §1.2) as a program that readers can run
// and tests can compare with. It has no network, disk, goroutine or clock: a [Store] is a value,
// and a request changes it and returns a response.
//
// The main idea: etcd is a list of changes, and every response can be computed from this list.
//
//	revision.sub  change                              the numbers of the key after it
//	2.0           put    a = 1                         create 2, mod 2, version 1
//	3.0           put    a = 2                         create 2, mod 3, version 2
//	4.0           put    b = 1   ┐ one transaction:    create 4, mod 4, version 1
//	4.1           delete a       ┘ one revision
//	5.0           put    a = 3                         create 5, mod 5, version 1
//
// The keys at a revision are the result of all changes up to there. A generation of a key goes from
// the put that creates it to the delete that ends it; version counts the puts of one generation. A
// watch returns the changes of the watched keys from a revision on. After a compaction the old
// revisions cannot be read any more; the current data do not change. When a lease ends, the keys
// whose newest version names it are deleted at one revision.
//
// Requests and responses are the messages of the wire (etcdserverpb): their fields have the values
// that clients send and receive. In the header of a response only the revision is set, since the
// model has no members. An error is an [Error] with the code and the text that clients receive.
//
// A store also has an auth store: users, their roles, and the permissions of these. They decide whether
// a request is executed, but do not change its result. A request with its user is a [Call].
//
// Read in this order: store.go (the list), range.go, write.go (with compaction), txn.go, check.go
// (what is refused), watch.go, lease.go; then users.go, authorize.go and do.go. A request takes some
// microseconds. The real stores are compared with this model (package compare, with random requests
// of package draw), and recorded histories of clients are checked with it (final/consistency).
// Tests in final/e2e compare the model itself with Debian's etcd.
package model
