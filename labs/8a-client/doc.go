// Package client has the tests of lab 8A, "A client that resumes and retries".
// README.md tells what is to be written.
package client
