// Package leases is lab 6C, the lessor: its tests drive lessors of ch06-storage/lease by hand, with their
// own clock, and say when a lease may end. README.md tells what is to be written.
package leases
