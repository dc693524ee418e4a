// Package lock is lab 8B, a lock with a fencing token. Its tests run the mutex of
// ch08-client/clientv3/concurrency on the store of ch01-intro/model, in virtual time. README.md tells
// what is to be written.
package lock
