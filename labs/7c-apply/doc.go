// Package applying has the tests of lab 7C, "Applying an entry".
// README.md tells what is to be written.
package applying
