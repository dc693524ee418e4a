// Package model is an executable specification of etcd's v3 API (book §1.2). It has no network, disk,
// goroutines or clock. A [Store] is a plain value, and a request is a method call that updates it and
// returns a response.
//
// The main idea is that etcd is a list of changes, from which every response can be computed:
//
//	revision.sub  change                              the key's metadata afterward
//	2.0           put    a = 1                         create 2, mod 2, version 1
//	3.0           put    a = 2                         create 2, mod 3, version 2
//	4.0           put    b = 1   ┐ one transaction,    create 4, mod 4, version 1
//	4.1           delete a       ┘ one revision
//	5.0           put    a = 3                         create 5, mod 5, version 1
//
// The state at a revision is the result of all changes up to that revision. A generation of a key
// lasts from the put that creates it until it is deleted, and the version counts the puts in the
// current generation. A watch returns the changes to some keys, starting at a given revision. A
// compaction makes old revisions unreadable without affecting the current data. When a lease ends,
// all keys that are attached to it are deleted at a single revision.
//
// Requests and responses are the same etcdserverpb messages that clients send and receive. The
// model has no members, so the only field that it sets in a response header is the revision. A
// failed request returns an [Error] with the code and the text that a client would see.
//
// A Store also contains users, roles and permissions. These determine whether a request is allowed,
// but never change its result. A [Call] pairs a request with the user who makes it.
//
// The model serves as a test oracle. Package compare checks the real stores against it, using random
// requests from package draw, and final/test/consistency uses it to check what clients have observed. The
// tests in final/test/e2e check the model itself against Debian's etcd.
//
// Start reading with store.go (the list of changes), then range.go, write.go, txn.go, check.go
// (invalid requests), watch.go and lease.go. Authentication is in users.go and authorize.go, and
// do.go ties everything together.
package model
