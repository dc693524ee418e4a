// Package history is lab 1A, the data model: its tests send requests to the store of ch01-intro/model, and
// say which answers follow from its list of changes. README.md tells what is to be written.
package history
