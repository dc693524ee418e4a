// Package v2http serves the v2 API, which exposes a tree of keys over plain HTTP. It corresponds to
// etcd 3.4 with --enable-v2 (book §7.3.2).
//
//	/v2/keys/…                    GET HEAD PUT POST DELETE   files and directories
//	/v2/members, …/leader, …/ID   GET POST PUT DELETE        members of the cluster
//	/v2/machines                  GET HEAD                   client URLs, as text
//	/v2/stats/self, leader, store GET                        statistics
//	/v2/auth/…                                               users and roles (see package v2auth)
//
// For a request to /v2/keys, parseKeyRequest first converts the path and the form into a request
// for the Raft log. A write, or a read with quorum=true, is then proposed, and the resulting event
// is the response. A plain read is served from this member's own tree. A request with wait=true
// creates a watcher on that tree, and gets its response when an event occurs.
//
// Clients see keys that start at "/". In the tree those keys are stored under /1, next to the
// server's own keys under /0. The prefix /1 is therefore added to every key in a request, and
// removed from every key in a response.
//
// Status codes, texts and headers are all the same as in etcd 3.4, byte for byte, because clients
// match on them.
//
// Read the files in this order:
//
//	handler.go      the paths, and helpers that all handlers share
//	keys.go         reads, writes and watches on /v2/keys
//	keyrequest.go   parsing a path and a form into a request
//	members.go      /v2/members, /v2/machines and /v2/stats
//	encode.go       encoding events as JSON
package v2http
