package storm

import (
	"context"
	"net"
	"time"

	"insideetcd/ch01-intro/ids"
)

// A Cluster is the set of members that a storm tests, together with their network and their disks. Its
// methods identify a member by its name, and must be safe for concurrent use.
type Cluster interface {
	// Members returns the members' names and addresses, which never change.
	Members() []Address

	// DialContext connects a client to a member.
	DialContext(ctx context.Context, network, addr string) (net.Conn, error)

	Start(name string) error           // starts a member, without waiting until it is ready
	Join(name string, id ids.ID) error // like Start, for a member that was just added to the cluster
	Stop(name string)                  // shuts a member down cleanly
	Kill(name string)                  // ends a member's process, which loses nothing that it has written
	Erase(name string) error           // deletes the data of a member that is not running

	// Err returns an error if the member has failed, for example by exiting on its own.
	Err(name string) error

	// Cut holds back the data that one member sends to another. Cuts may overlap.
	Cut(from, to string) (heal func())

	// Slow delays the data between a member and its peers. A lag of 0 removes the delay.
	Slow(name string, lag time.Duration)

	// Pause suspends a member, and SlowDisk delays each of its syncs. The fault lasts until ctx is done,
	// and only then do these methods return. They report whether the cluster was able to inject it.
	Pause(ctx context.Context, name string) bool
	SlowDisk(ctx context.Context, name string, delay time.Duration) bool
}

// An Address says where a member can be reached.
type Address struct {
	Name, ClientURL, PeerURL string
}

// A Simulation is a Cluster that runs in virtual time. It can inject faults that are out of reach with
// processes, and its members never have to wait for a processor.
type Simulation interface {
	Cluster

	// PowerCut is like Kill, except that unsynced writes may be lost, and that the member's connections
	// fall silent instead of being closed.
	PowerCut(name string)

	// SlowApply delays the member's apply loop before each entry, until ctx is done.
	SlowApply(ctx context.Context, name string, delay time.Duration)

	// CutClients holds back the data between a member and its clients.
	CutClients(name string) (heal func())

	// BlockDials makes every dial to the member's peer port hang, as behind a firewall that drops packets. The
	// member can still dial the others. The fault lasts until the member's next process has heard from a leader.
	BlockDials(name string)

	// Reset breaks all of the member's connections, as a firewall might. Data in flight is lost.
	Reset(name string)

	// Await waits for a random event inside any member. The goroutine that caused the event is held for a
	// while, so that a fault can strike at that very step. If ctx is done first, both results are empty.
	Await(ctx context.Context) (member, event string)
}
