// Package client contains the tests of lab 8A, which is about a client that resumes watches and retries
// calls. The tasks are described in README.md.
package client
