// Package tornlog is lab 5A, torn records and lost records: its tests write logs with
// ch05-wal-snap/wal on a simulated disk, damage them or cut the power, and say what the book
// and the library's own rules expect when they are read again. README.md tells what is to
// be written.
package tornlog
