// Package trail follows one request through the system, and displays the hops that it made (see
// package hop).
//
// A [Recorder] is the hook of one member. [Record] collects the hops of several recorders while a
// function runs, and [Follow] picks the hops that belong to one call. There are two ways to show
// those hops:
//
//   - [Print] writes them to a terminal, with one paragraph per goroutine.
//   - [Waterfall] is the diagram in a guided reading, with one row per goroutine of a single member.
//
// Both take their texts from the table in steps.go.
package trail
