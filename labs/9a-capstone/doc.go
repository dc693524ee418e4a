// Package capstone contains the tests of lab 9A. In this lab, students write a service that runs on a
// cluster of real processes, as well as runbooks, which are lists of commands that repair the cluster
// after an incident. The tasks are described in README.md.
//
// This is the only lab that runs in real time. Its tests wait for conditions rather than for fixed
// periods, and they detect a lost majority from the member list rather than from a timeout. As a result,
// a mistake is reported immediately, and a slow machine does not cause a failure.
package capstone
