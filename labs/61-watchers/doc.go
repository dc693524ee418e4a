// Package watchers has the tests of lab 6.1, "Event history and watchers of v2".
// README.md tells what is to be written.
package watchers
