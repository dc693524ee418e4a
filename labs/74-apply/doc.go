// Package applying has the tests of lab 7.4, "Applying an entry".
// README.md tells what is to be written.
package applying
