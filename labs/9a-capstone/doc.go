// Package capstone is lab 9A: a service on a cluster of real processes, and the runbooks that repair this
// cluster. README.md tells what is to be written.
//
// It is the only lab in real time. Its tests wait for conditions, and decide from the member list, not from
// a timeout, that a majority is missing. So a mistake is reported at once, and a slow machine is none.
package capstone
