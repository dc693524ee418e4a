package sim

// This file defines the interface between the simulator and the application that runs on the cluster,
// which consists of the servers' state machines and their clients. The default application is in
// registers.go. The judge in labs/internal/judge supplies one that runs a student's server.

// An Application creates the state machines for one run, and checks the responses that clients got.
type Application interface {
	// NewMachine creates an empty state machine for a server. The same Machine is reused after a
	// crash.
	NewMachine(s Server) (Machine, error)

	// CompleteRequest fills in the details of a request before the request is sent. The details may
	// depend on the responses in history, as they would for a real client.
	CompleteRequest(op *Op, history []Op)

	// CheckHistory checks the run as a whole. It is called at the end, once every running member has
	// caught up.
	CheckHistory(history []Op) error

	// Close releases the application's resources, whether or not the run has finished.
	Close()
}

// An ApplicationEngine is an [Engine] that supplies its own [Application] in place of the default one.
type ApplicationEngine interface {
	Engine

	// NewApplication creates the application for one run. The Actions field of c is empty.
	NewApplication(c Case) (Application, error)

	// DrawRequests generates the client requests for c. They replace the requests that [Draw] generated.
	DrawRequests(c Case) []Action
}

// Server is a state machine's view of the server that it runs on.
type Server interface {
	ID() uint64
	Now() int64 // virtual time, in microseconds
	Node() Node // nil while the server is down

	// Waiting returns the request with the given ID, or nil if no client is waiting for it on this
	// server. The pointer is valid until the next request begins.
	Waiting(request uint64) *Op

	// Answer responds to a request. seen is the value that the request observed at the given log index.
	// Answer does nothing if the client is no longer waiting.
	Answer(request uint64, seen string, index uint64)

	// Refuse tells the client that its request has not been executed and never will be.
	Refuse(request uint64, why error)
}

// A Machine is the state machine of one server. Its methods are never called concurrently.
//
// Unless noted otherwise, an error from a method means that the server's state is wrong, and ends the
// run. The error counts as a violation of StateMachineSafety, unless it is a *Violation that names
// another invariant.
type Machine interface {
	// Start starts the state machine, given the Raft state that was found on disk. It returns an
	// index that must be at least the index of the snapshot. The simulator resumes applying entries
	// after that index.
	Start(found Stored) (applied uint64, err error)

	// Crash stops the state machine, which loses any state that was not durable. The simulator calls
	// Crash before it simulates the crash of the disk that holds the Raft log.
	Crash() error

	// Request starts executing a request. The response, if any, is sent later through Server. An
	// error other than a *Violation means only that the request was rejected. op is valid until the
	// next request begins.
	Request(op *Op) error

	// Apply executes the next entry, which may be a membership change (see Entry.Config).
	Apply(e *Entry) error

	// Read delivers the result of Node.Read, once all entries up to r.Index have been applied.
	Read(r ReadState) error

	// Tick advances time for background tasks that are not driven by the log.
	Tick() error

	// Snapshot encodes the current state, so that the log can be compacted.
	Snapshot() ([]byte, error)

	// Install replaces the current state with a snapshot from another server.
	Install(s *Snapshot) error

	// Keep makes the current state durable.
	Keep() error

	// Hash returns a hash of the state, which must be the same on all servers that have applied the
	// same entries. ok is false while the machine is replaying entries that its state already
	// reflects.
	Hash() (sum uint64, ok bool)

	// Lines describes the state in human-readable lines, such as "a=17".
	Lines() []string
}
