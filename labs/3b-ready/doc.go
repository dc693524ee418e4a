// Package ready contains the tests of lab 3B, which is about the order in which a Ready is handled, flow
// control, and configuration changes in ch03-etcdraft. The tasks are described in README.md.
package ready
