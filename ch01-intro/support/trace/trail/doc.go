// Package trail follows one request through the system, and displays the hops that it made (see
// package hop).
//
// A [Recorder] is the hook of one member. [Record] collects the hops of several recorders while a
// function runs, and [Follow] picks those that belong to one call. They can be shown in three ways:
//
//   - [Print] writes them to a terminal, with one paragraph per goroutine.
//   - [Way] is the picture in a walk, with one row per goroutine of a single member.
//   - [Timeline] is the picture on the live page of a cluster, with all members and real times.
//
// All three take their texts from the table in steps.go.
package trail
