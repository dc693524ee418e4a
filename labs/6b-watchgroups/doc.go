// Package watchgroups contains the tests of lab 6B, which is about watchers in the v3 store. They drive a
// store (ch06-storage/mvcc) one write or catch-up step at a time, and check what each receiver gets. The
// tasks are described in README.md.
package watchgroups
