// Package tornlog contains the tests of lab 5A, which is about torn and lost records. They write a log
// (ch05-wal-snap/wal) to a simulated disk, damage the log or cut the power, and check what happens when
// the log is read back. The tasks are described in README.md.
package tornlog
