// Package limit keeps one client from locking the others out of a member. It limits two things that
// any client can use up without a password: open connections, and the CPU time spent on bcrypt.
//
// A member may open only so many files, and it needs some of them for its log and its database, so
// the number of connections has a cap. At the cap, etcd makes a new client wait until another client
// leaves, so a few hundred silent connections can lock everyone else out forever. This package
// instead closes an inactive connection. Below the cap it never does so, however slow a client is.
//
// The package does not limit memory. Like etcd, a member limits the size of each request, but not
// the total size of all requests. See "Limits for clients" in final/REFERENCE.md.
//
// Read the files in this order:
//
//	limiter.go   the cap, and the choice of the connection to close
//	conn.go      a connection, and what counts as progress
//	request.go   how a request protects its connection while the server works on it
//	http.go      the same for HTTP requests, and for the calls of the JSON gateway
//	password.go  the semaphore for bcrypt
//
// The remaining files contain the code that is specific to an operating system.
package limit
