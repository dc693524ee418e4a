// Package leases contains the tests of lab 6C, which is about the lessor. They drive lessors
// (ch06-storage/lease) by hand with a fake clock, and check when leases expire. The tasks are described
// in README.md.
package leases
