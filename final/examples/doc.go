// Package examples groups small, complete programs that you can use as starting points. README.md lists them.
package examples
