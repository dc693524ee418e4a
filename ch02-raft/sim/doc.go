// Package sim runs clusters of Raft servers under random faults and checks that Raft's guarantees
// hold. All randomness comes from a single seed, so every run can be replayed exactly.
//
// # How a run works
//
// [Draw] turns a seed into a [Case], which consists of the [Rates] of the background faults and a
// list of timed [Action]s, such as a crash, a network partition or a client's write. [New] starts
// the servers. Each has a [Node], supplied by the Raft implementation under test (the [Engine]), and
// its own disk, clock and state machine.
//
// Each call to [Sim.Step] executes one event. For example, a clock ticks, a message arrives or a
// disk write completes. The node responds with a [Ready] that describes the work to be done, and
// the simulator does that work. The simulator may delay, duplicate or lose messages, but always honors
// the contract of Ready.
//
// After every event, the simulator checks [Invariant]s 1 to 8. Faults occur only in the first phase of
// a run. In the second phase, the cluster must elect a leader, commit a write and bring every server up
// to date (invariant 9). Finally, the responses that the clients received must be linearizable
// (invariant 10). The first violation ends the run, and [Shrink] can then search for a smaller case
// that fails in the same way.
//
// # An example
//
// Suppose an action makes server S2 crash during its next write. S2 receives AppendEntries, and
// returns a Ready with two entries to save and a reply to send afterward. The write begins and S2
// crashes. By chance only the first entry has reached the disk, and the reply is never sent. S2
// restarts with an entry that it never acknowledged, which does not violate any guarantee.
//
// # The application
//
// The state machines and their clients form an [Application]. The default application is a set of
// registers that clients write, swap and read (registers.go). An [ApplicationEngine] supplies its own
// application, which is how the labs' judge runs a student's server.
//
// # Clusters without randomness
//
// In a [Bench], nothing happens unless the caller asks for it. The scripts in package scenario run on
// a Bench. [Sim.Frame] and [Bench.Frame] capture the state at one moment, and package record turns a
// sequence of frames into an animation.
//
// # Reading order
//
// Start with engine.go (the interface to a Raft implementation), check.go (the invariants), case.go
// (choosing the faults) and sim.go (the event loop). Continue with cluster.go (executing a Ready),
// world.go (the network, time and faults), disk.go, heal.go (the second phase), history.go
// (linearizability) and shrink.go. The remaining files can be read as needed.
package sim
