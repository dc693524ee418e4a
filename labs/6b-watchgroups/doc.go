// Package watchgroups is lab 6B, the watchers of v3: its tests drive a store of ch06-storage/mvcc by
// hand, write by write and slice by slice, and say what a receiver must get. README.md tells what is to
// be written.
package watchgroups
