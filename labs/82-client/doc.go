// Package client has the tests of lab 8.2, "A client that resumes and retries".
// README.md tells what is to be written.
package client
