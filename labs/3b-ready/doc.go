// Package ready is lab 3B: the order in which a Ready is handled, flow control, and changes of the
// configuration in ch03-etcdraft. README.md tells what is to be written.
package ready
