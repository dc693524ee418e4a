// Package ready contains the tests of lab 3B, which is about three topics in ch03-etcdraft: the order in
// which a Ready is handled, flow control, and configuration changes. The tasks are described in README.md.
package ready
