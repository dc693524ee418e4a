// Package lock contains the tests of lab 8B, which is about a lock with a fencing token. They run the
// mutex in ch08-client/clientv3/concurrency against the store in ch01-intro/model, in virtual time. The
// tasks are described in README.md.
package lock
