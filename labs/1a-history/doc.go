// Package history contains the tests of lab 1A, which is about etcd's data model. They send requests to
// the store in ch01-intro/model, and check that the responses agree with the store's list of changes.
// The tasks are described in README.md.
package history
