// Package limit keeps one client from locking the others out of a member. It limits two things that
// any client can use up without a password: open connections, and the CPU time spent on bcrypt.
//
// A member may open only so many files, and it needs some of them for its log and its database, so
// the number of connections has a cap. At the cap, etcd makes a new client wait until another one
// leaves, which a few hundred silent connections can prevent forever. This package instead closes a
// connection that is doing nothing. Below the cap it closes none, however slow a client is.
//
// The package does not limit memory. Like etcd, a member bounds the size of each request, but not
// the sum of all of them. See "Limits for clients" in final/REFERENCE.md.
//
// Read the files in this order:
//
//	limiter.go   the cap, and the choice of the connection to close
//	conn.go      a connection, and what counts as progress
//	request.go   how a request protects its connection while the server works on it
//	http.go      the same for HTTP requests, and for the calls of the JSON gateway
//	password.go  the semaphore for bcrypt
//
// The other files contain what differs between operating systems.
package limit
