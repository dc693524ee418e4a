// Package tickets contains the tests of lab 9A, in which students write a service that sells seats. The
// service runs on a cluster of real processes. The tasks are described in README.md.
//
// This is the only lab that runs in real time. Its tests wait for conditions rather than for fixed
// periods, so a slow machine does not cause a failure.
package tickets
