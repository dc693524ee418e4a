// Package applying contains the tests of lab 7C, which is about applying a committed entry. The tasks
// are described in README.md.
package applying
