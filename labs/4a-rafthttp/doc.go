// Package traffic contains the tests of lab 4A, which is about the messages between members. They
// connect one member's Transport to a scripted peer over an in-memory network, and check that the
// Transport sends and accepts exactly the same bytes as etcd 3.4. The tasks are described in README.md.
package traffic
