package hop

// These steps mark changes in a member's own state, and are not part of any request. For the four
// steps that name a Raft role, IDs.Peer is the member's leader, or 0 if the leader is unknown.
const (
	Started      Step = "started"  // the member has started, and IDs.Peer is its own ID
	Voted        Step = "voted"    // it voted for IDs.Peer, or entered a new term if IDs.Peer is 0
	Follower     Step = "follower" // it became a follower, or now follows a different leader
	PreCandidate Step = "pre-candidate"
	Candidate    Step = "candidate"
	Leader       Step = "leader"
)

// Counted is the step in which the leader receives a follower's acknowledgment of a log entry. This
// step is not shown in a request's path, because the number of acknowledgments that arrive before
// the entry is committed varies with the speed of the disks.
const Counted Step = "counted"
