// Package appendlog contains the tests of lab 5B, which is about appending to the write-ahead log. They
// run the wal and snap packages of ch05-wal-snap on a simulated disk, and inspect every call to that
// disk. The tasks are described in README.md.
package appendlog
