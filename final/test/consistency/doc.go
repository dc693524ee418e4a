// Package consistency checks whether everything that a cluster told its clients could have come
// from a single store, the model of chapter 1. It is used by final/test/storm, which injects faults into
// real processes, and by labs/internal/judge, which runs a student's node in a simulator.
//
// A history of requests is linearizable if there is an order in which a single store would have
// given the same responses, and in which each request takes effect after it was sent and before
// its response arrived. In general a checker has to search for that order, as the one in chapter 2
// does. With etcd no search is needed, because every response contains a revision, and the
// revisions are the order:
//
//	time ───────────────────────────────────────────────────────────────────▶
//	A    ├─ put x=1: revision 2 ─┤
//	B          ├───────── put x=2: revision 3 ─────────┤
//	C                ├─ get x: 1, revision 2 ─┤
//	D                                                      ├─ get x: 1, revision 2 ─┤
//
// A and B each claim to have created a revision, so the checker executes their puts on the model in
// that order, and keeps a copy of the model for each revision. The copy for revision 2 gives the
// response that C and D received. C is correct, because it overlaps with B. D is stale, because B
// had already seen revision 3 when D was sent. In full, the rules are:
//
//  1. A request does not execute at an older revision than one that some client had seen before
//     the request was sent. Serializable reads are exempt.
//  2. Each response is the one that the model gives at the revision where the request executed.
//  3. Each revision has exactly one cause. Usually that is the write whose response claims it.
//     Otherwise the checker needs the events that a watch of all keys reported for the revision.
//     Those events must show the end of a lease, or the effect of a write that never got a response.
//  4. A lease does not end before the time that was promised when it was granted or renewed, unless
//     a client revokes it. Its keys are deleted when it ends.
//  5. A watch receives exactly the events that the model produces for its keys.
//
// Responses do not arrive in the order of their revisions, so a read at revision 7 may have to wait
// for the write that created revision 6. The checker therefore works in two steps. For each response,
// the caller passes the operation to [Checker.Add] and its revision to [Checker.See]. Later, it calls
// [Checker.Advance] to check as much as possible. Package judge does so after every response, and
// package storm after every round of faults.
//
// Read checker.go (rules 1 and 2) first, then causes.go (rule 3), leases.go and watches.go.
// sightings.go records when each revision was first seen, and violation.go defines the reports.
package consistency
