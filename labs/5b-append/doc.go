// Package appendlog is lab 5B, appending to the log. Its tests run the packages wal and snap of
// ch05-wal-snap on a simulated disk, and look at each call to that disk. README.md tells what is to be
// written.
package appendlog
